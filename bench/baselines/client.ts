/** A Redis-style client. It keeps one connection open, and reconnects if a response times out. */

import type { Sim, SimProcess } from '../../src/sim/index.ts';
import { connect, type SimChannel } from '../../test/support/sim-channel.ts';

export type Words = readonly string[];

export interface Client {
  /** Returns `null` if there is no response within 300 ms. The server may still run the command. */
  ask(...command: Words): Promise<Words | null>;
  /** Retries the command until the server responds. */
  insist(...command: Words): Promise<void>;
}

export function createClient(sim: Sim, { sleep }: SimProcess, onAnswer: () => void): Client {
  let channel: SimChannel | undefined;
  const ask: Client['ask'] = async (...command) => {
    if (channel?.isClosed !== false) channel = connect(sim, 'server', 'locks');
    channel.send(command);
    const answer = await Promise.race([channel.receive(), sleep(300)]).catch(() => null);
    if (!Array.isArray(answer)) {
      channel.close('no answer');
      return null;
    }
    onAnswer();
    return answer;
  };
  const insist: Client['insist'] = async (...command) => {
    while ((await ask(...command)) === null) await sleep(10);
  };
  return { ask, insist };
}
