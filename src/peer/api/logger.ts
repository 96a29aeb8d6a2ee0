/** Public type of the `logger` option. */

/**
 * The logger interface that a peer uses. It is compatible with pino, Fastify and bunyan loggers.
 * The `logger` option also accepts a winston logger.
 */
export interface Logger {
  /** Logs details for troubleshooting, such as connections opening and closing. */
  debug(fields: object, message: string): void;
  /** Logs changes in the peer's state, such as `Ready`. */
  info(fields: object, message: string): void;
  /**
   * Logs problems that an operator should know about. This includes all `warning` events except
   * `two-meshes` and `job-failed`, which are logged as errors.
   */
  warn(fields: object, message: string): void;
  /** Logs unexpected errors, such as a bug or an exception thrown by a listener. */
  error(fields: object, message: string): void;
}
