/** Advice for the workers of node:cluster, which is also how PM2 runs several instances. */

/** The line with which the processes and threads of one machine share their locks. */
export const folderLine = "createPeer({ discover: '~/.my-app-locks' })";

/** Only a child process can be a worker, so other programs do not load node:cluster. */
export function isClusterWorker(): boolean {
  if (process.send === undefined) return false;
  return Reflect.get(process.getBuiltinModule('node:cluster'), 'isWorker') === true;
}

/** In a worker, continues a message about a port that several voters may use. */
export function withWorkerAdvice(message: string): string {
  if (!isClusterWorker()) return message;
  return (
    `${message.replace(/\.$/, '')}. Workers started by node:cluster or PM2 cannot vote through a ` +
    `shared port. On a single host, use ${folderLine} in each worker, and omit the "id", ` +
    '"voters" and "listen" options.'
  );
}
