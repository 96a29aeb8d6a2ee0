/** Collects the failed connections that peers report, and groups them by their cause. */

import { readFacts } from '../../peer/runtime/foreign-text.ts';
import type { FaultCode, FaultFacts, LinkReport, MeshReport } from '../observer/report.ts';
import {
  type FindingKind,
  isSilent,
  isVoter,
  type ReportingPeer,
  reportingPeers,
} from './findings-model.ts';

/** `witness` reports that a connection with `target` fails. */
export interface Symptom {
  readonly witness: string;
  readonly target: string;
  readonly code: FaultCode;
  readonly facts: FaultFacts;
  /** The url of a voter, or the `host:port` that a refused peer connects from. */
  readonly address: string;
  /** Whether the two peers have a link all the same. */
  readonly isLinked: boolean;
  readonly ageMs: number;
  readonly answeredAs: string | null;
}

export type Symptoms = readonly [Symptom, ...Symptom[]];

/** A lasting refusal is recorded again after a minute, at the next dial: within 10 more seconds. */
const refusalAgeMsMax = 75_000;

const kinds = {
  'clock-ahead': 'clock',
  closed: 'unreachable',
  connecting: 'unreachable',
  'connection-refused': 'unreachable',
  crowded: 'refused',
  duplicate: 'duplicate-id',
  mesh: 'options',
  'no-route': 'unreachable',
  'not-a-member': 'refused',
  'other-service': 'wrong-address',
  secret: 'secret',
  'stale-incarnation': 'refused',
  timeout: 'unreachable',
  tls: 'certificate',
  unresolved: 'dead-name',
  version: 'version',
  'wrong-peer': 'wrong-address',
} as const;

export type LinkFindingKind = (typeof kinds)[FaultCode] | 'one-way';

export function kindOf({ code, isLinked }: Symptom): LinkFindingKind {
  const kind = kinds[code];
  if (!isLinked) return kind;
  // The linked voter has the right secret and version, so another process answers at its url.
  if (kind === 'secret' || kind === 'version') return 'wrong-address';
  return kind === 'unreachable' ? 'one-way' : kind;
}

export function groupSymptoms(report: MeshReport): readonly Symptoms[] {
  const all = reportingPeers(report).flatMap((witness) => [
    ...witness.report.links.flatMap((link) => symptomsOfLink(link, witness, report)),
    ...symptomsOfRefusals(witness, report),
  ]);
  const ofTargets = groupBy(all, ({ target }) => target).flatMap((symptoms) => {
    return groupBy(
      withoutEffects(symptoms),
      (each) => `${kindOf(each)} ${each.facts.clientCertificate}`,
    );
  });
  return groupBy(ofTargets, (symptoms) => causeOf(symptoms, report)).map(([first, ...others]) => {
    return [...first, ...others.flat()];
  });
}

function symptomsOfLink(link: LinkReport, witness: ReportingPeer, report: MeshReport): Symptom[] {
  // The witness may not know yet that a change has removed this voter.
  if (!isVoter(link.peer, report)) return [];
  const isLinked = link.state === 'up';
  const probe = witness.report.probes?.find(({ voter }) => voter === link.peer);
  // A probe is newer than the last dial, but it does not compare mesh options or clocks.
  const { code, reason, facts } = probe?.code ? probe : link;
  if (code === null || (isLinked && mayHaveStopped(link.peer, report))) return [];
  return [
    {
      witness: witness.id,
      target: link.peer,
      code,
      facts: facts ?? readFacts(reason ?? code, link.peer),
      address: link.url ?? link.peer,
      isLinked,
      ageMs: report.at - link.since,
      answeredAs: probe?.answeredAs ?? null,
    },
  ];
}

/** A refused member and the second process of an id have no link. Only refusals show them. */
function symptomsOfRefusals(witness: ReportingPeer, report: MeshReport): Symptom[] {
  const { links, refusals } = witness.report;
  return [...refusals].reverse().flatMap(({ at, code, peer, address, byUs, reason, ...rest }) => {
    const ageMs = report.at - at;
    if (peer === null || ageMs > refusalAgeMsMax) return [];
    const link = links.find((each) => each.peer === peer && each.state === 'up');
    // After a crash, the new process counts as a duplicate until the silent link is replaced.
    const isOpen =
      code === 'duplicate'
        ? byUs && link !== undefined && link.since <= at && !isSilent(peer, report)
        : keepsOut.includes(kinds[code]) && !report.peers.some(({ id }) => id === peer);
    const facts = rest.facts ?? readFacts(reason, peer);
    const seen = { witness: witness.id, target: peer, code, facts, address, ageMs };
    return isOpen ? [{ ...seen, isLinked: false, answeredAs: null }] : [];
  });
}

/** Port scanners and slow clients cause refusals of the other kinds. */
const keepsOut: readonly FindingKind[] = ['clock', 'options', 'refused', 'secret', 'version'];

/** A failed probe of such a voter says nothing about its port. */
function mayHaveStopped(voter: string, report: MeshReport): boolean {
  const probes = report.peers.find(({ id }) => id === voter)?.report?.probes;
  return probes === null || isSilent(voter, report);
}

/** Drops the vague symptoms of one target, if another symptom explains the missing link. */
function withoutEffects(symptoms: Symptoms): readonly Symptom[] {
  const down = symptoms.filter(({ code, isLinked }) => !isLinked && code !== 'duplicate');
  if (down.length === 0) return symptoms;
  const isVague = ({ code }: Symptom): boolean => code === 'closed' || code === 'connecting';
  const isExplained = !down.every(isVague);
  return symptoms.filter((each) => kindOf(each) !== 'one-way' && !(isExplained && isVague(each)));
}

/** Targets with the same key share one finding. */
function causeOf(symptoms: Symptoms, report: MeshReport): string {
  const [first] = symptoms;
  const kind = kindOf(first);
  const { aheadMs = 0, clientCertificate, option } = first.facts;
  const role = isVoter(first.target, report) ? 'voter' : 'member';
  if (kind === 'secret') return `${kind} ${role} ${withoutSecretOf(symptoms)}`;
  if (kind === 'version') return `${kind} ${role}`;
  if (clientCertificate) return `${clientCertificate} ${symptoms.map(({ witness }) => witness)}`;
  if (kind === 'clock') return `${kind} ${role} ${Math.sign(aheadMs)}`;
  if (kind === 'options' && option) return `${kind} ${role} ${option.name} ${option.there}`;
  // A peer's own firewall, name server or certificate affects all of its connections.
  const mayBeLocal = kind === 'one-way' || kind === 'dead-name' || kind === 'certificate';
  const isLocal = mayBeLocal && symptoms.length === 1;
  return isLocal ? `${kind} from ${first.witness}` : `${kind} to ${first.target}`;
}

/** Older witnesses cannot tell a missing secret from another secret. */
export function withoutSecretOf(symptoms: Symptoms): FaultFacts['withoutSecret'] {
  return symptoms.find(({ facts }) => facts.withoutSecret)?.facts.withoutSecret;
}

function groupBy<T>(items: readonly T[], keyOf: (item: T) => string): [T, ...T[]][] {
  const groups = new Map<string, [T, ...T[]]>();
  for (const item of items) {
    const key = keyOf(item);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [item]);
    else group.push(item);
  }
  return [...groups.values()];
}
