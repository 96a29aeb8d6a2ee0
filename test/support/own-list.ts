/** Simulates a `discover` function that returns only the other instances. */

import type { Instance } from '../../src/sim/world/discovery.ts';

/** Applies to the processes that the instance starts from now on. */
export function omitFromOwnList(instance: Instance): void {
  const { equip, ip } = instance;
  instance.equip = (process) => {
    const equipment = equip(process);
    const { discovery } = equipment;
    if (discovery === undefined) throw new Error(`${ip} has no discovery source`);
    const { list } = discovery;
    discovery.list = async (...args) => {
      const result = await list(...args);
      return { ...result, list: result.list.filter((address) => !address.startsWith(`${ip}:`)) };
    };
    return equipment;
  };
}
