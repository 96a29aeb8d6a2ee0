/** Detects node:cluster workers, which PM2 also uses, and adds a fix for them to error messages. */

/** Example code that lets the processes and threads on one host share their locks. */
export const singleHostExample = "createPeer({ discover: '~/.my-app-locks' })";

/** Returns whether this is a cluster worker. Loads node:cluster only in a child process. */
export function isClusterWorker(): boolean {
  if (process.send === undefined) return false;
  return Reflect.get(process.getBuiltinModule('node:cluster'), 'isWorker') === true;
}

/** Returns whether node:cluster or PM2 runs this process as one of several copies of a program. */
export function isOneOfWorkers(): boolean {
  if (isClusterWorker()) return true;
  // PM2's fork mode does not use node:cluster. It runs the app inside a wrapper script, and passes
  // the app's settings in the environment. A child process inherits only the environment.
  const isForked = process.argv[1]?.includes('ProcessContainerFork') === true;
  return isForked && Number(process.env.instances) > 1;
}

/** In a cluster worker, appends the fix to a message about a port that voters may be sharing. */
export function withWorkerFix(message: string): string {
  if (!isClusterWorker()) return message;
  return (
    `${message.replace(/\.$/, '')}. Workers started by node:cluster or PM2 cannot vote through a ` +
    `shared port. On a single host, use ${singleHostExample} in each worker, and omit the "id", ` +
    '"voters" and "listen" options.'
  );
}
