/** Implements `lockmesh doctor --discover`: queries every listed address, then checks the mesh. */

import { findPid } from '../../peer/sources/directory-listeners.ts';
import { ObserverError } from '../observer/observer.ts';
import type { PeerReport } from '../observer/report.ts';
import { hasQuorum } from '../observer/report-predicates.ts';
import { isInformative } from '../observer/session.ts';
import { Survey, type SurveySetup } from '../observer/survey.ts';
import {
  addressesOf,
  addressFindingsOf,
  addressResultsOf,
  type Listing,
} from '../report/findings-addresses.ts';
import type { Finding } from '../report/findings-model.ts';
import { observing } from './connect.ts';
import { doctor, withoutPeer } from './doctor.ts';
import type { CommandResult } from './output.ts';

/** @throws {ObserverError} if the peers refuse the CLI's own connection */
export async function doctorWithDiscovery(setup: SurveySetup): Promise<CommandResult> {
  const { name: source } = setup.source;
  const survey = new Survey(setup);
  const sightings = await survey.queryAll();
  if (sightings instanceof ObserverError) {
    return withoutPeer([noListFinding(sightings)], { source, results: [] });
  }
  const listing: Listing = {
    source,
    results: addressResultsOf(sightings, source),
    blocker: survey.answer.blocker,
    stopped: survey.answer.podFacts?.stopped,
    pods: survey.answer.pods,
    pidAt: (address) => findPid(source, address),
  };
  const answering = addressesOf(listing, 'answers');
  if (answering.length === 0) {
    // If no peer accepts the CLI, the problem is in the CLI's settings, such as its secret.
    for (const { answer } of sightings) {
      if (answer instanceof ObserverError && isInformative(answer) && answer.code !== 'timeout') {
        throw answer;
      }
    }
    // No peer is running, so count the addresses of stopped containers as problems too.
    return withoutPeer(addressFindingsOf({ ...listing, stopped: [] }), listing);
  }
  // Prefer voters. A member would forward the query to a voter, and the peers would then get only
  // half as much time to respond.
  const voters = listing.results.filter(
    (each) => each.kind === 'answers' && isVoterWithQuorum(each.report),
  );
  const list = async () => ({
    list: voters.length > 0 ? voters.map(({ address }) => address) : answering,
  });
  const narrowed = { ...setup, source: { ...setup.source, list } };
  return await observing(narrowed, (observer) => doctor(observer, listing));
}

function isVoterWithQuorum({ status }: PeerReport): boolean {
  return hasQuorum(status) && status.voters.some(({ self }) => self);
}

function noListFinding({ what, advice: fix }: ObserverError): Finding {
  const why = 'If your instances get the same discovery error, they cannot form a mesh.';
  return { code: 'no-list', peer: null, urgent: true, what: `${what}.`, why, mend: `${fix}.` };
}
