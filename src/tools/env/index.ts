/**
 * Reads peer options from environment variables. See docs/options.md for the full list.
 *
 * @module lockmesh/env
 */

export { optionsFromEnv } from './options-from-env.ts';
export type { Environment } from './values.ts';
