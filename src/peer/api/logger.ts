/**
 * The type of the option `logger`.
 */

/**
 * What a peer needs of a logger. Those of pino, fastify and bunyan are of this shape. The option
 * `logger` also accepts one of winston.
 */
export interface Logger {
  /** Links that open and close, and other details that help to find a fault. */
  debug(fields: object, message: string): void;
  /** Changes in the state of the peer, such as `Ready`. */
  info(fields: object, message: string): void;
  /** What an operator should know. Each `warning` event except `two-meshes` is logged here. */
  warn(fields: object, message: string): void;
  /** Unexpected errors, such as a listener that throws, or a bug. */
  error(fields: object, message: string): void;
}
