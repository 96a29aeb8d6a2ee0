/** Fuzzes the parsers for files and environment variables. */

import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { expect, test, vi } from 'vitest';
import { ConfigError } from '../../../src/peer/api/errors.ts';
import { DurableState } from '../../../src/peer/driver/durable-state.ts';
import { resolveOptions } from '../../../src/peer/options/resolve-options.ts';
import {
  checkHistory,
  checkTrace,
  formatHistory,
  formatTrace,
  HistoryError,
  HistoryRecorder,
  parseHistory,
  readTrace,
  recordPeer,
  TraceSyntaxError,
  traceToHtml,
  traceToMermaid,
} from '../../../src/sim/index.ts';
import { optionsFromEnv } from '../../../src/tools/env/index.ts';
import { runSim } from '../../support/rule-checks/with-rules.ts';
import { Disk, meshOfThree, onePeer } from '../../support/world.ts';
import { fuzz, fuzzTimeoutMs, unlessRefused } from './fuzz.ts';
import { changeJsonLines, changeMessagePack, changeWord } from './mutate.ts';

vi.setConfig({ testTimeout: fuzzTimeoutMs });

const textOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString();

test('a mutated state file is rejected, or yields the values that were saved', async () => {
  const disk = new Disk();
  const { world, peer } = await onePeer({ id: 'a' }, { storage: disk });
  await world.run(peer.acquire('x'));
  const identity = resolveOptions({ id: 'a' });
  const saved = await DurableState.load(disk, identity);
  await fuzz({
    samples: [disk.bytes ?? expect.unreachable()],
    mutation: changeMessagePack,
    runs: 1_500,
    async accepts(bytes) {
      const storage = Object.assign(new Disk(), { bytes });
      const state = await unlessRefused(ConfigError, () => DurableState.load(storage, identity));
      if (state === undefined) return false;
      expect([state.incarnation, state.mark]).toEqual([saved.incarnation, saved.mark]);
      return true;
    },
  });
});

test('a mutated environment is rejected with the secret hidden, or drops no voter', async () => {
  const secret = 'q7Xw2Lk9Zr4Tn8Vb';
  const common = `LOCKMESH_SECRET=${secret}\0LOCKMESH_LEASE=5000\0LOCKMESH_MEMBERS=true`;
  const samples = [
    'LOCKMESH_ID=a\0LOCKMESH_VOTERS=a=ws://one:7400/x,b=ws://two:7400/x,c=ws://[::1]:7400\0' +
      `LOCKMESH_LISTEN_HOST=::\0LOCKMESH_LISTEN_PORT=7400\0LOCKMESH_STATE_FILE=/s\0${common}`,
    'HOSTNAME=app-0\0LOCKMESH_STATEFULSET_NAME=app\0LOCKMESH_STATEFULSET_SERVICE=peers\0' +
      `LOCKMESH_STATEFULSET_SIZE=3\0LOCKMESH_QUORUM=unanimous\0${common}`,
  ];
  await fuzz({
    samples: samples.map((sample) => Buffer.from(sample)),
    mutation: changeWord,
    runs: 2_000,
    accepts(bytes) {
      const pairs = textOf(bytes).split('\0');
      const env = Object.fromEntries(pairs.map((pair) => pair.split(/=(.*)/s)));
      try {
        const { voters } = resolveOptions(optionsFromEnv({}, env)).mesh;
        const urls = env.LOCKMESH_VOTERS?.match(/=\s*ws:\/\//g) ?? [];
        expect(voters.length).toBeGreaterThanOrEqual(urls.length);
        return true;
      } catch (error) {
        if (!(error instanceof ConfigError)) throw error;
        if (env.LOCKMESH_SECRET?.includes(secret)) expect(error.message).not.toContain(secret);
        return false;
      }
    },
  });
});

test('a mutated trace is rejected, or can be checked and rendered', async () => {
  let sample = '';
  await runSim({ trace: (trace) => (sample = formatTrace(trace)) }, async (sim) => {
    const lock = await sim.node('a').peer.acquire('x');
    const waiting = sim.node('b').peer.acquire(['x', 'y']);
    await lock.release();
    await waiting;
    sim.node('b').crash();
  });
  const ofFormat1 = ['peers', 'simulation'].map((name) => {
    const stored = gunzipSync(readFileSync(`test/sim/stored/7da2199/${name}.ndjson.gz`));
    // The first lines include grants. A whole trace would make the search slow.
    return Buffer.from(`${textOf(stored).split('\n', 120).join('\n')}\n`);
  });
  await fuzz({
    samples: [Buffer.from(sample), ...ofFormat1],
    mutation: changeJsonLines,
    runs: 100,
    async accepts(bytes) {
      const trace = await unlessRefused(TraceSyntaxError, () => readTrace(textOf(bytes)));
      if (trace === undefined) return false;
      for (const use of [checkTrace, traceToHtml, traceToMermaid]) use(trace);
      return true;
    },
  });
});

test('a mutated history is rejected, or gets the same verdict after a round trip', async () => {
  const { world, peers } = await meshOfThree();
  let now = 0;
  const recorder = new HistoryRecorder({ now: () => ++now });
  for (const peer of peers.map((each) => recordPeer(each, recorder))) {
    const lock = await world.run(peer.acquire(['x', 'y']));
    await world.run(lock.downgrade());
    await world.run(peer.tryAcquire(peer.id));
    await world.run(peer.semaphore('pool', 3).acquire());
    await world.run(lock.release());
  }
  await fuzz({
    samples: [Buffer.from(formatHistory(recorder.operations))],
    mutation: changeJsonLines,
    runs: 600,
    async accepts(bytes) {
      const history = await unlessRefused(HistoryError, () => parseHistory(textOf(bytes)));
      const verdict = history && (await unlessRefused(HistoryError, () => checkHistory(history)));
      if (history === undefined || verdict === undefined) return false;
      expect(checkHistory(parseHistory(formatHistory(history)))).toEqual(verdict);
      return true;
    },
  });
});
