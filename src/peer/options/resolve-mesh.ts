/**
 * Validates the options that must be equal on all peers of a mesh, and applies their defaults.
 */

import { isPeerId, type PeerId } from '../../protocol/model/ids.ts';
import type { MeshOptions } from '../../protocol/model/options.ts';
import { describeValue } from '../api/words.ts';
import { booleanOf, idWanted, numberOf, type RawOptions, throwInvalidOption } from './checks.ts';

/** The options that must be equal on all peers. The handshake compares them. */
export interface MeshFingerprint extends MeshOptions {
  /** The name that distinguishes meshes that share a network, and possibly a secret. */
  readonly name: string;
}

const defaults = Object.freeze({ leaseMs: 10_000, maxClockDrift: 0.01, mesh: 'lockmesh' });

/** @throws {ConfigError} for the first invalid option */
export function meshOf(raw: RawOptions, voters: readonly PeerId[]): MeshFingerprint {
  const name = raw.mesh ?? defaults.mesh;
  const lease = raw.lease ?? defaults.leaseMs;
  const drift = raw.maxClockDrift ?? defaults.maxClockDrift;
  const replicas = replicasOf(raw, voters.length);
  return {
    allowSteal: booleanOf('allowSteal', raw.allowSteal),
    leaseMs: numberOf('lease', lease, { min: 100, max: 3_600_000, whole: true }),
    maxClockDrift: numberOf('maxClockDrift', drift, { min: 0, max: 0.2 }),
    members: booleanOf('members', raw.members),
    // Mesh names follow the rules for ids, so they look the same in every log and on the wire.
    name: isPeerId(name) ? name : throwInvalidOption('mesh', idWanted, describeValue(name)),
    quorum: quorumOf(raw, replicas),
    replicas,
    voters,
  };
}

function replicasOf({ replicas }: RawOptions, voterCount: number): number {
  if (replicas === undefined) return voterCount;
  const isOdd = typeof replicas === 'number' && Number.isInteger(replicas) && replicas % 2 === 1;
  if (isOdd && replicas >= 1 && replicas <= voterCount) return replicas;
  const wanted = `a positive odd number no greater than the number of voters (${voterCount})`;
  return throwInvalidOption('replicas', wanted, describeValue(replicas));
}

function quorumOf(raw: RawOptions, voterCount: number): number {
  const majority = Math.floor(voterCount / 2) + 1;
  const quorum = raw.quorum ?? 'majority';
  if (quorum === 'majority') return majority;
  if (quorum === 'unanimous') return voterCount;
  const isEnough = typeof quorum === 'number' && quorum >= majority && quorum <= voterCount;
  if (isEnough && Number.isInteger(quorum)) return quorum;
  const numbers =
    majority === voterCount ? `${majority}` : `a number from ${majority} to ${voterCount}`;
  const scope =
    raw.replicas === undefined
      ? `for a mesh with ${countOf(voterCount)}`
      : `when "replicas" is ${voterCount}`;
  const wanted = `'majority', 'unanimous' or ${numbers} ${scope}`;
  return throwInvalidOption('quorum', wanted, describeValue(quorum));
}

function countOf(voters: number): string {
  return voters === 1 ? '1 voter' : `${voters} voters`;
}
