/**
 * What the code blocks of the manual use and do not declare: the peer and the functions of a
 * reader's own service, and the packages of other authors, as far as the blocks call them.
 */

export const snippetNames = `
declare const createPeer: typeof import('lockmesh').createPeer;
declare const expect: typeof import('vitest').expect;
declare const simTest: typeof import('lockmesh/sim/vitest').simTest;
declare const swarm: typeof import('lockmesh/sim').swarm;

declare const peer: import('lockmesh').Peer;
declare const lock: import('lockmesh').Lock;
declare const mesh: import('lockmesh').PeerOptions;
declare const options: import('lockmesh').PeerOptions;

declare const invoice: { readonly id: number };
declare const log: Record<'info' | 'warn' | 'error', (...args: unknown[]) => void>;
declare function checkThatNoPaymentIsLost(): void;
interface Fenced { signal: AbortSignal; fence: number }
declare function pay(invoice: object, options: Fenced): Promise<void>;
declare function refreshToken(signal: AbortSignal): Promise<string>;
declare function startService(peer: import('lockmesh').Peer): Promise<void>;
declare function work(options?: { signal?: AbortSignal; fence?: number }): Promise<void>;

declare class Board { readonly tokens: number[] }
declare function postPrices(process: object, board: Board): Promise<void>;

declare module '@aws-sdk/client-s3' {
  interface S3Object { readonly Bucket: string; readonly Key: string }
  export class GetObjectCommand { constructor(input: S3Object) }
  export class PutObjectCommand {
    constructor(input: S3Object & { Body: string; IfMatch?: string; IfNoneMatch?: string });
  }
  interface Output { Body: { transformToString(): Promise<string> }; ETag: string }
  export class S3Client { send(command: object): Promise<Output> }
  export class S3ServiceException extends Error { $metadata: { httpStatusCode?: number } }
}

declare module 'cron' {
  interface Options { cronTime: string; onTick(): void | Promise<void>; start: boolean }
  export const CronJob: { from(options: Options): { stop(): void } };
}

declare module 'croner' {
  export class Cron { constructor(pattern: string, job: () => void); stop(): void }
}

declare module 'node-schedule' {
  export function scheduleJob(rule: string, job: (due: Date) => void): { cancel(): boolean };
}

declare module 'ioredis' {
  export default class Redis {
    constructor(port?: number);
    set(key: string, value: string, ...options: unknown[]): Promise<'OK' | null>;
    del(key: string): Promise<number>;
  }
}

declare module 'redlock' {
  interface RedisLock { extend(ms: number): Promise<RedisLock>; release(): Promise<unknown> }
  export default class Redlock {
    constructor(clients: readonly object[]);
    acquire(resources: string[], ms: number): Promise<RedisLock>;
    using<T>(names: string[], ms: number, work: (signal: AbortSignal) => Promise<T>): Promise<T>;
  }
}

declare module 'redis-semaphore' {
  interface Options { acquireTimeout?: number; lockTimeout?: number }
  export class Mutex {
    constructor(client: object, key: string, options?: Options);
    acquire(): Promise<void>;
    tryAcquire(): Promise<boolean>;
    release(): Promise<void>;
  }
  export class Semaphore extends Mutex {
    constructor(client: object, key: string, maxCount: number, options?: Options);
  }
}

declare module 'async-mutex' {
  export class Mutex {
    acquire(): Promise<() => void>;
    runExclusive<T>(work: () => Promise<T>): Promise<T>;
  }
}
`;
