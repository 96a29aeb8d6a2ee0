/**
 * The options of a peer, from environment variables. docs/options.md lists the variables.
 *
 * @module lockmesh/env
 */

export { optionsFromEnv } from './options-from-env.ts';
export type { Environment } from './values.ts';
