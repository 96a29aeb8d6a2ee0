/** An instance whose job succeeds, fails twice, overruns its interval and then succeeds again. */

import { appendFileSync, statSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { createPeer, type Peer } from 'lockmesh';
import { report, takeOrders } from '../../support/parent.ts';
import { Site } from '../../support/site.ts';
import { untilAborted } from '../../support/waiting.ts';

export interface Setup {
  readonly discover: string;
  /** A file with one byte for each run on any instance. */
  readonly counter: string;
  /** After the restart, a run hangs, so that the list of recent runs stops changing. */
  readonly isRestarted: boolean;
}

export type Orders = typeof orders;

const { discover, counter, isRestarted }: Setup = JSON.parse(process.argv[2] ?? '');
const intervalMs = 1_000;
const site = new Site();
let peer: Peer | undefined;

async function runNextStep(): Promise<void> {
  appendFileSync(counter, '.');
  const step = statSync(counter).size;
  if (step === 3) await sleep(2.2 * intervalMs);
  if (step === 2 || step === 3) throw new Error(`The database is down\nin run ${step}`);
  if (step === 4) report({ type: 'recovered' });
}

const orders = {
  /** Returns the dashboard's URL. */
  async start(): Promise<string> {
    peer = await createPeer({ discover, logger: false });
    await peer.ready();
    peer.schedule('invoices', intervalMs, ({ signal }) => {
      return isRestarted ? untilAborted(signal) : runNextStep();
    });
    return site.serve(peer.page({ trustLoopback: true }));
  },
  async close(): Promise<void> {
    site.stopServers();
    await peer?.close();
  },
};

takeOrders(orders);
