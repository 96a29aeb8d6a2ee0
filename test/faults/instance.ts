/** One process of a mesh. An uncaught error ends the process, and that fails the run. */

import type * as Lockmesh from '../../src/peer/index.ts';
import type { Runtime } from '../../src/peer/runtime/runtime.ts';
import { Stream } from '../../src/sim/world/random.ts';
import { Application } from './application.ts';
import type { Parent, Setup, ToParent, ToProcess } from './messages.ts';

const setup: Setup = JSON.parse(process.argv[2] ?? '');
if (setup.clockOffsetMs !== 0) shiftWallClock(setup.clockOffsetMs);
if (setup.hasUniqueIds) await declareUniqueIds();

const outbox: ToParent[] = [];
const writes = new Map<number, (isAccepted: boolean) => void>();
let lastWrite = 0;
const parent: Parent = {
  report: send,
  write: (name, token) => {
    const id = ++lastWrite;
    send({ type: 'write', id, name, token });
    return new Promise((resolve) => writes.set(id, resolve));
  },
};
process.on('disconnect', () => process.exit(1));

const random = new Stream(setup.seed);
const { createPeer }: typeof Lockmesh = await import(setup.lockmesh);
const peers = await Promise.all(setup.peers.map((options) => createPeer(options)));
const applications = peers.map((peer) => new Application({ peer, parent, random, setup }));

process.on('message', async (message: ToProcess) => {
  if (message.type === 'written') {
    writes.get(message.id)?.(message.isAccepted);
    writes.delete(message.id);
    return;
  }
  const { id, order, args } = message;
  const answers = applications.map((each) => Reflect.apply(Reflect.get(each, order), each, args));
  send({ type: 'done', id, answers: await Promise.all(answers) });
  // The process now ends by itself, unless a closed peer has left a timer or a socket.
  if (order === 'close') process.channel?.unref();
});

/** The messages of one turn of the event loop leave together. */
function send(message: ToParent): void {
  if (outbox.push(message) === 1) setImmediate(() => process.send?.(outbox.splice(0)));
}

/** `createPeer` has no option for this. */
async function declareUniqueIds(): Promise<void> {
  const { NodeRuntime } = await import('../../src/peer/runtime/node-runtime.ts');
  Object.assign(NodeRuntime.prototype, { hasUniqueIds: true } satisfies Partial<Runtime>);
}

function shiftWallClock(offsetMs: number): void {
  const trueNow = Date.now;
  Date.now = () => trueNow() + offsetMs;
  globalThis.Date = new Proxy(Date, {
    construct: (target, args) => Reflect.construct(target, args.length > 0 ? args : [Date.now()]),
  });
}
