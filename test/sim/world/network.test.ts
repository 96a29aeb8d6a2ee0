/**
 * The simulated network satisfies the transport contract, and fails in the ways that sockets do.
 */

import { afterEach, describe, expect, test } from 'vitest';
import { Effects } from '../../../src/sim/world/effects.ts';
import { Kernel } from '../../../src/sim/world/kernel.ts';
import { latencies } from '../../../src/sim/world/latency.ts';
import { Network } from '../../../src/sim/world/network.ts';
import type { Actor } from '../../../src/sim/world/schedule.ts';
import { dialsOf } from '../../support/dials.ts';
import { describeTransport, Recorder } from '../../support/transport-suite.ts';

class Somebody implements Actor {
  readonly name: string;
  isAlive = true;

  constructor(name: string) {
    this.name = name;
  }

  enter(body: () => void): void {
    body();
  }

  admits(): boolean {
    return true;
  }

  ran(): void {}
}

class Wires {
  readonly kernel = new Kernel();
  readonly effects = new Effects();
  readonly network: Network;
  readonly a = new Somebody('a');
  readonly b = new Somebody('b');

  constructor() {
    const { kernel, effects } = this;
    this.network = new Network({ kernel, effects, seed: 1, latency: latencies.local });
  }

  /** Opens a connection from a to b, with a recorder at each end. */
  async join() {
    const far = new Recorder();
    const ends: { close(reason: string): void; send(bytes: Uint8Array): void }[] = [];
    await this.network.transport(this.b, 'ws://b:1').listen((connection) => {
      connection.attach(far);
      ends.push(connection);
    });
    const connection = this.network.transport(this.a, 'ws://a:1').dial('ws://b:1');
    const near = new Recorder();
    connection.attach(near);
    await this.run(10);
    const [acceptor] = ends;
    if (acceptor === undefined) throw new Error('Nothing was accepted');
    return { connection, near, far, acceptor };
  }

  async run(ms: number): Promise<void> {
    const untilUs = this.kernel.nowUs + ms * 1_000;
    await this.kernel.run(() => false, untilUs);
    this.kernel.nowUs = untilUs;
  }
}

const pumps: { isOver: boolean }[] = [];

afterEach(() => {
  for (const pump of pumps.splice(0)) pump.isOver = true;
});

describeTransport('Network', () => {
  const wires = new Wires();
  const pump = { isOver: false };
  pumps.push(pump);
  // Advances time automatically, and lets the test's microtasks run between ticks.
  const tick = (): void => {
    wires.kernel.noteMicrotasks();
    wires.kernel.after(100, { kind: 'fault', actor: null, detail: '', run: tick });
  };
  tick();
  void wires.kernel.run(() => pump.isOver, Number.POSITIVE_INFINITY);
  return {
    dialling: wires.network.transport(wires.a, 'ws://a:1'),
    listening: wires.network.transport(wires.b, 'ws://b:1'),
    deadUrl: 'ws://c:1',
    messageBytesMax: 1024 * 1024,
  };
});

function bytesOf(recorder: Recorder): readonly number[] {
  return recorder.messages.map((message) => message[0] ?? -1);
}

describe('a link that is held', () => {
  test('buffers messages, and delivers them in order when it is released', async () => {
    const wires = new Wires();
    const { connection, far } = await wires.join();
    const link = wires.network.link('a', 'b');
    link.hold();
    for (const byte of [1, 2, 3]) connection.send(new Uint8Array([byte]));
    await wires.run(1_000);
    expect(far.messages).toEqual([]);
    expect(connection.backlog).toBe(3);
    link.release();
    await wires.run(10);
    expect(bytesOf(far)).toEqual([1, 2, 3]);
    expect(connection.backlog).toBe(0);
  });

  test('still delivers in the opposite direction', async () => {
    const wires = new Wires();
    const { acceptor, near } = await wires.join();
    wires.network.link('a', 'b').hold();
    acceptor.send(new Uint8Array([9]));
    await wires.run(10);
    expect(bytesOf(near)).toEqual([9]);
  });

  test('blocks dials until it is released', async () => {
    const wires = new Wires();
    await wires.join();
    wires.network.link('a', 'b').hold();
    const second = new Recorder();
    wires.network.transport(wires.a, 'ws://a:1').dial('ws://b:1').attach(second);
    await wires.run(10_000);
    expect(second.events).toEqual([]);
    wires.network.link('a', 'b').release();
    await wires.run(10);
    expect(second.events).toEqual(['open']);
  });
});

describe('a connection', () => {
  test('reset() closes each end after its own delay, and drops in-flight messages', async () => {
    const wires = new Wires();
    const { connection, near, far } = await wires.join();
    connection.send(new Uint8Array([1]));
    wires.network.reset('a', 'b', [0, 5_000]);
    await wires.run(2);
    expect(near.events).toEqual(['open', 'close']);
    expect(far.events).toEqual([]);
    await wires.run(10);
    expect(far.events).toEqual(['close']);
    expect(wires.effects.of('messages lost')).toBe(1);
  });

  test('halfOpen() leaves one end open, and drops its messages', async () => {
    const wires = new Wires();
    const { near, far, acceptor } = await wires.join();
    wires.network.halfOpen('a', 'b', 'a');
    acceptor.send(new Uint8Array([1]));
    await wires.run(60_000);
    expect(near.events).toEqual(['open', 'close']);
    expect(far.events).toEqual([]);
    expect(wires.effects.of('messages lost')).toBe(1);
    expect(wires.effects.of('connections half-open')).toBe(1);
  });

  test('to a killed process is reset at the other end', async () => {
    const wires = new Wires();
    const { near } = await wires.join();
    wires.b.isAlive = false;
    wires.network.died(wires.b, 'reset');
    await wires.run(10);
    expect(near.events).toEqual(['open', 'close']);
  });

  test('to a machine that lost power is reset only when the machine is back', async () => {
    const wires = new Wires();
    const { near } = await wires.join();
    wires.b.isAlive = false;
    wires.network.died(wires.b, 'silent');
    await wires.run(60_000);
    expect(near.events).toEqual(['open']);
    wires.network.powerOn('b');
    await wires.run(10);
    expect(near.events).toEqual(['open', 'close']);
  });
});

describe('a hostile link', () => {
  const sent = Array.from({ length: 400 }, (_, index) => index % 250);

  async function arrived(mishap: string): Promise<{ got: readonly Uint8Array[]; wires: Wires }> {
    const wires = new Wires();
    const { connection, far } = await wires.join();
    wires.network.link('a', 'b').hostility = { [mishap]: 200_000 };
    for (const byte of sent) {
      connection.send(new Uint8Array([byte, byte]));
      await wires.run(1);
    }
    await wires.run(100);
    return { got: far.messages, wires };
  }

  test.each([
    ['lost', (got: readonly Uint8Array[]) => got.length < 380],
    ['repeated', (got: readonly Uint8Array[]) => got.length > 420],
    ['reordered', (got: readonly Uint8Array[]) => got.some((each, at) => each[0] !== sent[at])],
    ['corrupted', (got: readonly Uint8Array[]) => got.some(([first]) => first === 0xc1)],
    ['truncated', (got: readonly Uint8Array[]) => got.some(({ length }) => length < 2)],
    ['replayed', (got: readonly Uint8Array[]) => got.length > 420],
  ] as const)('causes %s messages, and counts them', async (mishap, isSo) => {
    const { got, wires } = await arrived(mishap);
    expect(isSo(got)).toBe(true);
    const count = wires.effects.of(`messages ${mishap}`);
    expect(count).toBeGreaterThan(40);
    expect(count).toBeLessThan(120);
  });

  test('that sends an oversized message is closed by the receiver', async () => {
    const { wires } = await arrived('oversized');
    expect(wires.effects.of('messages oversized')).toBeGreaterThan(0);
    expect(dialsOf(wires.network).openCount).toBe(0);
  });

  test('decides the fate of each message independently of earlier messages', async () => {
    const fates = (tap: 'all' | 'but the first'): readonly (string | null)[] => {
      const { network } = new Wires();
      const link = network.link('a', 'b');
      link.hostility = { lost: 300_000 };
      const indices = Array.from({ length: 50 }, (_, index) => index + 1);
      return indices.slice(tap === 'all' ? 0 : 1).map((index) => link.mishap(index));
    };
    expect(fates('but the first')).toEqual(fates('all').slice(1));
  });
});
