/**
 * Fences writes to an S3 object. S3 cannot compare fencing tokens, but it can reject a write if the
 * object has changed since you read it. This code therefore stores the token in the object and
 * compares it on the client.
 *
 * - Create the object first, with `IfNoneMatch: '*'`. Do not delete it while a stale holder may
 *   still be running, because that also deletes the token.
 * - `IfMatch` alone is not enough. A stale holder that reads late gets the newest `ETag`.
 * - Store the token in the object body. Changing only the metadata may not change the `ETag`.
 *
 * This code is tested with the real SDK, but only against a local mock of a bucket.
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

/** Call this with `lock.token` while holding the lock. Returns the invoice's previous state. */
export async function pay(fence: number): Promise<string> {
  // The first write only stores the token, so that no stale holder can write after this read.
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
      // Retry if there was a concurrent request (409) or the object has changed (412).
      const status = error instanceof S3ServiceException && error.$metadata.httpStatusCode;
      if ((status !== 409 && status !== 412) || attempt === 5) throw error;
    }
  }
}
