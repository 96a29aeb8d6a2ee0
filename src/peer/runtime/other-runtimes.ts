/** Flags the differences between Node and Bun or Deno that feature detection cannot reveal. */

/**
 * Whether this is Bun before 1.5. Bun 1.3 reports a full backlog or an unreachable network as a
 * refused connection, and loses writes to a socket that its HTTP server has upgraded. Bun 1.5 does
 * neither.
 */
export const isOldBun: boolean = /^1\.[0-4]\./.test(process.versions.bun ?? '');

export const isNode: boolean = !('bun' in process.versions || 'deno' in process.versions);

/** Whether `getActiveResourcesInfo` lists running file operations, child processes and threads. */
export const listsActiveResources: boolean = isNode;
