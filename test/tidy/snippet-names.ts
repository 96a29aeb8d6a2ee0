/** What the code blocks of the manual use and do not declare: parts of the reader's service. */

export const snippetNames = `
declare const db: { query(sql: string, values: unknown[]): Promise<{ rowCount: number | null }> };
declare const peer: import('lockmesh').Peer;
declare function refreshToken(signal: AbortSignal): Promise<string>;
declare function work(options?: { signal?: AbortSignal; fence?: number }): Promise<void>;
`;
