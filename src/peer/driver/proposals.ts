/**
 * Lets a part of this peer ask for another configuration (rule 12.15). It is no public call: each
 * process of such a mesh needs an id that no earlier process had.
 */

import type { Configuration, MeshState } from '../../protocol/model/configuration.ts';
import type { PeerId } from '../../protocol/model/ids.ts';
import type { ProposalFailure, Proposed } from '../../protocol/model/output.ts';
import { type Dial, type DialError, dialFrom } from '../connections/dial.ts';
import { describeUrl, isWebSocketUrl } from '../options/voter-url.ts';
import { wait } from '../runtime/wait.ts';
import type { PeerContext } from './peer-context.ts';

type Reason = ProposalFailure['reason'] | 'restarted';

interface BadUrl {
  readonly voter: string;
  readonly url: string;
  readonly cause: DialError;
}

interface Call {
  readonly probes: Dial[];
  resolve(state: MeshState): void;
  reject(error: unknown): void;
}

/** The mesh did not change. Only after `timeout` and `restarted`, it may still do so. */
export class ChangeError extends Error {
  override readonly name = 'ChangeError';
  readonly reason: Reason;
  /** The peers that the reason is about. */
  readonly peers: readonly string[];

  constructor(reason: Reason, peers: readonly string[] = [], bad?: BadUrl) {
    const why = bad ? explainUrl(bad) : explanations[reason](peers.join(', ') || 'other peers');
    super(`Cannot change the mesh: ${why}`, bad && { cause: bad.cause });
    this.reason = reason;
    this.peers = peers;
  }
}

const explanations: Readonly<Record<Reason, (peers: string) => string>> = {
  busy: () => 'this peer has already proposed another change. Wait for that change to finish',
  'not-a-voter': () => 'this peer is not a voter. Propose the change from a voter',
  'no-members': () =>
    'configuration changes are only possible if the mesh allows non-voting members. ' +
    'Set members: true on all peers',
  'too-many-voters': () =>
    'the old and new voter lists contain more than 32 voters combined. Change the voters in ' +
    'several steps',
  'old-version': (peers) => `the lockmesh version on ${peers} is too old. Upgrade lockmesh first`,
  'no-quorum': (peers) => `too few voters are available for a quorum. Check ${peers}`,
  unreachable: (peers) =>
    `too few of the new voters are responding. Start ${peers}, and check the voter URLs`,
  timeout: (peers) =>
    `the change is still waiting for ${peers}, but may complete later. Check ${peers}`,
  restarted: () =>
    'this peer restarted in-process while the change was pending. The other voters may still ' +
    'complete it',
};

function explainUrl({ voter, url, cause }: BadUrl): string {
  const what = `this peer cannot reach ${voter} at ${describeUrl(url)} (${cause.message})`;
  return `${what}. Check the URL, and make sure that ${voter} is running with the "listen" option`;
}

export class Proposals {
  readonly #context: PeerContext;
  #call: Call | null = null;

  constructor(context: PeerContext) {
    this.#context = context;
  }

  /**
   * Resolves with the state in force, once a quorum of its voters knows it. That may be another
   * peer's target, or the old configuration, so compare it. Only then may a removed voter stop.
   *
   * @throws {Error} for an invalid or a repeated url
   * @throws {ChangeError} also if a voter does not answer at a new or changed url
   */
  async propose(configuration: Configuration): Promise<MeshState> {
    const { life, options } = this.#context;
    // With discovery, a closing voter proposes its successor (rule 13.12).
    const isOpen = life.state === 'open' || (options.discovery !== null && life.state !== 'closed');
    if (!isOpen) throw life.closedError('Cannot change the mesh');
    checkUrls(configuration);
    if (this.#call !== null) throw new ChangeError('busy');
    return await wait<MeshState>({}, (resolve, reject) => {
      const call: Call = { probes: [], resolve, reject };
      this.#call = call;
      this.#begin(call, configuration).catch(reject);
      return () => {
        this.#call = null;
        for (const dial of call.probes) dial.cancel();
      };
    });
  }

  /** An added voter has dialled this peer as a member, so its link says nothing about its url. */
  async #begin(call: Call, configuration: Configuration): Promise<void> {
    const checks = configuration.voters.flatMap((voter, at) => {
      const url = configuration.addresses[at];
      if (url === undefined || url === this.#urlInForce(voter)) return [];
      const dial = dialFrom(this.#context, url);
      call.probes.push(dial);
      return dial.probe(voter).then((cause) => (cause === null ? [] : [{ voter, url, cause }]));
    });
    const bad = (await Promise.all(checks)).flat();
    if (this.#call !== call) return;
    if (bad.length === 0) return this.#context.core.driver.tell({ type: 'propose', configuration });
    const voters = bad.map(({ voter }) => voter);
    this.reject(new ChangeError('unreachable', voters, bad[0]));
  }

  #urlInForce(voter: PeerId): string | undefined {
    const { mesh, options } = this.#context;
    const { addresses, voters } = mesh.state.configuration;
    return mesh.state.epoch === 0 ? options.addresses.get(voter) : addresses[voters.indexOf(voter)];
  }

  onResult({ failure }: Proposed): void {
    if (failure !== null) return this.reject(new ChangeError(failure.reason, failure.peers));
    this.#call?.resolve(this.#context.mesh.state);
  }

  reject(error: unknown): void {
    this.#call?.reject(error);
  }
}

/** The urls come from other peers. A new process may offer the url of a voter that has ended. */
function checkUrls({ addresses, voters }: Configuration): void {
  const keys = addresses.map((url) => (isWebSocketUrl(url) ? new URL(url).href : null));
  for (const [at, key] of keys.entries()) {
    const first = voters[keys.indexOf(key)];
    if (key !== null && first === voters[at]) continue;
    const wanted = key ? `different from the URL of ${first}` : 'a URL such as ws://10.0.0.1:7400';
    const fault = `voters.${voters[at]} must be ${wanted}, received ${describeUrl(addresses[at])}`;
    throw new Error(`Cannot change the mesh: ${fault}`);
  }
}
