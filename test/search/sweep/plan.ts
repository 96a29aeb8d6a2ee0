/** Parses the name of a run: a scope, then each fault with its step, as in `SCOPE/kill@3`. */

import type { Fault } from './faults.ts';
import { type Scope, scopes } from './scopes.ts';

export interface Plan {
  readonly scope: Scope;
  readonly injections: readonly { readonly fault: Fault; readonly step: number }[];
}

export function parsePlan(name: string): Plan {
  const [title, ...parts] = name.split('/');
  const scope = scopes.find((each) => each.name === title);
  if (scope === undefined) throw new Error(`No scope is named "${title}". See --list`);
  const faults = new Map(Object.entries(scope.source.faults));
  const injections = parts.map((part) => {
    const [, kind = '', step] = /^(.+)@(\d+)$/.exec(part) ?? [];
    const fault = faults.get(kind);
    if (fault !== undefined) return { fault, step: Number(step) };
    const kinds = [...faults.keys()].join(', ');
    throw new Error(`Expected FAULT@STEP with one of ${kinds}, received "${part}"`);
  });
  return { scope, injections };
}
