/**
 * The manual quotes the log lines and errors that readers search for, word for word.
 */

import { expect, test } from 'vitest';
import { describeMissing } from '../../src/peer/events/missing-quorum.ts';
import { noQuorumWarning } from '../../src/peer/events/warnings.ts';
import { errorOf, type FailureContext, lostError } from '../../src/peer/locks/failures.ts';
import { acquireRequestOf } from '../../src/peer/locks/lock-request.ts';
import { peerId } from '../../src/protocol/model/ids.ts';
import { textOf } from '../support/sources.ts';
import { snippetsOf } from './snippets.ts';

const page = textOf('docs/troubleshooting.md');

function noQuorum(voters: Parameters<typeof describeMissing>[0]['voters']): string {
  const why = describeMissing({ needed: 2, voters, hasMembers: false });
  return noQuorumWarning({ why, voters: [], quorum: 2, isFirst: false }).message;
}

function contextOf(name: string): FailureContext {
  const request = acquireRequestOf(name, { timeout: 5_000 }, false);
  return { request, quorum: 2, hasMembers: false, isDivided: false, voters: [], wallMs: 0 };
}

const refused = 'connect ECONNREFUSED';
const standing = {
  ...{ voters: [], groups: [], ahead: 4 },
  holders: [{ peer: peerId('a'), heldForMs: 120_000 }],
};
const messages = [
  errorOf({ reason: 'timeout', standing }, contextOf('invoice:42')).message,
  noQuorum([
    { id: 'a', why: 'recovering from a restart', votesInMs: 7_500 },
    { id: 'b', why: 'recovering from a restart', votesInMs: 7_500 },
    { id: 'c', why: `unreachable for 2.5 s, ${refused} 10.0.0.3:7400`, votesInMs: null },
  ]),
];

test('quotes messages as the peer writes them', () => {
  const quoted = ['troubleshooting', 'fixed-voters']
    .flatMap((name) => snippetsOf(name, textOf(`docs/${name}.md`)))
    .filter(({ language }) => language === 'text');
  expect(quoted.map(({ code }) => code.trimEnd())).toEqual(messages);
});

test('troubleshooting.md lists the message of each lock loss reason', () => {
  const lock = { names: ['invoice:42'], token: 1 };
  const losses = [
    lostError(lock, 'lease'),
    lostError(lock, 'lease', { interruption: { kind: 'pause', ms: 11_000 } }),
    lostError(lock, 'lease', { interruption: { kind: 'jump', ms: 11_000 } }),
    lostError(lock, 'max-hold'),
    lostError(lock, 'stolen'),
    lostError(lock, 'restarted'),
  ];
  const table = [...page.matchAll(/^\| `([a-z][^`]+)` \|/gm)].map(([, start = '']) => start);
  const missing = losses.filter(({ message }) => !table.some((start) => message.includes(start)));
  expect(missing).toEqual([]);
});
