/**
 * `checkTrace` replays a rolling update of fixed voters. Each test then removes the justification
 * for a recorded step, and expects a finding for the rule that requires it.
 */

import { beforeAll, describe, expect, test } from 'vitest';
import type { Frame, Message, State } from '../../../src/protocol/model/message.ts';
import { linesOfEvent } from '../../../src/sim/trace/describe-event.ts';
import { isPeerEvent, type PeerEvent, type Trace } from '../../../src/sim/trace/trace-event.ts';
import {
  checkTrace,
  formatTrace,
  readTrace,
  runSim,
  type Sim,
  type SimOptions,
} from '../../support/rule-checks/with-rules.ts';

type Edit = (event: PeerEvent) => object;

async function record(options: SimOptions, play: (mesh: Sim) => Promise<void>) {
  let text = '';
  const trace = (events: Trace): void => {
    text = formatTrace(events);
  };
  await runSim({ ...options, trace }, play);
  return readTrace(text);
}

/** The findings after an edit of the processes whose names match. */
function findingsOf(trace: Trace, processes: RegExp, edit: Edit): string {
  const edited = trace.map((event) => {
    return isPeerEvent(event) && processes.test(event.process)
      ? { ...event, ...edit(event) }
      : event;
  });
  const { findings } = checkTrace(edited);
  return findings.map(({ check, message }) => `${check}: ${message}`).join('\n');
}

function hears(edit: (frame: Frame, from: string) => object): Edit {
  return (event) => {
    if (event.type !== 'step' || event.input.type !== 'frame') return {};
    const { frame, peer } = event.input;
    return { input: { ...event.input, frame: { ...frame, ...edit(frame, peer) } } };
  };
}

/** `edit` returns fields of STATE, or of its part `fixed`. */
function withStates({ messages }: Frame, edit: (state: State) => object): { messages: Message[] } {
  const change = (state: State): State => {
    const fields = edit(state);
    return { ...state, ...fields, ...(state.fixed && { fixed: { ...state.fixed, ...fields } }) };
  };
  return { messages: messages.map((it) => (it.type === 'state' ? change(it) : it)) };
}

function hearsState(peers: string, edit: (state: State) => object): Edit {
  return hears((frame, from) => (peers.includes(from) ? withStates(frame, edit) : {}));
}

function saysState(edit: (state: State) => object): Edit {
  return (event) => {
    if (event.type !== 'step') return {};
    const outputs = event.outputs.map((it) => {
      if (it.type !== 'frame') return it;
      return { ...it, frame: { ...it.frame, ...withStates(it.frame, edit) } };
    });
    return { outputs };
  };
}

const closesMesh: Edit = (event) => {
  if (event.type !== 'step') return {};
  const outputs = event.outputs.map((it) => {
    if (it.type !== 'configuration' || it.target === null) return it;
    return { ...it, target: { ...it.target, members: false } };
  });
  return { outputs };
};

const otherWish = ({ fixed }: State) => ({ wish: { ...fixed?.wish, leaseMs: 9_000 } });
const inJoint = (fields: object) => (state: State) => (state.target === null ? {} : fields);
const withDisks = (ids: string) => [...ids].map((id) => ({ id, disk: true, spare: id > 'c' }));
const peer = { lease: 500 };

describe('a rolling update that replaces c with d, with state files', () => {
  let trace: Trace = [];

  beforeAll(async () => {
    trace = await record({ nodes: withDisks('abcd'), peer }, async (mesh) => {
      await mesh.converge(1_000);
      for (const id of 'dab') {
        await (await mesh.node(id).restart({ peer: { voters: ['a', 'b', 'd'] } })).ready();
        if (id === 'd') await mesh.node('c').peer.acquire('x');
      }
      await mesh.sleep(500);
      expect(
        mesh
          .node('c')
          .peer.status()
          .voters.map(({ id }) => id),
      ).toEqual(['a', 'b', 'd']);
    });
  });

  test('is fully replayed, and passes', () => {
    expect(checkTrace(trace)).toMatchObject({ findings: [], grants: 1, unjudged: [] });
  });

  test.each([
    ' unfounded recovering wish=[a,b,d lease=500]',
    'adopts epoch=1 [a,b,c lease=500 members] founded=',
    'save later epoch=0 ballot=0',
    'save number=1 epoch=0 ballot=0 promised=',
    'saved number=1',
    ' unsaved',
  ])('shows "%s"', (text) => {
    expect(trace.flatMap(linesOfEvent).join('\n')).toContain(text);
  });

  test.each<[string, RegExp, Edit, RegExp]>([
    [
      'half of the old voters have a different desired configuration',
      /^a#/,
      hearsState('b', otherWish),
      /rules 16.3/,
    ],
    [
      'a desired voter is in recovery',
      /^a#/,
      hearsState('d', () => ({ isRecovering: true })),
      /rules 16.3/,
    ],
    [
      'a voter of the target has not saved it',
      /^[ab]/,
      hearsState('abc', inJoint({ isSaved: false })),
      /first to accept .*rule 16.4/,
    ],
    ['the reports are stale', /./, hears(() => ({ echo: 0 })), /first to accept .*rule 16.4/],
    [
      'promises are not saved',
      /^a$/,
      hearsState('bc', () => ({ isSaved: false })),
      /quorum of saved promises/,
    ],
    [
      'acceptances are not saved',
      /./,
      hearsState('abc', ({ hasAccepted }) => (hasAccepted ? { isSaved: false } : {})),
      /quorum of saved acceptances/,
    ],
    [
      'a voter reports that a holder has acknowledged too early',
      /^b$/,
      hearsState('c', () => ({ hasAcknowledged: false })),
      /reports that all have acknowledged/,
    ],
    [
      'a target excludes a linked non-voter',
      /^a$/,
      closesMesh,
      /proposes .*"members":false.*, but .*16.10/,
    ],
    ['a report comes before its write', /^b$/, saysState(() => ({ isSaved: true })), /as saved/],
    ['no start quorum echoes late', /^d$/, hears(() => ({ echo: 1 })), /leaves recovery .*16.5/],
    [
      'no start quorum shares the desired configuration',
      /^a$/,
      hearsState('bc', otherWish),
      /bootstraps .*rule 16.6/,
    ],
    ['a voter accepts in recovery', /^a#/, saysState(() => ({ hasAccepted: true })), /in recovery/],
    [
      'a voter promises in recovery',
      /^d$/,
      saysState(() => ({ promised: 32 })),
      /promises ballot 32 in recovery/,
    ],
    [
      'a voter without a saved state promises an early ballot',
      /^b$/,
      saysState(({ fixed }) => (fixed?.isRecovering ? {} : { promised: 32 })),
      /takes part in ballot 32.*rule 16.8/,
    ],
  ])('fails `wishes` if %s', (_, processes, edit, message) => {
    expect(findingsOf(trace, processes, edit)).toMatch(new RegExp(`wishes: .*${message.source}`));
  });

  test.each<[string, Edit]>([
    [
      'too few voters report that all have acknowledged',
      hearsState('b', () => ({ isDrained: false })),
    ],
    ['the ballot may be an old one', hearsState('bc', () => ({ promised: 2 ** 52 }))],
  ])('fails `recovery` if a voter skips its lease, but %s', (_, edit) => {
    expect(findingsOf(trace, /^a#/, edit)).toMatch(/recovery: .*members may count its votes/);
  });
});

describe('a full shutdown after which most voters are gone', () => {
  let trace: Trace = [];

  beforeAll(async () => {
    trace = await record({ nodes: withDisks('abcd'), peer }, async (mesh) => {
      await (await mesh.node('a').peer.acquire('x')).release();
      await Promise.all(mesh.nodes.map((node) => node.remove()));
      const voters = ['a', 'd'];
      await Promise.all(voters.map((id) => mesh.node(id).restart({ peer: { voters } })));
      await mesh.node('d').peer.acquire('x');
    });
  });

  test('is fully replayed, and passes', () => {
    expect(checkTrace(trace)).toMatchObject({ findings: [], grants: 2, unjudged: [] });
  });

  test('fails `wishes` if the bootstrapping peers are not all stranded', () => {
    const edit = hearsState('ad', () => ({ isStranded: false }));
    expect(findingsOf(trace, /./, edit)).toMatch(/wishes: .*no start quorum is stranded/);
  });
});
