/** Validates the peer options of a restart, and merges them with those of the last start. */

import type { PeerOptions } from '../../peer/api/options.ts';
import { describeValue } from '../../peer/api/words.ts';
import { throwInvalid } from '../input/argument-checks.ts';
import { type Host, urlOf } from '../world/host.ts';
import { peerOptionsOf } from './resolve-sim.ts';
import type { SimChangedOptions } from './sim-options.ts';

interface Restart {
  readonly host: Host;
  readonly hosts: readonly Host[];
  /** The `members` option that the scenario last set for this host. */
  readonly members: boolean;
}

/** @throws `TypeError` for an unknown voter, or an option that the simulator manages */
export function restartOptionsOf(
  { host, hosts, members }: Restart,
  changed: SimChangedOptions = {},
): PeerOptions {
  const operation = `restart ${host.name}`;
  if (host.instance !== null || typeof changed !== 'object' || changed === null) {
    return { ...host.options, ...peerOptionsOf(operation, changed) };
  }
  const { voters: names, members: given, ...rest } = changed;
  const options = { ...host.options, ...peerOptionsOf(operation, rest) };
  const ports = names === undefined ? null : portsOf(operation, names, hosts);
  const urls = ports && [...ports].map(([id, port]) => [id, urlOf(id, port)]);
  const voters = urls === null ? options.voters : Object.fromEntries(urls);
  const port = ports?.get(host.name);
  return {
    ...options,
    voters,
    members: given ?? (members || !Object.hasOwn(voters, host.name)),
    ...(port !== undefined && { listen: { port } }),
  };
}

function portsOf(operation: string, names: unknown, hosts: readonly Host[]): Map<string, number> {
  if (!Array.isArray(names) || names.length === 0) {
    return throwInvalid(operation, 'peer.voters must be a non-empty list of ids', names);
  }
  const ports = new Map<string, number>();
  const ids = hosts.map(({ name }) => name);
  for (const name of names) {
    const parts = typeof name === 'string' ? /^([^:]+)(?::([1-9]\d{0,4}))?$/.exec(name) : null;
    const [, id = '', port = '7400'] = parts ?? [];
    if (!ids.includes(id) || Number(port) > 65_535) {
      throw new TypeError(
        `Cannot ${operation}: invalid voter ${describeValue(name)}. ` +
          `Use a node id (${ids.join(', ')}), optionally followed by a port`,
      );
    }
    if (ports.has(id)) {
      throw new TypeError(
        `Cannot ${operation}: peer.voters lists node "${id}" more than once. List each node once`,
      );
    }
    ports.set(id, Number(port));
  }
  return ports;
}
