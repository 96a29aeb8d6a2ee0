/** Declares the parts of the reader's service that the manual's code blocks use. */

export const snippetNames = `
declare function createClient(lock: { signal: AbortSignal; token: number }): {
  on(event: 'error', listener: (error: Error) => void): void;
  start(): Promise<void>;
  stop(): Promise<void>;
};
declare const db: {
  query(sql: string, values: unknown[]): Promise<{ rowCount: number | null; rows: any[] }>;
};
declare function listCustomers(): Promise<readonly string[]>;
declare const peer: import('lockmesh').Peer;
declare function refreshToken(signal: AbortSignal): Promise<string>;
declare function reply(signal: AbortSignal): Promise<ReadableStream<Uint8Array>>;
declare function sendDigest(customer: string, signal: AbortSignal): Promise<void>;
declare function work(options?: { signal?: AbortSignal; fence?: number }): Promise<void>;
`;
