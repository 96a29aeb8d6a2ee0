/** The command-line flags of a search or launcher with named cases. */

import { type ParseArgsConfig, parseArgs } from 'node:util';

export interface Selection {
  readonly list?: boolean | undefined;
  readonly only?: readonly string[] | undefined;
}

/** For `parseArgs`. Each program with cases has these flags. */
export const selectionFlags = {
  help: { type: 'boolean' },
  list: { type: 'boolean' },
  only: { type: 'string', multiple: true },
} as const;

interface Flags extends Selection {
  readonly [flag: string]: unknown;
}

/** @param usage the program's own flags */
export function readFlags(usage = '', own: ParseArgsConfig['options'] = {}): Flags {
  const help = `Flags: [--list] [--only TEXT]… ${usage}`.trim();
  try {
    const { values } = parseArgs({ options: { ...own, ...selectionFlags } });
    if (values.help) printAndExit([help]);
    return values;
  } catch (error) {
    return refuse(`${(error as Error).message}\n${help}`);
  }
}

/**
 * Applies `--only`, which may be given several times. With `--list`, it prints the selected names,
 * and ends the process.
 *
 * @param hint says where the program has more names
 */
export function select<Item extends { readonly name: string }>(
  items: readonly Item[],
  { list, only = [''] }: Selection,
  hint = '',
): Item[] {
  const unknown = only.find((text) => !items.some(({ name }) => name.includes(text)));
  if (unknown !== undefined) {
    refuse(`--only "${unknown}" matches no name. Copy a part of one from --list. ${hint}`.trim());
  }
  const selected = items.filter(({ name }) => only.some((text) => name.includes(text)));
  return list ? printAndExit(selected.map(({ name }) => name)) : selected;
}

export function printAndExit(lines: readonly string[]): never {
  console.log(lines.join('\n'));
  process.exit(0);
}

export function refuse(message: string): never {
  console.error(message);
  process.exit(2);
}
