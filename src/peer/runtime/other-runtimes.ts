/** Where Bun and Deno differ from Node in a way that no call can test. */

/**
 * Bun 1.3 reports a full backlog and an unreachable network as refusals. It also loses writes to a
 * socket that its HTTP server has upgraded. Bun 1.5 does neither.
 */
export const isOldBun: boolean = /^1\.[0-4]\./.test(process.versions.bun ?? '');

/** Whether `getActiveResourcesInfo` lists running file operations, child processes and threads. */
export const listsWork: boolean = !('bun' in process.versions || 'deno' in process.versions);
