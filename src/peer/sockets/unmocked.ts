/**
 * msw 3 and nock 15 replace `connect` of every socket. The mock reports a connection even if
 * nothing listens, and may refuse the upgrade. Both let a socket pass that is opened through this
 * global.
 */

interface Passage {
  run?<T>(connect: () => T): T;
}

/** @param connect opens one socket */
export function unmocked<T>(connect: () => T): T {
  const passage: Passage | undefined = Reflect.get(globalThis, '__MSW_INTERNAL_CONNECTION_CONTEXT');
  return passage?.run ? passage.run(connect) : connect();
}
