/**
 * Module hooks that load the planted modules in place of the files in `dist`.
 */

import type { LoadHook } from 'node:module';

let modules: ReadonlyMap<string, string>;

export function initialize(codeByUrl: ReadonlyMap<string, string>): void {
  modules = codeByUrl;
}

export const load: LoadHook = (url, context, next) => {
  const source = modules.get(url);
  if (source === undefined) return next(url, context);
  return { format: 'module', source, shortCircuit: true };
};
