/**
 * Fences the writes to an object in S3. S3 compares no tokens, but it can refuse a write if the
 * object has changed since your read. So this code keeps the token in the object, and compares it.
 *
 * - Create the object first, with `IfNoneMatch: '*'`. Do not delete it while a stale holder may
 *   run, because that deletes the token too.
 * - `IfMatch` alone is not enough. A stale holder that reads late gets the newest `ETag`.
 * - Keep the token in the content. A change of the metadata alone need not change the `ETag`.
 *
 * The code is tested with the real SDK, but only against a local imitation of a bucket.
 * See https://docs.aws.amazon.com/AmazonS3/latest/userguide/conditional-writes.html
 */

import {
  GetObjectCommand,
  PutObjectCommand,
  S3Client,
  S3ServiceException,
} from '@aws-sdk/client-s3';

const s3 = new S3Client();
const object = { Bucket: 'invoices', Key: '42.json' };

/** Call it under the lock, with `lock.token`. Returns the state in which it found the invoice. */
export async function pay(fence: number): Promise<string> {
  // The first write only marks the object, so that no stale holder can write after this read.
  const { state } = await update({}, fence);
  if (state === 'open') await update({ state: 'paid' }, fence);
  return state;
}

async function update(change: object, fence: number) {
  for (let attempt = 1; ; attempt++) {
    const { Body, ETag } = await s3.send(new GetObjectCommand(object));
    const stored = JSON.parse((await Body?.transformToString()) ?? '{}');
    if (stored.fence > fence) throw new Error('A later holder has the lock');
    const next = { ...stored, ...change, fence };
    try {
      await s3.send(new PutObjectCommand({ ...object, Body: JSON.stringify(next), IfMatch: ETag }));
      return next;
    } catch (error) {
      // Read again if another request ran at the same time (409), or the object has changed (412).
      const status = error instanceof S3ServiceException && error.$metadata.httpStatusCode;
      if ((status !== 409 && status !== 412) || attempt === 5) throw error;
    }
  }
}
