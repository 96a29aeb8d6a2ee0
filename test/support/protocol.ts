/** Exports the main names of the core in one place. */

export type { Round, VoterReply } from '../../src/protocol/coordinator/round.ts';
export { InvariantError } from '../../src/protocol/model/assert.ts';
export type {
  AgreementState,
  Configuration,
  MeshState,
} from '../../src/protocol/model/configuration.ts';
export * from '../../src/protocol/model/ids.ts';
export * from '../../src/protocol/model/input.ts';
export * from '../../src/protocol/model/message.ts';
export { defaultLimits, type Limits, type NodeOptions } from '../../src/protocol/model/options.ts';
export * from '../../src/protocol/model/output.ts';
export type { RecordSlot, StoredRecord } from '../../src/protocol/model/record.ts';
export { isName, nameBytesMax, namesMax } from '../../src/protocol/model/resources.ts';
export { Node } from '../../src/protocol/node.ts';
export { readFrame, writeFrame } from '../../src/protocol/wire/frame.ts';
export { protocolVersions } from '../../src/protocol/wire/version.ts';
