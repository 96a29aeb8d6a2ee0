/** Each common form of a secret file yields either its secrets or an error with the cause. */

import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import { type Environment, optionsFromEnv } from '../../../src/tools/env/index.ts';
import { parseSecrets } from '../../../src/tools/env/secret-list.ts';
import { isWindows, skipOnWindows } from '../../support/systems.ts';

const folder = mkdtempSync(join(tmpdir(), 'lockmesh-secret-'));
afterAll(() => rmSync(folder, { recursive: true }));

function file(content: Buffer | string): string {
  writeFileSync(join(folder, 'file'), content);
  return join(folder, 'file');
}

function read(env: Environment): unknown {
  return optionsFromEnv({}, { LOCKMESH_VOTERS: 'alone', ...env }).secret;
}

const digest = (text: string) => createHash('sha256').update(text).digest();
const key = digest('old').toString('hex');
const next = digest('new').toString('base64');
const slashes = `//${next.slice(2)}`;
const uuid = '3f2b8c1e-7a4d-4e9b-b6c5-0d1e2f3a4b5c';
const phrase = 'correct horse battery staple';
const advice = 'Give this secret to every peer, and keep it private.';

test.each<[string, string, string | string[]]>([
  ['the output of echo', `${key}\n`, key],
  ['a file from Notepad', `\uFEFF${key}\r\n`, key],
  ['the output of echo in cmd.exe', `${key} \r\n`, key],
  ['an indented Helm block', `\n    ${key}\n\n`, key],
  ['a paste from a web page', `${key}\u00a0\t`, key],
  ['a passphrase', `${phrase}\n`, phrase],
  ['a passphrase with symbols', 'Grüße an "Nr. #7"; ok!\n', 'Grüße an "Nr. #7"; ok!'],
  ['a password that begins with #', '#x7$Lq<9>"p', '#x7$Lq<9>"p'],
  ['a password that begins with $', '$Xk29fLqp', '$Xk29fLqp'],
  ['two keys', `${key}\r\n\r\n${next}\r\n`, [key, next]],
  ['two keys with a comma', `${key},\n${next}`, [key, next]],
  ['three keys on two lines', `${key}, ${next}\n${uuid}`, [key, next, uuid]],
  ['a key and a password', `${key}\nt7!Kq2&vZp9x`, [key, 't7!Kq2&vZp9x']],
  ['a key in base64 that begins with //', `${key}\n${slashes}`, [key, slashes]],
  ['a key and a UUID', `${key}\n${uuid}`, [key, uuid]],
  ['the rotation of a password with #', `#x7$Lq<9>p,${key}`, ['#x7$Lq<9>p', key]],
  ['the rotation of a passphrase', `${phrase},${key}\n`, [phrase, key]],
])('reads %s', (_, text, secrets) => {
  expect(read({ LOCKMESH_SECRET_FILE: file(text) })).toEqual(secrets);
  expect(read({ LOCKMESH_SECRET: text })).toEqual(secrets);
});

test.each(['hex', 'base64', 'base64url'] as const)('any key in %s may share a file', (encoding) => {
  for (let seed = 0; seed < 500; seed++) {
    const other = digest(`${seed}`).toString(encoding);
    expect(parseSecrets(`${key}\n${other}`, 'LOCKMESH_SECRET')).toEqual([key, other]);
  }
});

const titles = [
  'production',
  'billing-production-eu1',
  'billing-k8s-eu1-v2',
  'ProdClusterEuWest1',
  'BillingServiceProductionSecret',
  '20260131140500123',
  '[lockmesh]',
  '='.repeat(40),
];
const oddLines = [...titles, '2026-01-31T10:00:00Z', 'https://wiki.test/x1y2z3', `"${next}"`];
const notes = [
  `//${key.slice(0, 30)}`,
  'production, rotated-2026',
  'old secret',
  '#production',
  `#${next}`,
  `;${next}`,
  `//${next}`,
  `//${key}`,
];
const placeholders = ['undefined', '<no value>', '%!s(<nil>)', '[object Object]', '********'];
const references = [`\${LOCKMESH_SECRET}`, '$SECRET_KEY', '$(cat key)', '%SECRET%', '{{ .key }}'];

test.each<[string, string]>([
  [`${key}\n${advice}\n`, 'line 2 looks like a comment, but would be used as a secret'],
  [`${advice}\r\n${key}\r\n`, 'line 1 looks like a comment, but would be used as a secret'],
  [`${key} ${advice}`, 'a key followed by other text'],
  [advice, 'looks like a comment, but would be used as a secret'],
  [`${key}, made in March`, 'looks like a comment, but would be used as a secret'],
  [`# production\n${key}\n`, 'line 1 looks like a comment'],
  [`old:\n${key}`, 'entry 1 of 2 has fewer than 8'],
  ['# put the secret here\n', 'the secret is a comment'],
  [`${key},#production`, 'entry 2 of 2 looks like a comment'],
  [`[${key} ${next}]`, 'a Helm or YAML list'],
  [`[${key}, ${next}]`, 'a Helm or YAML list'],
  [`- ${key}\n`, 'a Helm or YAML list'],
  ['sh: 1: lockmesh: not found\n', 'a shell error message'],
  ['bash: npx: command not found\n', 'a shell error message'],
  ['zsh: command not found: npx\n', 'a shell error message'],
  ['cat: /run/secrets/mesh: No such file or directory\n', 'a shell error message'],
  [`${key} # production`, 'a key followed by other text'],
  [`${key} ${next}`, 'a key followed by other text'],
  [`${key};${key}`, 'a key followed by other text'],
  [`${key}\\n`, 'a key followed by other text'],
  [`${phrase}, too`, 'Commas and line breaks are separators'],
  [`${key},`, 'ends with a comma'],
  [`"${key}" \r\n`, 'quotes'],
  [`'${key},${next}'`, 'quotes'],
  [`"${key}","${next}"`, 'quotes'],
  [`“${phrase}”`, 'quotes'],
  [`{"secret":"${key}"}`, 'JSON'],
  [`LOCKMESH_SECRET=${key}`, 'a variable name'],
  [`\x1b[1m${key}\x1b[0m`, 'non-printing'],
  [`${key}\u200b`, 'non-printing'],
  [`${key},undefined`, 'placeholder'],
  ...notes.map((line): [string, string] => [
    `${line}\n${key}`,
    'looks like a comment, but would be used as a secret',
  ]),
  ...[...placeholders, ...references].map((text): [string, string] => [text, 'placeholder']),
])('rejects %j', (text, cause) => {
  const message = new RegExp(`^Check LOCKMESH_SECRET(_FILE)?: (?!.*${key}).*${cause}`);
  expect(() => read({ LOCKMESH_SECRET_FILE: file(text) })).toThrow(message);
  expect(() => read({ LOCKMESH_SECRET: text })).toThrow(message);
});

function watchWarnings() {
  const spy = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => spy.mockRestore());
  return spy.mock.calls;
}

test.each(oddLines)('the line %j is a secret, with a warning that does not show it', (line) => {
  const warnings = watchWarnings();
  expect(read({ LOCKMESH_SECRET_FILE: file(`${key}\n${line}\n`) })).toEqual([key, line]);
  expect(warnings).toHaveLength(1);
  expect(warnings[0]?.[0]).toMatch(/^Check LOCKMESH_SECRET_FILE: entry 2 of 2 /);
  expect(warnings[0]?.[0]).not.toContain(line);
});

test('any password may share a file, unless it has a comma or starts like a comment', () => {
  watchWarnings();
  const passwords = Array.from({ length: 5_000 }, (_, seed) => {
    return String.fromCharCode(...digest(`${seed}`).map((byte) => 33 + (byte % 94))).slice(0, 12);
  }).filter((password) => !/,|^([#;]|\/\/)/.test(password));
  expect(passwords.map((it) => parseSecrets(`${it}\n${key}`, 'X')[0])).toEqual(passwords);
});

test.each([
  ['Windows PowerShell', Buffer.from(`\uFEFF${key}\r\n`, 'utf16le'), 'UTF-16'],
  ['UTF-16 without a BOM', Buffer.from(key, 'utf16le'), 'UTF-16'],
  ['UTF-16 in big endian', Buffer.from(`\uFEFF${key}`, 'utf16le').swap16(), 'UTF-16'],
  ['Latin-1', Buffer.from('schöne Grüße', 'latin1'), 'not UTF-8 text'],
  ['random bytes', digest('raw'), 'not UTF-8 text.*Save it as UTF-8, or .* keygen'],
  ['gzip', gzipSync(key), 'not UTF-8 text'],
  ['a NUL after the key', Buffer.from(`${key}\0`), 'contains a NUL character'],
  ['200,000 spaces', Buffer.from(`a${' '.repeat(200_000)}b`), 'limit of 65,536 bytes'],
])('rejects a secret file: %s', (_, bytes, cause) => {
  const message = new RegExp(`^Check LOCKMESH_SECRET_FILE: (?!.*(${key}|Grü)).*${cause}`);
  expect(() => read({ LOCKMESH_SECRET_FILE: file(bytes) })).toThrow(message);
});

test.each(['CA', 'CERT', 'KEY'])('rejects a TLS %s file in UTF-16', (name) => {
  const pem = Buffer.from(readFileSync('test/support/certificates/cert.pem', 'utf8'), 'utf16le');
  expect(() => read({ [`LOCKMESH_TLS_${name}_FILE`]: file(pem) })).toThrow(
    /UTF-16.*Save it as UTF-8, in PEM format/,
  );
});

const fileKinds = ['SECRET', 'TLS_CA', 'TLS_CERT', 'TLS_KEY'];

test.each(fileKinds)('the %s file has a size limit', (name) => {
  const huge = file('');
  // On Windows, the empty part of a file takes up disk space.
  truncateSync(huge, isWindows ? 30_000_000 : 3_000_000_000);
  expect(() => read({ [`LOCKMESH_${name}_FILE`]: huge })).toThrow('larger than the limit of');
});

test('the size limit also applies to an endless file', (context) => {
  skipOnWindows(context, 'needs /dev/zero');
  for (const name of fileKinds) {
    const env = { [`LOCKMESH_${name}_FILE`]: '/dev/zero' };
    expect(() => read(env)).toThrow('larger than the limit of');
  }
});

test('reading from a pipe without a writer times out', (context) => {
  skipOnWindows(context, 'needs mkfifo');
  const pipe = join(folder, 'pipe');
  execFileSync('mkfifo', [pipe]);
  const wait = vi.spyOn(Atomics, 'wait').mockReturnValue('timed-out');
  onTestFinished(() => wait.mockRestore());
  expect(() => read({ LOCKMESH_SECRET_FILE: pipe })).toThrow('timed out after 30 s');
});

test('a CA file from Windows is accepted, and one that Node would ignore is rejected', () => {
  const cert = 'test/support/certificates/cert.pem';
  const pem = readFileSync(cert, 'utf8');
  const withAuthority = (text: string) => () => {
    const own = {
      LOCKMESH_TLS_CERT_FILE: cert,
      LOCKMESH_TLS_KEY_FILE: 'test/support/certificates/key.pem',
    };
    return read({ ...own, LOCKMESH_TLS_CA_FILE: file(text) });
  };
  expect(withAuthority(`\uFEFF${pem.replaceAll('\n', '\r\n')}`)).not.toThrow();
  expect(withAuthority(Buffer.from(`friendlyName: Müller\n${pem}`, 'latin1'))).not.toThrow();
  expect(withAuthority(pem.replaceAll('\n', '\\n'))).toThrow('no valid PEM certificate');
  expect(withAuthority(pem.replace(/^/gm, '  '))).toThrow('no valid PEM certificate');
});
