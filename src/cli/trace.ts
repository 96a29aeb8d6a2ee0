/** `npm run trace`: draws and judges traces, and judges histories. */

import { readFileSync, writeFileSync } from 'node:fs';
import { basename } from 'node:path';
import { parseArgs } from 'node:util';
import * as sim from '../sim/index.ts';
import { mergeTraces } from '../sim/trace/merge.ts';
import { readRecords } from '../sim/trace/read-trace.ts';
import { isOfPeer } from '../sim/trace/trace-event.ts';

const usage = `\
Usage: npm run trace -- FILE … [--json] [flags]       (the FILE - is the standard input)
For traces, one file of each peer or one of a simulation:
  --html FILE     draws a page for a browser; deprecated: --shiviz FILE, --mermaid FILE
  --out FILE      writes all events in one order, with vector clocks and causes
  --check         replays the steps, and checks the guarantees
  --skew MS       how far wall clocks may differ (100; 0 in a simulation)
  --without LIST  skips guarantees: exclusion,tokens
For histories, which are always checked:
  --model MODEL   exclusive, fenced, shared, shared-fenced, semaphore:N or tokens (what fits)
  --strict        busy and timeout need a conflicting holder
  --budget N      how many configurations to search (2000000)
Exit codes: 0 ok, 1 a problem was found, 2 invalid flags or files, 3 the budget is spent`;

const text = { type: 'string' } as const;
const toggle = { type: 'boolean' } as const;
const outputFlags = { out: text, shiviz: text, mermaid: text, html: text };
const traceFlags = { ...outputFlags, skew: text, without: text };
const historyFlags = { model: text, strict: toggle, budget: text };
const options = { ...traceFlags, ...historyFlags, check: toggle, json: toggle };

type Flags = ReturnType<typeof parseArgs<{ options: typeof options }>>['values'];
type Files = readonly { readonly path: string; readonly content: string }[];

try {
  const { values, positionals } = parseArgs({ options, allowPositionals: true });
  if (positionals.length === 0) throw new TypeError('Name at least one file');
  const files = positionals.map((path) => {
    return { path, content: readFileSync(path === '-' ? 0 : path, 'utf8') };
  });
  const isHistory = files.some(({ content }) => /^\s*\{.*"op"\s*:/.test(content));
  const misfit = Object.keys(isHistory ? traceFlags : historyFlags).find((flag) => flag in values);
  if (misfit) throw new TypeError(`--${misfit} needs a ${isHistory ? 'trace' : 'history'}`);
  process.exitCode = isHistory ? judgeHistory(files, values) : showTrace(files, values);
} catch (error) {
  console.error((error as Error).message);
  if (error instanceof TypeError) console.error(usage);
  process.exitCode = 2;
}

function judgeHistory(files: Files, flags: Flags): number {
  const judged = sim.checkHistory(parse(files, sim.parseHistory).flat(), {
    ...(flags.model !== undefined && { model: flags.model as sim.HistoryModelName }),
    strict: flags.strict,
    budget: wholeNumber('budget', flags.budget),
  });
  if (judged.verdict === 'illegal') console.log(judged.message);
  else if (judged.verdict === 'unknown') console.log(`Unknown: ${judged.reason}`);
  else console.log(`Ok as ${judged.model}: ${judged.operations} operations have an order`);
  if (flags.json) console.log(JSON.stringify(judged));
  return { ok: 0, illegal: 1, unknown: 3 }[judged.verdict];
}

function showTrace(files: Files, flags: Flags): number {
  const clockSkew = wholeNumber('skew', flags.skew);
  const without = flags.without?.match(/[^,]+/g)?.map((name) => {
    if (name === 'exclusion' || name === 'tokens') return name;
    throw new TypeError(`--without takes exclusion and tokens, received ${name}`);
  });
  const trace = mergeTraces(parse(files, readRecords));
  // A recorder that wrote nothing must not pass as a good run.
  if (trace.length === 0) throw new Error('The files contain no records');
  const processes = new Set(trace.filter(isOfPeer).map((event) => event.process));
  console.log(`${trace.length} events of ${[...processes].join(', ')}`);
  const title = files.map(({ path }) => basename(path)).join(', ');
  if (flags.out) write(flags.out, sim.formatTrace(trace));
  if (flags.shiviz) write(flags.shiviz, sim.traceToShiviz(trace));
  if (flags.mermaid) write(flags.mermaid, sim.traceToMermaid(trace));
  if (flags.html) write(flags.html, sim.traceToHtml(trace, { title }));
  if (!flags.check) return 0;
  const report = sim.checkTrace(trace, { without, clockSkew });
  const { findings, compared, grants, unjudged } = report;
  for (const why of unjudged) console.log(`Not judged: ${why}`);
  for (const { check, event, message } of findings) console.log(`${check}: ${message} (${event})`);
  const found = findings.length === 0 ? 'nothing is wrong' : `${findings.length} findings`;
  console.log(`${compared} steps run again, ${grants} grants checked: ${found}`);
  if (flags.json) console.log(JSON.stringify(report));
  return findings.length === 0 ? 0 : 1;
}

function parse<Records>(files: Files, read: (content: string) => Records): Records[] {
  return files.map(({ path, content }) => {
    try {
      return read(content);
    } catch (error) {
      throw new Error(`${path}: ${(error as Error).message}`);
    }
  });
}

function wholeNumber(flag: string, value: string | undefined): number | undefined {
  if (value === undefined) return undefined;
  if (/^\d+$/.test(value)) return Number(value);
  throw new TypeError(`--${flag} must be a whole number, received ${value}`);
}

function write(path: string, content: string): void {
  writeFileSync(path, content);
  console.log(`Written: ${path}`);
}
