/** Describes the configuration and any change in progress, for the log, CLI and dashboard. */

import type { ConfigurationEvent } from './events.ts';

/** Maximum number of peers to list by name. A change can wait for hundreds of members. */
const listedPeersMax = 5;

export function describeConfiguration({ epoch, voters, change }: ConfigurationEvent): string {
  if (change === null) return `Configuration epoch ${epoch}: the voters are ${voters.join(', ')}.`;
  const isSame = change.voters.join() === voters.join();
  const what = isSame ? 'the mesh-wide options' : `the voters to ${change.voters.join(', ')}`;
  const { waitingFor } = change;
  const named = waitingFor.slice(0, listedPeersMax).join(', ');
  const more =
    waitingFor.length > listedPeersMax ? ` and ${waitingFor.length - listedPeersMax} more` : '';
  const waiting = named && ` Waiting for ${named}${more}.`;
  return `Configuration epoch ${epoch}: changing ${what}.${waiting}`;
}
