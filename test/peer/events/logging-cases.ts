/**
 * What reaches an application's log. The cases do not use Vitest, so that the mutation runner can
 * run them too.
 */

import { deepStrictEqual, strictEqual } from 'node:assert';
import { messageOf } from '../../../src/peer/api/thrown-values.ts';
import { fromWinston } from '../../../src/peer/options/winston.ts';
import { failureIn } from '../../search/mutation/search.ts';

function shows(message: string, expected: string): () => void {
  return () => strictEqual(messageOf(new Error(message)), expected);
}

function logs(level: 'debug' | 'warn', names: string[], expected: string[]): () => void {
  return () => {
    const levels = Object.fromEntries(names.map((name, rank) => [name, rank]));
    const written: string[] = [];
    fromWinston({ levels, log: (entry) => written.push(entry.level) })[level]({}, 'Careful');
    deepStrictEqual(written, expected);
  };
}

export const loggingCases: Readonly<Record<string, () => void>> = {
  'a signature in a URL is redacted': shows('GET /a?sig=sesame&b=1', 'GET /a?sig=…&b=1'),
  'a token in a command is redacted': shows('API_TOKEN=sesame sync', 'API_TOKEN=… sync'),
  'a warning uses the closest winston level': logs('warn', ['emerg', 'warning'], ['warning']),
  'a warning reaches winston with unknown levels': logs('warn', ['high', 'low'], ['high']),
  'a debug line is never promoted': logs('debug', ['error', 'warn', 'info'], []),
};

export const failureOf: ReturnType<typeof failureIn> = failureIn(loggingCases);
