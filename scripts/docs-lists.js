/**
 * Generates the list pages of the API reference: errors, warnings, `doctor` findings and metrics.
 * The descriptions come from doc comments and metric help strings. `npm run docs` fails if an item
 * has no description.
 */

import { readFileSync } from 'node:fs';
import * as client from 'prom-client';
import ts from 'typescript';

/** Returns the Markdown of each list page, keyed by file name. */
export async function lists() {
  const pages = Object.entries({
    'errors.md': ['# Errors', ...errors()],
    'warnings.md': ['# Warnings', ...warnings()],
    'findings.md': ['# `doctor` findings', ...findings()],
    'metrics.md': ['# Metrics', ...(await metrics())],
  });
  return new Map(pages.map(([file, blocks]) => [file, `${withLinks(blocks.join('\n\n'))}\n`]));
}

/** Converts documentation paths in `text`, such as docs/api/warnings.md#no-list, to links. */
export function withLinks(text) {
  return text
    .replaceAll(/(?<=\s)docs\/api\/([\w.-]+\.md(#[\w-]+)?)/g, '[$1]($1)')
    .replaceAll(/(?<=\s)docs\/([\w/-]+\.md(#[\w-]+)?)/g, '[$1](../$1)');
}

function errors() {
  const declared = declarationsIn('src/peer/api/errors.ts');
  const classes = Object.values(declared).filter(ts.isClassDeclaration);
  const entries = declared.ErrorCode.type.types.flatMap(({ literal: { text: code } }) => {
    const type = classes.find(({ members }) => byName(members).code?.initializer?.text === code);
    if (type === undefined) throw new Error(`No class has the code ${code}`);
    const name = type.name.text;
    const link = `[${name}](lockmesh.md#class-${name.toLowerCase()})`;
    return [...entry(code, type), `Class: ${link}.`];
  });
  return [commentOf(declared.ErrorCode), ...entries];
}

function warnings() {
  const { PeerWarning, WarningType } = declarationsIn('src/peer/api/events.ts');
  // A union member's doc comment is attached to the `|` token before it.
  const tokens = WarningType.type.getChildAt(0).getChildren();
  const entries = WarningType.type.types.flatMap((member) => {
    return entry(member.literal.text, tokens[tokens.indexOf(member) - 1]);
  });
  return [commentOf(PeerWarning), ...entries];
}

function findings() {
  const { findingKinds } = declarationsIn('src/tools/report/findings-model.ts');
  const entries = initializerOf(findingKinds).expression.elements.flatMap((it) =>
    entry(it.text, it),
  );
  return [commentOf(findingKinds), ...entries];
}

/**
 * Builds the metrics table by registering the real metrics. Each description is the metric's help
 * string, followed by its doc comment.
 */
async function metrics() {
  const [instrumentsPath, gaugesPath] = [
    'src/tools/metrics/instruments.ts',
    'src/tools/metrics/gauges.ts',
  ];
  const registry = new client.Registry();
  const instruments = (await import(`../${instrumentsPath}`)).createInstruments(registry, client);
  (await import(`../${gaugesPath}`)).registerGauges(registry, client, new Map());
  const { Instruments, PeerLabels } = declarationsIn(instrumentsPath);
  const gauges = initializerOf(declarationsIn(gaugesPath).readings).properties;
  const notes = new Map([
    ...Instruments.members.map((it) => [instruments[it.name.text].name, commentOf(it)]),
    ...gauges.map((it) => [`lockmesh_${it.name.text}`, commentOf(it)]),
  ]);
  // Every metric has a help string, because prom-client rejects a metric without one.
  const rows = registry.getMetricsAsArray().map(({ name, type, labelNames, help }) => {
    const labels = labelNames.filter((it) => it !== 'mesh' && it !== 'peer');
    const meaning = `${help} ${notes.get(name)}`.replaceAll(/\s+/g, ' ').trim();
    return `| \`${name}\` | ${type} | ${labels.map((it) => `\`${it}\``).join(', ')} | ${meaning} |`;
  });
  const head = ['| Name | Type | Additional labels | Description |', '| --- | --- | --- | --- |'];
  return [commentOf(PeerLabels), [...head, ...rows].join('\n')];
}

function entry(key, node) {
  const text = commentOf(node);
  if (text === '') throw new Error(`${node.getSourceFile().fileName}: ${key} needs a doc comment`);
  return [`## ${key}`, text];
}

/** Returns the last doc comment before `node` as Markdown, or `''` if there is none. */
function commentOf(node) {
  const before = node.getFullText().slice(0, node.getLeadingTriviaWidth());
  const [, text = ''] = /.*\/\*\*(.*?)\*\//s.exec(before.replaceAll('\r', '')) ?? [];
  return text
    .replaceAll(/^ *\* ?/gm, '')
    .replaceAll(/\{@link (\S+)\}/g, '`$1`')
    .trim();
}

function declarationsIn(path) {
  const text = readFileSync(path, 'utf8');
  return byName(ts.createSourceFile(path, text, ts.ScriptTarget.Latest, true).statements);
}

function byName(nodes) {
  const nameOf = (node) => (node.declarationList?.declarations[0] ?? node).name?.text;
  return Object.fromEntries(nodes.map((node) => [nameOf(node), node]));
}

function initializerOf(constant) {
  return constant.declarationList.declarations[0].initializer;
}
