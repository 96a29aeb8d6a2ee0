/**
 * Finds a bug in a service by simulating crashes, pauses and network partitions. Several instances
 * make deposits to an account under a lock. One instance is paused between its read and its write,
 * and loses the lock. Its late write overwrites the deposits that later holders made.
 */

import { runSim, type Sim, SimFailure, type SimProcess, swarm } from 'lockmesh/sim';

/** A database row. With fencing, it rejects any token lower than the highest it has seen. */
class Account {
  balance = 0;
  isFenced = false;
  #fence = 0;

  read(token: number): number {
    this.#fence = Math.max(this.#fence, token);
    return this.balance;
  }

  write(balance: number, token: number): boolean {
    if (this.isFenced && token < this.#fence) return false;
    this.balance = balance;
    return true;
  }
}

/** The same code as in production, except that the simulator provides the peer and the clock. */
async function deposit({ peer, request, sleep }: SimProcess, account: Account): Promise<boolean> {
  await using lock = await peer.acquire('account', { timeout: 2_000 });
  const balance = await request(() => account.read(lock.token));
  await sleep(50); // stands in for a customer check
  return await request(() => account.write(balance + 1, lock.token));
}

const options = { seeds: 10, peer: { lease: 1_000 }, faults: swarm({ for: 10_000 }) };
for (const isFenced of [false, true]) {
  const scenario = (sim: Sim) => noDepositIsLost(sim, Object.assign(new Account(), { isFenced }));
  const result = await runSim(options, scenario).catch((error: unknown) => error);
  console.log(isFenced ? 'with fencing:' : 'without fencing:');
  if (result instanceof SimFailure) {
    console.log(`  seed ${result.seed} fails: ${result.cause}`);
    console.log(`  the fault: ${result.faults.join('; ')}`);
    console.log(`  to reproduce it: ${result.repeat}`);
  } else console.log('  every seed passes');
}

async function noDepositIsLost(sim: Sim, account: Account): Promise<void> {
  let deposits = 0;
  for (const node of sim.nodes) {
    void node.run(async (process) => {
      for (;;) {
        await process.sleep(process.random() * 200);
        if (await deposit(process, account).catch(() => false)) deposits += 1;
      }
    });
  }
  await sim.sleep(15_000);
  if (account.balance < deposits) throw new Error(`${deposits} deposits, ${account.balance} left`);
}
