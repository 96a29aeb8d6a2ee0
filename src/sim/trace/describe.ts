/** Formats the core's inputs and outputs for traces and logs, as lines of `field=value`. */

import { unreachable } from '../../protocol/model/assert.ts';
import { aheadMs, noStamp, stampAfter } from '../../protocol/model/clock.ts';
import { roundId, type Stamp, wallMs } from '../../protocol/model/ids.ts';
import type { Input } from '../../protocol/model/input.ts';
import type {
  Frame,
  Hello,
  Holder,
  Hop,
  Leading,
  Look,
  Message,
  Patience,
  Prepare,
  ProbePath,
  Queued,
  Resource,
  RoundInfo,
  View,
} from '../../protocol/model/message.ts';
import type { Failure, Output, WaitReport } from '../../protocol/model/output.ts';
import {
  describeConfiguration,
  describeMeshState,
  describeSave,
  describeState,
} from './describe-change.ts';
import {
  describeRecordCall,
  describeRecordMessage,
  describeRecordOutput,
} from './describe-records.ts';

/** A function that formats tokens and other clock stamps. */
export type ShowStamp = (stamp: Stamp) => string;

/** Formats a stamp as `milliseconds.counter` since the clock's epoch, or `-` for `noStamp`. */
export function describeStamp(stamp: Stamp): string {
  if (stamp === noStamp) return '-';
  const ms = aheadMs(stamp, wallMs(0)) - aheadMs(noStamp, wallMs(0));
  return `${ms}.${stamp - stampAfter(noStamp, ms)}`;
}

/** Formats lock names. A shared name gets the suffix `:shared`. */
export function describeResources(resources: readonly Resource[]): string {
  return resources.map(({ name, mode }) => (mode === 'shared' ? `${name}:shared` : name)).join(' ');
}

export function describeMessage(message: Message, show: ShowStamp = describeStamp): string {
  switch (message.type) {
    case 'hello':
      return describeHello(message);
    case 'state':
      return describeState(message);
    case 'settled':
      return `settled incarnation=${message.incarnation}`;
    case 'recovered':
      return 'recovered';
    case 'live':
      return `live ${message.first}..${message.last} rounds=${list(message.rounds)}`;
    case 'prepare':
      return describePrepare(message, show);
    case 'vote': {
      const { round, generation, token, after, floor } = message;
      const place = `round=${round} generation=${generation} token=${show(token)}`;
      return `vote ${place} after=${list(after)} floor=${show(floor)}`;
    }
    case 'refuse':
      return `refuse round=${message.round} ${message.reason}${holders(message.holders)}`;
    case 'queued':
      return describeQueued(message, show);
    case 'inquire':
    case 'yield':
      return `${message.type} round=${message.round} generation=${message.generation}`;
    case 'commit':
    case 'release':
    case 'revoke':
      return `${message.type} round=${message.round} token=${show(message.token)}`;
    case 'abort':
    case 'contended':
      return `${message.type} round=${message.round}`;
    case 'look':
      return `look ${describeLook(message)}`;
    case 'view':
      return describeView(message, show);
    case 'probe':
      return `probe round=${message.round} ${describeProbePath(message)}`;
    case 'chase': {
      const shared = message.isShared ? ' shared' : '';
      return `chase round=${message.round}${shared} ${describeProbePath(message)}`;
    }
    case 'watch':
      return `watch round=${message.round} incarnation=${message.incarnation}`;
    case 'observe':
      return `observe ${message.name} ${message.isOn ? 'on' : 'off'}`;
    case 'leader': {
      const { name, token, leader } = message;
      return `leader ${name} token=${show(token)} ${describeLeader(leader)}`;
    }
    default:
      return describeRecordMessage(message, show);
  }
}

/** Formats a frame's header only. Use `describeMessage` for its messages. */
export function describeFrame(frame: Frame, show: ShowStamp = describeStamp): string {
  const { sequence, stamp, echo, clock } = frame;
  return `frame sequence=${sequence} stamp=${stamp} echo=${echo} clock=${show(clock)}`;
}

export function describeInput(input: Input, show: ShowStamp = describeStamp): string {
  switch (input.type) {
    case 'acquire': {
      const { claim, resources, patience, timeoutMs, maxHoldMs, lingerMs, value } = input;
      const { holding = [], alternatives = [] } = input;
      const guess = input.isGuess ? ' guess' : '';
      const held = holding.length === 0 ? '' : ` holding=${holding}${guess}`;
      const any = alternatives.length === 0 ? '' : ` anyOf=${alternatives}`;
      const linger = `${lingerMs === 0 ? '' : ` linger=${lingerMs}`}${held}${any}`;
      const bounds = `${describeLimit('timeout', timeoutMs)}${describeLimit('maxHold', maxHoldMs)}`;
      const what = `${describeResources(resources)}${describePatience(patience)}`;
      return `acquire claim=${claim} ${what}${bounds}${linger}${describeClaimValue(value)}`;
    }
    case 'release':
    case 'expire':
    case 'heed':
    case 'refresh':
    case 'downgrade':
      return `${input.type} claim=${input.claim}`;
    case 'look':
      return `look ${describeLook(input)}`;
    case 'observe':
      return `observe ${input.name} floor=${show(input.floor)}`;
    case 'unobserve':
      return `unobserve ${input.name}`;
    case 'propose':
      return `propose ${describeConfiguration(input.configuration)}`;
    case 'link-up':
      return `link-up peer=${input.peer} incarnation=${input.incarnation}`;
    case 'link-down':
    case 'peer-ended':
    case 'survivor-ended':
      return `${input.type} peer=${input.peer}`;
    case 'renew':
      return `renew exited=[${input.exited.join(' ')}]`;
    case 'open':
      return `open clock=${show(input.clock)} survivors=[${input.survivors.join(' ')}]`;
    case 'carry': {
      const locks = input.locks.map(({ claim, maxHoldUntil, resources, token, value }) => {
        const limit = describeLimit('maxHoldUntil', maxHoldUntil);
        const terms = `token=${show(token)}${limit}${describeClaimValue(value)}`;
        return `claim=${claim} ${describeResources(resources)} ${terms}`;
      });
      return `carry ${locks.join('; ')}`;
    }
    case 'options-differ':
      return `options-differ peer=${input.peer} lease=${input.leaseMs} ${input.precedence}`;
    case 'frame':
      return `${describeFrame(input.frame, show)} from=${input.peer}`;
    case 'flush':
    case 'retire':
    case 'wake':
      return input.type;
    case 'saved':
      return `saved number=${input.number}`;
    case 'persisted':
      return `persisted mark=${show(input.mark)}`;
    default:
      return describeRecordCall(input, show);
  }
}

export function describeOutput(output: Output, show: ShowStamp = describeStamp): string {
  switch (output.type) {
    case 'granted':
      return `granted claim=${output.claim} token=${show(output.token)}`;
    case 'failed':
      return `failed claim=${output.claim} ${describeFailure(output.failure)}`;
    case 'lost':
      return `lost claim=${output.claim} reason=${output.reason}`;
    case 'wanted':
      return `wanted claim=${output.claim}`;
    case 'looked': {
      const { look, sights, unanswered, isCut } = output;
      const result = `${describeRounds(sights, show)} unanswered=${list(unanswered)}`;
      return `looked number=${look} ${result}${isCut ? ' cut' : ''}`;
    }
    case 'leader': {
      const token = output.leader === null ? '' : ` token=${show(output.leader.token)}`;
      return `leader of ${output.name} is ${describeLeader(output.leader)}${token}`;
    }
    case 'frame':
      return `${describeFrame(output.frame, show)} to=${output.to}`;
    case 'unlink':
      return `unlink peer=${output.peer} reason=${output.reason}`;
    case 'clock-ahead':
      return `clock-ahead of ${output.peer} by ${output.aheadMs}`;
    case 'voter':
      return `voter ${output.voter} is ${output.state}`;
    case 'quorum':
      return `quorum ${output.present ? 'present' : 'absent'}`;
    case 'configuration':
      return `adopts ${describeMeshState(output)}`;
    case 'proposed': {
      const { failure } = output;
      return `proposed${failure ? ` reason=${failure.reason} peers=${list(failure.peers)}` : ''}`;
    }
    case 'save':
      return describeSave(output);
    case 'persist':
      return `persist mark=${show(output.mark)}`;
    default:
      return describeRecordOutput(output, show);
  }
}

export function describeFailure(failure: Failure): string {
  switch (failure.reason) {
    case 'timeout':
    case 'busy':
    case 'no-quorum':
    case 'overloaded':
      return `reason=${failure.reason} ${describeWaitReport(failure.standing)}`;
    case 'deadlock':
      return `reason=${failure.reason} ${failure.cycle.map(describeHop).join('; ')}`;
    case 'claims-max':
      return `reason=${failure.reason}`;
    default:
      return unreachable(failure);
  }
}

function describeHello({ incarnation, session, recovering }: Hello): string {
  return `hello incarnation=${incarnation} session=${session}${recovering ? ' recovering' : ''}`;
}

function describePrepare(message: Prepare, show: ShowStamp): string {
  const { round, resources, ticket, token, committed, patience, maxHoldMs, value } = message;
  const stamps = `ticket=${show(ticket)} token=${show(token)}`;
  const isRecorded = patience === 'steal' && !committed;
  const lingers = message.lingers ? (isRecorded ? ' recorded' : ' lingers') : '';
  const hold = `${describeLimit('maxHold', maxHoldMs)}${lingers}${describeClaimValue(value)}`;
  const marks = `${committed ? ' committed' : ''}${describePatience(patience)}${hold}`;
  return `prepare round=${round} ${describeResources(resources)} ${stamps}${marks}`;
}

function describeProbePath({ origin, attempt, path, passed }: ProbePath): string {
  const way = path.length === 0 ? '' : ` ${passed} of [${path.map(describeHop).join('; ')}]`;
  return `origin=${origin} attempt=${attempt}${way}`;
}

function describeHop({ peer, incarnation, round, via, voter, holds, wants }: Hop): string {
  const held = holds.length === 0 ? '' : ` holds ${holds.join(' ')} by ${via} and`;
  return `${roundId(peer, incarnation, round)}${held} wants ${wants.join(' ')}, says ${voter}`;
}

function describeLook({ look, name }: Pick<Look, 'look' | 'name'>): string {
  return `number=${look}${name === null ? '' : ` name=${name}`}`;
}

function describeView({ look, sights, isLast, isCut }: View, show: ShowStamp): string {
  const marks = `${isLast ? ' last' : ''}${isCut ? ' cut' : ''}`;
  return `view number=${look} ${describeRounds(sights, show)}${marks}`;
}

function describeRounds(sights: readonly RoundInfo[], show: ShowStamp): string {
  return `[${sights.map((info) => describeRound(info, show)).join('; ')}]`;
}

function describeRound(info: RoundInfo, show: ShowStamp): string {
  const { peer, incarnation, round, resources, heldForMs, token, isStealing } = info;
  const id = roundId(peer, incarnation, round);
  const state = heldForMs === null ? (isStealing ? 'steals' : 'waits') : `held for ${heldForMs}`;
  return `${id}: ${describeResources(resources)} ${state} token=${show(token)}`;
}

function describeWaitReport({ voters, holders: known, ahead }: WaitReport): string {
  const answers = voters.map(({ voter, answer }) => `${voter}:${answer}`).join(' ');
  const names = known.map(({ peer, heldForMs }) =>
    heldForMs === null ? peer : `${peer} for ${heldForMs}`,
  );
  return `${answers} ahead=${ahead}${names.length > 0 ? ` held by ${names.join(', ')}` : ''}`;
}

function describeQueued({ round, ahead, holders: held, floor }: Queued, show: ShowStamp): string {
  const above = floor === noStamp ? '' : ` floor=${show(floor)}`;
  return `queued round=${round} ahead=${ahead}${holders(held)}${above}`;
}

function holders(of: readonly Holder[]): string {
  if (of.length === 0) return '';
  return ` held by ${of.map(({ peer, heldForMs }) => `${peer} for ${heldForMs}`).join(', ')}`;
}

function describePatience(patience: Patience): string {
  return patience === 'wait' ? '' : ` ${patience}`;
}

function describeClaimValue(value: string | null): string {
  return value === null ? '' : ` value=${JSON.stringify(value)}`;
}

function describeLeader(leader: Leading | null): string {
  return leader === null ? 'nobody' : `${leader.peer} as ${JSON.stringify(leader.value)}`;
}

function describeLimit(name: string, ms: number): string {
  return ms === Number.POSITIVE_INFINITY ? '' : ` ${name}=${ms}`;
}

function list(items: readonly (string | number)[]): string {
  return `[${items.join(' ')}]`;
}
