/**
 * Replaces one code fragment in a source file. Matching compares tokens, and ignores whitespace,
 * comments and commas. If there is no exact match, one identifier may have a different name.
 */

export interface Edit {
  /** The path, relative to the project root. */
  readonly file: string;
  readonly find: string;
  readonly replace: string;
}

/** Matches a comment, a string, a word, or any other character. */
const token = /\/\/.*|\/\*[\s\S]*?\*\/|'(?:\\.|[^'\\\n])*'|"(?:\\.|[^"\\\n])*"|#?[\w$]+|\S/g;
const ignored = /^(\/\/|\/\*|,)/;
const identifier = /^(?!(break|continue|false|if|null|return|this|true|undefined|while)$)[#a-z_$]/i;

/** @throws unless there is exactly one match */
export function applyEdit(source: string, { file, find, replace }: Edit): string {
  const tokens = tokensOf(source);
  const wanted = tokensOf(find);
  const places = tokens.flatMap((first, at) => {
    const last = tokens[at + wanted.length - 1];
    const renames = renamesBetween(wanted, tokens.slice(at, at + wanted.length));
    if (last === undefined || renames === null) return [];
    return [{ start: first.index, end: last.index + last[0].length, renames }];
  });
  const exact = places.filter(({ renames }) => renames.size === 0);
  const best = exact.length > 0 ? exact : places;
  const [place] = best;
  if (place === undefined || best.length > 1) {
    const how = exact.length > 0 ? 'exactly' : 'with a rename';
    throw new Error(`${best.length} places in ${file} match ${how}, but one is required: ${find}`);
  }
  const renamed = replace.replace(token, (word) => place.renames.get(word) ?? word);
  const rest = source.slice(place.end);
  const after = find.endsWith(',') ? rest.replace(/^\s*,/, '') : rest;
  return source.slice(0, place.start) + renamed + after;
}

/** Returns the words of the code, except for those in comments and strings. */
export function wordsOf(code: string): ReadonlySet<string> {
  return new Set(tokensOf(code).flatMap(([word]) => (/^[#a-z_$]/i.test(word) ? [word] : [])));
}

function tokensOf(code: string): RegExpExecArray[] {
  return [...code.matchAll(token)].filter(([word]) => !ignored.test(word));
}

/**
 * Maps the old name of the renamed identifier, if there is one, to its new name. Returns `null` if
 * the tokens differ in any other way.
 */
function renamesBetween(
  wanted: readonly RegExpExecArray[],
  found: readonly RegExpExecArray[],
): Map<string, string> | null {
  const renames = new Map<string, string>();
  for (const [at, [before]] of wanted.entries()) {
    const now = found[at]?.[0] ?? '';
    if (now === before || now === renames.get(before)) continue;
    if (renames.size > 0 || !identifier.test(before) || !identifier.test(now)) return null;
    renames.set(before, now);
  }
  return renames;
}
