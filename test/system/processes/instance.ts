/** One process in a mesh. An uncaught error terminates the process, which fails the run. */

import type * as Lockmesh from '../../../src/peer/index.ts';
import { Stream } from '../../../src/sim/world/random.ts';
import { report, takeOrders } from '../../support/parent.ts';
import { Application } from './application.ts';
import type { Parent, Setup, ToParent, Writer } from './messages.ts';

const setup: Setup = JSON.parse(process.argv[2] ?? '');
if (setup.clockOffsetMs !== 0) shiftWallClock(setup.clockOffsetMs);
if (setup.hasUniqueIds) await declareUniqueIds();

const writes = new Map<number, (isAccepted: boolean) => void>();
let lastWrite = 0;
const parent: Parent = {
  report,
  write: (name, token) => {
    const id = ++lastWrite;
    report({ type: 'write', id, name, token } satisfies ToParent);
    return new Promise((resolve) => writes.set(id, resolve));
  },
};
const writer: Writer = {
  written: (id, isAccepted) => {
    writes.get(id)?.(isAccepted);
    writes.delete(id);
  },
};

const random = new Stream(setup.seed);
const { createPeer }: typeof Lockmesh = await import(setup.lockmesh);
const peers = await Promise.all(setup.peers.map((options) => createPeer(options)));
const applications = peers.map((peer) => new Application({ peer, parent, random, setup }));
takeOrders(writer, ...applications);

/** `createPeer` has no option for this. */
async function declareUniqueIds(): Promise<void> {
  const { MeshPeer } = await import('../../../src/peer/mesh-peer.ts');
  const { open } = MeshPeer;
  MeshPeer.open = (options, ...rest) => open({ ...options, hasFixedIds: false }, ...rest);
}

function shiftWallClock(offsetMs: number): void {
  const trueNow = Date.now;
  Date.now = () => trueNow() + offsetMs;
  globalThis.Date = new Proxy(Date, {
    construct: (target, args) => Reflect.construct(target, args.length > 0 ? args : [Date.now()]),
  });
}
