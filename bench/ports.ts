/**
 * Free ports on loopback.
 */

export { freePorts } from '../test/support/free-ports.ts';

/** From the port of a server to the port that its clients dial. */
export type Route = (port: number) => Promise<number>;

export const direct: Route = async (port) => port;
