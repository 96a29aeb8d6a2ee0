/**
 * Checks the installed fast-check version at run time. package.json accepts every version, so that
 * a version conflict never blocks an install.
 */

/** @param version fast-check's `__version` export, which its earliest releases do not have */
export function requireFastCheck(version: string | undefined): void {
  if (Number.parseInt(version ?? '', 10) >= 3) return;
  throw new Error(
    `Cannot use lockmesh/sim/fast-check: it requires fast-check 3 or newer, but you have ` +
      `${version ?? 'an older version'}. Update fast-check`,
  );
}
