/**
 * The numbered rules of the protocol specification, and where code and traces cite them.
 *
 * A rule begins a paragraph, a list item or a table row with its number in bold: `**4.2**`. Code
 * cites it as `rule 4.2` or `rules 4.2 and 4.3`. A trace header cites it as `# Rules: 4.2, 5.1`.
 */

import { filesIn, textOf } from '../support/sources.ts';

/** All pages of the specification, in the order of their sections. */
export const specification: string = filesIn('docs/internals/protocol', '.md')
  .toSorted()
  .map(textOf)
  .join('\n');

/** The path and the content of a file. */
interface Text {
  readonly path: string;
  readonly text: string;
}

const heading = /^(?:\|\s*|[-*]\s+|\d+\.\s+)?\*\*(\d+\.\d+)[.:]?\*\*/;
const number = String.raw`\d+\.\d+`;
const link = String.raw`\s*,\s*(?:and\s+)?|\s+and\s+|\s+or\s+|\s+to\s+`;
const citation = new RegExp(String.raw`\brules?\s+(${number}(?:(?:${link})${number})*)`, 'gi');

/** The numbers of all rules, in the order of the text. */
export function rulesOf(protocol: string): readonly string[] {
  return protocol.split('\n').flatMap((line) => heading.exec(line.trim())?.[1] ?? []);
}

/** The numbers that are assigned to more than one rule. */
export function repeated(numbers: readonly string[]): readonly string[] {
  return numbers.filter((each, index) => numbers.indexOf(each) !== index);
}

/** The rules that belong to the given sections. */
export function inSections(numbers: readonly string[], ...sections: number[]): readonly string[] {
  return numbers.filter((each) => sections.includes(Number.parseInt(each, 10)));
}

/** Maps each rule that a comment cites to a file that cites it. */
export function citedIn(sources: readonly Text[]): ReadonlyMap<string, string> {
  return cited(sources, (text) =>
    [...unwrapped(text).matchAll(citation)].flatMap((match) => numbersIn(match[1] ?? '')),
  );
}

/** Maps each rule that a trace header names to a trace that names it. */
export function namedInTraces(traces: readonly Text[]): ReadonlyMap<string, string> {
  return cited(traces, (text) =>
    text.split('\n').flatMap((line) => numbersIn(/^#\s*Rules?:(.*)$/.exec(line)?.[1] ?? '')),
  );
}

function cited(
  texts: readonly Text[],
  numbersOf: (text: string) => readonly string[],
): ReadonlyMap<string, string> {
  return new Map(
    texts.flatMap(({ path, text }) =>
      numbersOf(text).map((each): [string, string] => [each, path]),
    ),
  );
}

function numbersIn(text: string): readonly string[] {
  return text.match(new RegExp(number, 'g')) ?? [];
}

/** Joins the lines of a comment, so that a citation may span a line break. */
function unwrapped(text: string): string {
  return text.replace(/\n\s*(?:\*|\/\/)?\s*/g, ' ');
}
