/** What a peer shows of its mesh in a handshake (rules 12.2, 16.13). */

import { isFirstState } from '../../protocol/model/configuration.ts';
import { markAddresses } from '../handshake/address-marks.ts';
import type { HandshakeOptions } from '../handshake/handshake.ts';
import type { CurrentMesh } from '../options/current-mesh.ts';

type ShownMesh = Pick<HandshakeOptions, 'addresses' | 'founded' | 'mesh' | 'origin' | 'fixedIds'>;

export function shownMeshOf(mesh: CurrentMesh): ShownMesh {
  const { first, founded, hasFixedIds, options, state } = mesh;
  // Marks tell two services with the same ids apart. Unique ids need none.
  const hasMarks = hasFixedIds || isFirstState(state);
  const wantsToVote = first.mesh.voters.includes(first.id);
  return {
    mesh: options,
    founded,
    addresses: hasMarks ? markAddresses(options.voters, first.addresses) : new Uint8Array(0),
    ...(!isFirstState(state) && { origin: state.origin }),
    ...(hasFixedIds && { fixedIds: { wantsToVote, voters: mesh.dialled } }),
  };
}
