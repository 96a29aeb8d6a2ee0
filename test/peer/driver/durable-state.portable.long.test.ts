/**
 * The state file format. It is compatible with 0.1.0 (`7da2199`), and a file is rejected if it is
 * corrupt or belongs to a different peer.
 */

import { createHash } from 'node:crypto';
import { describe, expect, test, vi } from 'vitest';
import { decode, encode } from '../../../src/peer/codec/codec.ts';
import { DurableState } from '../../../src/peer/driver/durable-state.ts';
import { resolveOptions } from '../../../src/peer/options/resolve-options.ts';
import { incarnation, stamp } from '../../../src/protocol/model/ids.ts';
import { Disk } from '../../support/world.ts';

const voters = { a: 'ws://10.0.0.1:7400', b: 'ws://10.0.0.2:7400', c: 'ws://10.0.0.3:7400' };
const listen = { host: '127.0.0.1', port: 7400 };

function load(disk: Disk, id = 'a', mesh = 'orders'): Promise<DurableState> {
  return DurableState.load(disk, resolveOptions({ id, listen, mesh, secret: 'of a test', voters }));
}

/** The disk of peer a of the mesh orders, after its first start. */
async function used(): Promise<Disk> {
  const disk = new Disk();
  const state = await load(disk);
  await state.begin(incarnation(1_000_000_000_000_000));
  await state.raise(stamp(7_000));
  return disk;
}

describe('a state file', () => {
  test('is read by the same peer', async () => {
    const state = await load(await used());
    expect(state).toMatchObject({ incarnation: 1_000_000_000_000_000, mark: 7_000 });
  });

  test('is saved sequentially, and the last requested save wins', async () => {
    const disk = new Disk();
    const state = await load(disk);
    const save = disk.save.bind(disk);
    vi.spyOn(disk, 'save').mockImplementationOnce(async (bytes) => {
      await new Promise(setImmediate);
      await save(bytes);
    });
    await Promise.all([state.begin(incarnation(5)), state.raise(stamp(1)), state.raise(stamp(2))]);
    expect(await load(disk)).toMatchObject({ incarnation: 5, mark: 2 });
  });

  test('from 0.1.0 (7da2199) is read, and records its owner from then on', async () => {
    const disk = new Disk();
    disk.bytes = encode({ version: 1, incarnation: 5, mark: 7 });
    const state = await load(disk);
    expect(state).toMatchObject({ incarnation: 5, mark: 7 });
    await state.begin(incarnation(6));
    await expect(load(disk, 'b')).rejects.toThrow('peer a of mesh orders');
  });

  test('can be read by 0.1.0 (7da2199)', async () => {
    const decoded = decode((await used()).bytes ?? new Uint8Array());
    const content = { version: 1, incarnation: 1_000_000_000_000_000, mark: 7_000 };
    expect(decoded).toMatchObject({ ok: true, value: content });
  });

  test('has the checksum that 0.1.0 (40e1636) verifies', async () => {
    const text = '[1000000000000000,7000,"peer a of mesh orders"]';
    const checksum = createHash('sha256').update(text).digest('base64');
    expect(decode((await used()).bytes ?? new Uint8Array())).toMatchObject({ value: { checksum } });
  });

  test.each([
    ['a different peer', 'b', 'orders'],
    ['a peer of a different mesh', 'a', 'mail'],
  ])('is rejected by %s', async (_, id, mesh) => {
    await expect(load(await used(), id, mesh)).rejects.toMatchObject({
      code: 'ERR_CONFIG',
      field: 'stateFile',
      message:
        'Cannot create peer: the state file belongs to peer a of mesh orders, but this is ' +
        `peer ${id} of mesh ${mesh}. Give each peer its own file. If you ` +
        'renamed the peer or the mesh, delete the file',
    });
  });

  test('is rejected if any bit of it has changed', async () => {
    const disk = await used();
    const whole = disk.bytes ?? new Uint8Array();
    for (let bit = 0; bit < whole.length * 8; bit++) {
      disk.bytes = whole.map((byte, at) => (at === bit >> 3 ? byte ^ (1 << (bit & 7)) : byte));
      await expect(load(disk), `bit ${bit}`).rejects.toMatchObject({ field: 'stateFile' });
    }
  });
});
