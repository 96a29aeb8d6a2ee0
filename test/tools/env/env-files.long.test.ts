/** Each common form of a `.env` file yields either the intended options or a precise error. */

import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { ConfigError } from '../../../src/peer/index.ts';
import { type Environment, optionsFromEnv } from '../../../src/tools/env/index.ts';

const folder = mkdtempSync(join(tmpdir(), 'lockmesh-env-file-'));
afterAll(() => rmSync(folder, { recursive: true }));

const secret = '5f0c1e7ab2d94c3688e1f07a9b6d2c45';
const clean = `LOCKMESH_STATE_FILE=/var/lib/billing/state
LOCKMESH_SECRET=${secret}
LOCKMESH_ID=a
LOCKMESH_VOTERS=a=ws://a:7400/,b=ws://b:7400/,c=ws://c:7400/
LOCKMESH_LISTEN_PORT=7400
LOCKMESH_LIMITS_CLAIMS_MAX=1000000
`;
const options = {
  id: 'a',
  limits: { claimsMax: 1_000_000 },
  listen: { port: 7400 },
  secret,
  stateFile: '/var/lib/billing/state',
  voters: { a: 'ws://a:7400/', b: 'ws://b:7400/', c: 'ws://c:7400/' },
};

function loadByNode(content: Buffer | string): Environment {
  const path = join(folder, '.env');
  writeFileSync(path, content);
  const args = [`--env-file=${path}`, '-p', 'JSON.stringify(process.env)'];
  return JSON.parse(execFileSync(process.execPath, args, { encoding: 'utf8', env: {} }));
}

/** Docker drops a byte-order mark, indentation and comment lines, and keeps values verbatim. */
function loadByDocker(content: string): Environment {
  const lines = content.split(/\r?\n/);
  const pairs = lines.map((line) => /^([^#=][^=]*)=(.*)$/s.exec(line.trimStart())?.slice(1));
  return Object.fromEntries(pairs.filter((pair) => pair !== undefined));
}

function outcomeOf(env: Environment): unknown {
  try {
    return optionsFromEnv({}, env);
  } catch (error) {
    if (error instanceof ConfigError) return error.message;
    throw error;
  }
}

// Node versions differ in what they repair, so a form with an expected error may also parse
// correctly.
const forms: [string, string, RegExp?][] = [
  ['the clean form', clean],
  ['CRLF', clean.replaceAll('\n', '\r\n')],
  ['trailing blanks', clean.replaceAll('\n', ' \t\n')],
  ['comments and empty lines', `# billing\n\n${clean}# LOCKMESH_LEASE=1\n`],
  ["Helm's large numbers", clean.replace('1000000', '1e+06')],
  ['a byte-order mark', `\uFEFF${clean}`, /byte-order mark/],
  ['a byte-order mark and a comment', `\uFEFF# billing\n${clean}`, /byte-order mark/],
  ['a line of spaces', `A=1\n  \n${clean}`, /the previous line/],
  ['a title', `Billing\n${clean}`, /the previous line/],
  ['indentation', clean.replace(/^L/gm, '  L'), /the name/],
  ['export', clean.replace(/^L/gm, 'export L'), /extra characters/],
  ['spaces around =', clean.replace('=', ' = '), /extra characters/],
  ['a colon for =', clean.replace('SECRET=', 'SECRET: '), /SECRET=value|would accept any/],
  ['a quoted path', clean.replace(/=(.*)/, '="$1"'), /quotes/],
  ['a quoted secret', clean.replace(secret, "'$&'"), /quotes/],
  ['curly quotes', clean.replace(/=(.*)/, '=“$1”'), /quotes/],
  ['a comment after a path', clean.replace('\n', ' # a volume\n'), /comment/],
  ['a comment after the secret', clean.replace(secret, '$& # new'), /other text/],
  ['\\n between voters', clean.replaceAll(',', '\\n'), /invalid separator/],
  ['semicolons between voters', clean.replaceAll(',', ';'), /invalid separator/],
  ['a missing Helm value', clean.replace(secret, '<no value>'), /placeholder/],
  ['a variable reference', clean.replace('/var/lib', `\${DATA}`), /placeholder/],
  ['CR', clean.replaceAll('\n', '\r'), /another variable/],
  ['a missing line break', clean.replace('\n', ''), /another variable/],
];

describe.each([
  ['node --env-file', loadByNode],
  ['the rules of docker --env-file', loadByDocker],
])('through %s', (_, load) => {
  test.each(forms.map(([name, content, cause]) => ({ name, content, cause })))('$name', (form) => {
    const outcome = outcomeOf(load(form.content));
    if (typeof outcome === 'string' && form.cause !== undefined) {
      expect(outcome).toMatch(form.cause);
      expect(outcome).not.toContain(secret);
    } else expect(outcome).toEqual(options);
  });
});

// Docker itself rejects such a file.
test('a file in UTF-16, as Windows PowerShell writes it, is rejected', () => {
  const env = loadByNode(Buffer.from(`\uFEFF${clean}`, 'utf16le'));
  expect(outcomeOf(env)).toMatch(/the file is encoded as UTF-16|nor LOCKMESH_VOTERS is set/);
  expect(outcomeOf({ '\uFFFD\uFFFDL': '', LOCKMESH_VOTERS: 'alone' })).toMatch('UTF-16');
});
