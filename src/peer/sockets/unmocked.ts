/**
 * Opens sockets that bypass network mocks. msw 3 and nock 15 replace every socket's `connect` with
 * a mock that succeeds even if nothing is listening, and that may reject the upgrade. Both skip
 * sockets that are opened through the global used below.
 */

interface MockBypass {
  run?<T>(connect: () => T): T;
}

/** @param connect a function that opens one socket */
export function unmocked<T>(connect: () => T): T {
  const bypass: MockBypass | undefined = Reflect.get(
    globalThis,
    '__MSW_INTERNAL_CONNECTION_CONTEXT',
  );
  return bypass?.run ? bypass.run(connect) : connect();
}
