/** Runs the recipe in docs/jobs.md for a job per customer, unchanged, in real processes. */

import type { ChildProcess } from 'node:child_process';
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { textOf } from '../../support/sources.ts';
import { until } from '../../support/until.ts';
import { snippetsOf } from '../../tidy/snippets.ts';
import { Recipes, terminate } from './recipes.ts';

const snippets = snippetsOf('docs/jobs.md', textOf('docs/jobs.md'));
const recipe = snippets.find(({ code }) => code.includes('listCustomers'))?.code ?? '';
const limit = Number(/semaphore\('\w+', (\d+)\)/.exec(recipe)?.[1]);
const customers = Array.from({ length: 60 }, (_, index) => `customer-${index}`);

/**
 * The wall clock stands just before 03:00, until the test writes the file `start`. Digests stall
 * once the number in the file `quota` has been sent, so that each fault hits the batch midway.
 * A closing instance's digests finish regardless.
 */
function programOf(discover: string): string {
  return `
    import { appendFileSync, existsSync, readFileSync } from 'node:fs';
    import { setTimeout as sleep } from 'node:timers/promises';
    const realNow = Date.now;
    let startedAt;
    Date.now = () => {
      if (!startedAt && existsSync('start')) startedAt = Number(readFileSync('start', 'utf8'));
      return Date.parse('2026-01-01T02:59:59.900Z') + (startedAt ? realNow() - startedAt : 0);
    };
    const { createPeer } = await import('lockmesh');
    const note = (...words) => appendFileSync('events', [process.pid, ...words].join(' ') + '\\n');
    const listCustomers = async () => ${JSON.stringify(customers)};
    const servedCount = () => new Set(readFileSync('events', 'utf8').match(/sent .*/g)).size;
    async function sendDigest(customer, signal) {
      note('began', customer);
      try {
        do await sleep(200, null, { signal });
        while (!peer.closing.aborted && servedCount() >= Number(readFileSync('quota', 'utf8')));
        note('sent', customer);
      } finally {
        note('ended', customer);
      }
    }
    const peer = await createPeer(${JSON.stringify({ discover, logger: false })});
    peer.on('warning', ({ type }) => note('warned', type));
    peer.closing.addEventListener('abort', () => note('closing'));
    process.on('SIGTERM', () => peer.close({ drain: 20_000 }));
    ${recipe}
    await peer.ready();
    note('ready');`;
}

interface Event {
  readonly pid: number;
  readonly type: string;
  readonly subject: string;
}

function mostAtOnce(events: readonly Event[]): number {
  const killed = new Set<number>();
  let running: Event[] = [];
  let most = 0;
  for (const event of events) {
    const { pid, subject, type } = event;
    if (type === 'began') running.push(event);
    if (type === 'killed') killed.add(pid);
    const hasEnded = (it: Event) => type === 'ended' && it.pid === pid && it.subject === subject;
    running = running.filter((it) => !hasEnded(it) && !killed.has(it.pid));
    most = Math.max(most, running.length);
  }
  return most;
}

test('each customer is served, a few at a time, despite a rolling update and a crash', async () => {
  await Recipes.use([], async (recipes) => {
    const events = (): Event[] => {
      return (recipes.read('events').match(/.+/g) ?? []).map((line) => {
        const [pid, type = '', subject = ''] = line.split(' ');
        return { pid: Number(pid), type, subject };
      });
    };
    const subjectsOf = (type: string): Set<string> => {
      return new Set(events().flatMap((it) => (it.type === type ? it.subject : [])));
    };
    const has = (type: string, { pid }: ChildProcess): boolean => {
      return events().some((it) => it.type === type && it.pid === pid);
    };
    const start = async (): Promise<ChildProcess> => {
      const instance = recipes.start(['service.mjs']);
      await until('the instance is ready', () => has('ready', instance));
      return instance;
    };
    const sendUpTo = (count: number): Promise<void> => {
      recipes.write('quota', String(count));
      return until(`${count} are served`, () => subjectsOf('sent').size >= count, 100_000);
    };
    recipes.write('events', '');
    recipes.write('quota', '0');
    recipes.write('service.mjs', programOf(join(recipes.folder, 'locks')));
    const old = await Promise.all([start(), start()]);
    recipes.write('start', String(Date.now()));

    await sendUpTo(15);
    const instances: ChildProcess[] = [];
    for (const instance of old) {
      instances.push(await start());
      await terminate(instance);
      const own = events().filter(({ pid }) => pid === instance.pid);
      const count = (type: string): number => own.filter((it) => it.type === type).length;
      expect(count('sent'), 'no digest is cut off').toBe(count('began'));
      const closingAt = own.findIndex(({ type }) => type === 'closing');
      expect(own.slice(closingAt).map(({ type }) => type)).not.toContain('began');
    }
    await sendUpTo(30);

    const worker = events().findLast(({ type }) => type === 'began')?.pid;
    const victim = instances.find(({ pid }) => pid === worker);
    // The line precedes the kill, because the next holder may begin before the exit is reported.
    appendFileSync(join(recipes.folder, 'events'), `${worker} killed\n`);
    expect(victim?.kill('SIGKILL')).toBe(true);
    expect(subjectsOf('sent').size).toBeLessThan(customers.length);
    await start();

    await sendUpTo(customers.length);
    expect(mostAtOnce(events())).toBe(limit);
    expect(subjectsOf('warned')).toContain('job-failed');
    expect(subjectsOf('warned')).not.toContain('reentrant');
  });
}, 150_000);
