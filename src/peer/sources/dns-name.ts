/** Lists the instances behind a DNS name (rules 13.3 and 13.6). */

import type { LookupAddress } from 'node:dns';
import { hostname } from 'node:os';
import { describeValue, refuse } from '../options/option-checks.ts';
import { isLoopback } from '../options/resolve-access.ts';
import { hostLookups } from '../sockets/websocket-transport.ts';
import { addressOf } from './ip-addresses.ts';
import { answerMsMax, late, within } from './time-limit.ts';

interface DnsName {
  readonly name: string;
  readonly port: number;
}

/** How long `createPeer` waits for the first answer. The hosts file answers much sooner. */
const firstAnswerMs = 500;

const wanted = 'a DNS name that lists all instances or, on one machine, the path of a folder';

/**
 * Each instance would find only itself under such a name, and found its own mesh. A name that does
 * not resolve passes, because a platform lists a new instance some time after its start.
 *
 * @throws {ConfigError} if the name is the host name, or resolves to loopback
 */
export async function checkName({ name, port }: DnsName): Promise<void> {
  const received = describeValue(`${name}:${port}`);
  const own = hostname().toLowerCase();
  if ([own, own.split('.')[0]].includes(name.replace(/\.$/, ''))) {
    refuse('discover', wanted, `${received}, which is the host name of this machine`);
  }
  const answer = await within(firstAnswerMs, lookUp(name));
  const loopback = Array.isArray(answer) ? loopbackIn(answer) : undefined;
  if (loopback) refuse('discover', wanted, `${received}, which resolves to loopback (${loopback})`);
}

export async function listName({ name, port }: DnsName): Promise<readonly string[]> {
  const answer = await within(answerMsMax, lookUp(name));
  if (answer === late) {
    const seconds = answerMsMax / 1_000;
    throw new Error(`the look-up of ${name} took over ${seconds} s. Check the DNS server.`);
  }
  if (!Array.isArray(answer)) throw new Error(explain(name, answer), { cause: answer });
  const loopback = loopbackIn(answer);
  if (loopback) {
    throw new Error(`${name} resolves to loopback (${loopback}). Set discover to ${wanted}.`);
  }
  const v4 = answer.filter(({ family }) => family === 4);
  const chosen = v4.length > 0 ? v4 : answer;
  return [...new Set(chosen.flatMap(({ address }) => addressOf(address, port) ?? []))];
}

function lookUp(name: string): Promise<LookupAddress[] | NodeJS.ErrnoException> {
  return new Promise((resolve) => {
    hostLookups.find(name, (error, addresses) => resolve(error ?? addresses));
  });
}

function loopbackIn(answer: readonly LookupAddress[]): string | undefined {
  return answer.find(({ address }) => isLoopback(address))?.address;
}

function explain(name: string, { code, message }: NodeJS.ErrnoException): string {
  return code === 'ENOTFOUND'
    ? `${name} does not resolve (ENOTFOUND). Check the name, and that the platform also lists ` +
        'instances that are not ready.'
    : `the look-up of ${name} failed (${code ?? message}). Check the DNS server.`;
}
