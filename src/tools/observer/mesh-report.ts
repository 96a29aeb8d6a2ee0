/**
 * Builds the mesh report by collecting each peer's report on its own state.
 */

import { isFlag } from '../../peer/codec/shapes.ts';
import { redactUrl } from '../../peer/options/voter-url.ts';
import { peerId } from '../../protocol/model/ids.ts';
import { clockShiftOf } from './channel.ts';
import type { QueryClient } from './query-client.ts';
import type { MeshReport, PeerEntry, PeerReport, ProbeReport } from './report.ts';
import { isPeerReport, isProbes } from './report-shapes.ts';

export const askedMembersMax = 256;

type PeerResponse = Pick<PeerEntry, 'report' | 'missing' | 'roundTripMs' | 'clockOffsetMs'>;

export async function reportMesh(client: QueryClient, probe: boolean): Promise<MeshReport> {
  const { journal, peer, runtime } = client.parts;
  const { addresses: urls, options } = client.parts.mesh;
  const { leaseMs: lease, ...mesh } = options;
  const { members } = peer.status();
  const asked = [...new Set([...mesh.voters, peer.id, ...members.slice(0, askedMembersMax)])];
  const responses = new Map(
    await Promise.all(asked.map(async (id) => [id, await queryPeer(client, id)] as const)),
  );
  const reporting = asked.filter((id) => responses.get(id)?.report);
  const probes = await collectProbes(client, probe ? reporting : []);
  const links = [...responses.values()].flatMap(({ report }) => report?.links ?? []);
  const addresses = new Map(links.map((link) => [link.peer, link.url ?? link.address]));
  const ids = new Set([...mesh.voters, ...[...asked, ...addresses.keys()].sort()]);
  // A member that shut down while the others were responding is gone, not unresponsive.
  for (const { at, graceful, peer: id } of journal.departures) {
    const isBack = links.some((it) => it.peer === id && it.state === 'up' && it.since > at);
    if (graceful && !isBack && !mesh.voters.includes(peerId(id))) ids.delete(id);
  }
  const linked = new Set(members);
  const peers = [...ids].map((id): PeerEntry => {
    const entry = responses.get(id) ?? missingResponse(linked.has(id) ? 'unasked' : 'unreachable');
    const address = urls.get(peerId(id)) || addresses.get(id) || entry.report?.url;
    return {
      id,
      role: mesh.voters.includes(peerId(id)) ? 'voter' : 'member',
      address: address ? redactUrl(address) : null,
      ...entry,
      report: entry.report && { ...entry.report, probes: probes.get(id) ?? null },
    };
  });
  const settings = { ...mesh, voters: [...mesh.voters], lease };
  return { at: Math.floor(runtime.wall()), from: peer.id, mesh: settings, peers };
}

async function queryPeer({ ask, parts }: QueryClient, id: string): Promise<PeerResponse> {
  const own = await ask(id, { type: 'own' }, isPeerReport);
  if (own === null) {
    const isLinked = parts.core.driver.links.toReporter(peerId(id)) !== undefined;
    return missingResponse(isLinked ? 'silent' : 'unreachable');
  }
  // Measure the clock offset with a second query. The first round trip includes the time that the
  // peer takes to build its report, and possibly to load the observer code.
  const clock = (await ask(id, { type: 'clock' }, isFlag)) ?? own;
  const { roundTripMs, clockOffsetMs } = clock;
  return {
    report: shifted(own.value, clockShiftOf(clock)),
    missing: null,
    roundTripMs,
    clockOffsetMs,
  };
}

function missingResponse(missing: PeerEntry['missing']): PeerResponse {
  return { report: null, missing, roundTripMs: null, clockOffsetMs: null };
}

/**
 * Collects each peer's probe results. Only a few peers probe concurrently, because a voter limits
 * its number of unauthenticated connections.
 */
async function collectProbes(
  { ask, parts, waitMs }: QueryClient,
  ids: readonly string[],
): Promise<ReadonlyMap<string, readonly ProbeReport[]>> {
  const { options, runtime } = parts;
  const probes = new Map<string, readonly ProbeReport[]>();
  const lastStartMs = runtime.monotonic() + waitMs;
  const remaining = ids.values();
  const work = async (): Promise<void> => {
    for (const id of remaining) {
      if (runtime.monotonic() > lastStartMs) return;
      const answer = await ask(id, { type: 'probes', waitMs: waitMs * 0.75 }, isProbes);
      if (answer !== null) probes.set(id, answer.value);
    }
  };
  const length = Math.min(ids.length, Math.ceil(options.linkLimits.strangersMax / 4));
  await Promise.all(Array.from({ length }, work));
  return probes;
}

function shifted(report: PeerReport, ms: number): PeerReport {
  const shiftAt = <T extends { at: number }>(item: T): T => ({ ...item, at: item.at + ms });
  const shiftSince = <T extends { since: number }>(item: T): T => {
    return { ...item, since: item.since + ms };
  };
  return {
    ...shiftAt(report),
    startedAt: report.startedAt + ms,
    status: { ...report.status, voters: report.status.voters.map(shiftSince) },
    links: report.links.map(shiftSince),
    refusals: report.refusals.map(shiftAt),
    events: report.events.map(shiftAt),
    departures: report.departures.map(shiftAt),
    stalls: report.stalls.map(shiftAt),
  };
}
