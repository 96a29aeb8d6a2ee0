/**
 * The messages of the bare services: records of one length, about that of a PREPARE with its frame.
 * A frame holds one of them.
 */

const recordBytes = 64;

/** What a record asks for. */
export const asks = 1;
export const releases = 2;

const keyAt = 6;
const keyBytesMax = recordBytes - keyAt;

export interface BenchRecord {
  readonly kind: typeof asks | typeof releases;
  /** Names a claim of one client. */
  readonly id: number;
  readonly key: string;
}

export function frameOf({ kind, id, key }: BenchRecord): Buffer {
  const frame = Buffer.allocUnsafe(recordBytes);
  frame[0] = kind;
  frame.writeUInt32LE(id, 1);
  frame[keyAt - 1] = frame.write(key, keyAt, keyBytesMax, 'latin1');
  return frame;
}

export function kindOf(frame: Buffer): number {
  return frame[0] ?? 0;
}

export function idOf(frame: Buffer): number {
  return frame.readUInt32LE(1);
}
