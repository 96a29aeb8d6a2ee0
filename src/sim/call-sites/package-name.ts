/** Finds the package that a file belongs to. */

/** Returns the name of the installed package that contains an absolute or relative path. */
export function packageOf(path: string): string | undefined {
  return /.*\/node_modules\/((@[^/]+\/)?[^/]+)/.exec(`/${path.replaceAll('\\', '/')}`)?.[1];
}
