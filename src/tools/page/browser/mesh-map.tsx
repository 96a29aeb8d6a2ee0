/** Draws the mesh in SVG, with voters on the inner ring and members on the outer ring. */

import { describeList } from '../../../peer/api/words.ts';
import { formatCount } from '../../report/text.ts';
import type { MapPeer, Snapshot } from '../snapshot.ts';
import { Shape } from './sign.tsx';
import { formatRoundTrip } from './voters.tsx';

/** Maximum number of peers in a labeled ring. With more, labels and lines would overlap. */
const namedMax = 12;
const roundTripsMax = 5;
const dotsMax = 100;

interface Spot extends MapPeer {
  readonly x: number;
  readonly y: number;
  readonly isVoter: boolean;
}

export function MeshMap(snapshot: Snapshot) {
  const { chosen, from } = snapshot;
  const holders = [...new Set(chosen?.holders.map(({ peer }) => peer))];
  const waiters = chosen?.waiters.map(({ peer }) => peer) ?? [];
  const { voters, members } = layOut(snapshot, [...holders, ...waiters]);
  const spots = [...members, ...voters];
  const spotsOf = (ids: string[]) => ids.flatMap((id) => spots.filter((spot) => spot.id === id));
  const named = spots.filter(({ id, isVoter }) => {
    return (isVoter ? voters : members).length <= namedMax || id === holders[0];
  });
  const [holder] = spotsOf(holders);
  const waiting = spotsOf([...new Set(waiters)]).filter(({ id }) => !holders.includes(id));
  const asked = voters.length <= roundTripsMax && voters.find(({ id }) => id === from);
  return (
    <div class="map">
      <svg viewBox="-240 -150 480 300" role="img" aria-label={describe(snapshot, holders)}>
        {members.length > 0 && <ellipse rx="190" ry="118" />}
        {named.flatMap((one) =>
          voters
            .filter((other) => !one.isVoter || one.id < other.id)
            .map((other) => <Link key={`${one.id} ${other.id}`} one={one} other={other} />),
        )}
        {holder && waiting.map((spot) => <Wait key={spot.id} one={spot} other={holder} />)}
        {asked && voters.map((spot) => <RoundTrip key={spot.id} one={asked} other={spot} />)}
        {[...spots.filter((spot) => !named.includes(spot)), ...named].map((spot) => (
          <Peer key={spot.id} spot={spot} isNamed={named.includes(spot)} />
        ))}
        {waiting.map((spot) => (
          <g key={spot.id} style={badgeAt(spot)}>
            <QueuePosition
              index={chosen?.waiters.find(({ peer }) => peer === spot.id)?.index ?? 0}
            />
          </g>
        ))}
        {spotsOf(holders).map((spot, index) => (
          // The key does not change during a handoff, so the padlock slides to the next holder.
          <g key={`${chosen?.key} ${index}`} class="moving" style={badgeAt(spot)}>
            <Padlock />
          </g>
        ))}
      </svg>
      <Legend />
    </div>
  );
}

function Legend() {
  const signs = {
    voter: <Shape health="good" />,
    member: <circle class="dot" r="6" />,
    holder: <Padlock />,
    waiter: <QueuePosition index={0} />,
  };
  return (
    <p class="legend" aria-hidden="true">
      {Object.entries(signs).map(([word, sign]) => [
        <svg key={word} viewBox="-11 -11 22 22" aria-hidden="true">
          {sign}
        </svg>,
        word,
      ])}
    </p>
  );
}

/**
 * Computes the position of each peer.
 *
 * @param involved the members to draw even if the ring is full
 */
function layOut({ voters, members }: Snapshot, involved: readonly string[]) {
  const drawn = members.filter(({ id }, index) => index < dotsMax || involved.includes(id));
  const size = voters.length === 1 ? 0 : members.length > 0 ? 1 : 1.5;
  // Three voters form a triangle, which looks centered when it is drawn slightly lower.
  const drop = voters.length === 3 ? 10 : 0;
  return {
    voters: voters.map((voter, index): Spot => {
      const angle = (2 * Math.PI * index) / voters.length;
      const x = 100 * Math.sin(angle);
      const y = drop - 68 * Math.cos(angle);
      return { ...voter, isVoter: true, x: size * x, y: size * y };
    }),
    members: drawn.map((member, index): Spot => {
      const angle = (2 * Math.PI * (index + 0.5)) / drawn.length;
      return { ...member, isVoter: false, x: 190 * Math.sin(angle), y: -118 * Math.cos(angle) };
    }),
  };
}

function describe({ voters, members, votes, chosen }: Snapshot, holders: string[]): string {
  const peers = [formatCount(voters.length, 'voter'), formatCount(members.length, 'member')];
  const held = holders.length > 0 ? ` ${chosen?.name} is held by ${describeList(holders)}.` : '';
  return `The mesh has ${describeList(peers)}. ${votes}${held}`;
}

/** Positions a holder or waiter badge. On a voter, it is offset to keep the health icon visible. */
function badgeAt({ x, y, isVoter }: Spot) {
  const aside = isVoter ? (x < -1 ? -23 : 23) : 0;
  return { transform: `translate(${x + aside}px, ${y}px)` };
}

interface Pair {
  readonly one: Spot;
  readonly other: Spot;
}

function Link({ one, other }: Pair) {
  const isDown =
    one.failedLinks?.includes(other.id) ??
    (one.isVoter ? other.failedLinks?.includes(one.id) : undefined);
  if (isDown === undefined || (isDown && !one.isVoter)) return null;
  const kind = one.isVoter ? 'link' : 'link thin';
  return (
    <path class={isDown ? 'link down' : kind} d={`M${one.x} ${one.y} ${other.x} ${other.y}`} />
  );
}

/**
 * Draws a curve from a waiter to the holder. To avoid the links between voters, it bends inward if
 * both peers are voters, and outward otherwise.
 */
function Wait({ one, other }: Pair) {
  const pull = one.isVoter && other.isVoter ? 0.1 : 0.7;
  const bend = `${(one.x + other.x) * pull} ${(one.y + other.y) * pull}`;
  return <path class="wait" d={`M${one.x} ${one.y}Q${bend} ${other.x} ${other.y}`} />;
}

function RoundTrip({ one, other }: Pair) {
  if (one === other || other.roundTripMs === null) return null;
  return (
    <g class="trip" transform={`translate(${(one.x + other.x) / 2} ${(one.y + other.y) / 2})`}>
      <rect x="-25" y="-9" width="50" height="18" rx="9" />
      <text>{formatRoundTrip(other.roundTripMs)}</text>
    </g>
  );
}

function Peer({ spot, isNamed }: { spot: Spot; isNamed: boolean }) {
  const { id, health, isVoter, roundTripMs, x, y } = spot;
  return (
    <g class={isVoter ? 'peer voter' : 'peer'} transform={`translate(${x} ${y})`}>
      <title>{`${id}, round trip: ${formatRoundTrip(roundTripMs)}`}</title>
      {isVoter || health !== 'good' ? <Shape health={health} /> : <circle class="dot" r="4" />}
      {isNamed && (
        <text y={(y < -1 ? -1 : 1) * (isVoter ? 26 : 20)}>
          {id.length > 14 ? `${id.slice(0, 7)}…${id.slice(-6)}` : id}
        </text>
      )}
    </g>
  );
}

export function Padlock() {
  return (
    <g class="shape padlock">
      <circle r="11" />
      <path d="M-4-1h8v6h-8zM-2.5-1v-2a2.5 2.5 0 0 1 5 0v2" />
    </g>
  );
}

export function QueuePosition({ index }: { index: number }) {
  return (
    <g class="place">
      <circle r="9.5" />
      <text>{index + 1}</text>
    </g>
  );
}
