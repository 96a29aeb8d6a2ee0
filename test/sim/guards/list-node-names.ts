/** Lists the names that Node gives a program. As a script, it prints them as JSON. */

import { builtinModules } from 'node:module';

/** The objects, other than modules, whose members are functions in their own right. */
const namespaces: Record<string, unknown> = {
  AbortSignal,
  Atomics,
  Date,
  Intl,
  Math,
  Promise,
  WebAssembly: Reflect.get(globalThis, 'WebAssembly'),
  Temporal: globalThis.Temporal,
  'Temporal.Now': globalThis.Temporal?.Now,
  'globalThis.crypto': crypto,
  'crypto.subtle': crypto.subtle,
  navigator,
  'navigator.locks': navigator.locks,
  performance,
  'timers/promises.scheduler': process.getBuiltinModule('node:timers/promises').scheduler,
};

/** Modules that are private, or only repeat the exports of others. */
const aliases = /^(_|(constants|sys|assert\/strict|inspector\/promises|path\/\w+)$)/;

/** Returns the object that a paragraph of node-names.txt describes. */
export function ownerOf(title: string): object {
  if (title === 'globalThis') return globalThis;
  return Object(
    title in namespaces ? namespaces[title] : process.getBuiltinModule(`node:${title}`),
  );
}

/** Leaves out private names, constants, and the members that every function or object has. */
function ownNamesOf(object: object): string[] {
  return Object.entries(Object.getOwnPropertyDescriptors(object))
    .filter(([name]) => !/^(_|(constructor|length|name|prototype)$)/.test(name))
    .filter(
      ([name, { value }]) => !/^[A-Z]+[\d_A-Z]*($|_)/.test(name) || typeof value === 'function',
    )
    .map(([name]) => name);
}

function inheritedNamesOf(object: object): string[] {
  if (object === Object.prototype || object === Function.prototype) return [];
  return [...ownNamesOf(object), ...inheritedNamesOf(Object.getPrototypeOf(object))];
}

if (import.meta.main) {
  const modules = builtinModules.filter((id) => !aliases.test(id));
  const entries = [
    ['globalThis', Object.getOwnPropertyNames(globalThis)],
    ...Object.keys(namespaces).map((title) => [title, inheritedNamesOf(ownerOf(title))]),
    ...modules.map((id) => id.replace('node:', '')).map((id) => [id, ownNamesOf(ownerOf(id))]),
  ];
  console.log(JSON.stringify(Object.fromEntries(entries)));
}
