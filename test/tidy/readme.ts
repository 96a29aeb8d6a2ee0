/**
 * Extracts parts of README.md and other Markdown pages, so that tests can compare them with the
 * code.
 */

import ts from 'typescript';
import { type Source, walk } from '../support/sources.ts';

/** The text between a heading and the next heading of the same or a higher level. */
export function section(markdown: string, title: string): string {
  const lines = markdown.split('\n');
  const start = lines.findIndex((line) => /^#+\s/.test(line) && headingText(line) === title);
  if (start === -1) return '';
  const depth = depthOf(lines[start] ?? '');
  const rest = lines.slice(start + 1);
  const end = rest.findIndex((line) => /^#+\s/.test(line) && depthOf(line) <= depth);
  return rest.slice(0, end === -1 ? rest.length : end).join('\n');
}

/** The anchors that code hosts generate for the headings of a page. */
export function anchorsOf(markdown: string): readonly string[] {
  const headings = markdown.split('\n').filter((line) => /^#+\s/.test(line));
  return headings.map((line) => {
    const text = headingText(line).toLowerCase();
    return text.replaceAll(/[^\p{L}\p{N}\s_-]/gu, '').replaceAll(' ', '-');
  });
}

/** The headings in a docs/api list that are followed by a description. */
export function entriesOf(markdown: string): readonly string[] {
  return markdown.match(/(?<=^## ).+(?=\n\n[^#\n])/gm) ?? [];
}

/** The code in the first cells of the tables in `markdown`: `` | `lease` | … `` yields `lease`. */
export function tableKeys(markdown: string): readonly string[] {
  return markdown.split('\n').flatMap((line) => /^\|\s*`([^`]+)`/.exec(line)?.[1] ?? []);
}

/** The files that a page names in `` `code` `` or links to. */
export function filesNamed(markdown: string): readonly string[] {
  const inCode = /`((?:src|test|examples|bench|docs)\/[\w./-]+\.\w+)`/g;
  const linked = /\]\((?!https?:)([\w./-]+)\)/g;
  return [inCode, linked].flatMap((pattern) =>
    [...markdown.matchAll(pattern)].flatMap((match) => match[1] ?? []),
  );
}

/** The members of an interface, in source order. */
export function membersOfInterface(source: Source, name: string): readonly string[] {
  return walk(source.tree).flatMap((node) => {
    if (!ts.isInterfaceDeclaration(node) || node.name.text !== name) return [];
    return node.members.map((member) => member.name?.getText() ?? '');
  });
}

/** The error codes that appear as whole string literals. */
export function codesIn(sources: readonly Source[]): readonly string[] {
  const codes = sources.flatMap((source) =>
    walk(source.tree).flatMap((node) =>
      ts.isStringLiteral(node) && /^ERR_[A-Z_]+$/.test(node.text) ? [node.text] : [],
    ),
  );
  return [...new Set(codes)].sort();
}

function headingText(line: string): string {
  return line.replace(/^#+\s+/, '').trim();
}

function depthOf(line: string): number {
  return /^#+/.exec(line)?.[0].length ?? 0;
}
