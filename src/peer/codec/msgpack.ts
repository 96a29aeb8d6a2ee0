/**
 * Wraps msgpackr, which no other file imports. msgpackr identifies values by their class, but Jest
 * and jsdom have their own global classes. Without this wrapper, msgpackr would encode Node's
 * buffers and dates as plain objects in those environments.
 */

import { types } from 'node:util';
// This entry point omits msgpackr's optional native code, so all machines behave the same.
import { addExtension } from 'msgpackr/pack';

export { Packr, Unpackr } from 'msgpackr/pack';

/** The classes that msgpackr captured when it loaded. Fake timers may replace `Date` later. */
const ownClasses = { Date, Map, Set, Uint8Array };

/** Copies a value from a different realm into msgpackr's class. Returns other values unchanged. */
export function inOwnRealm(value: unknown): unknown {
  if (types.isDate(value) && isForeign(value, ownClasses.Date)) return new ownClasses.Date(value);
  if (types.isMap(value) && isForeign(value, ownClasses.Map)) return new ownClasses.Map(value);
  if (types.isSet(value) && isForeign(value, ownClasses.Set)) return new ownClasses.Set(value);
  if (!types.isUint8Array(value) || !isForeign(value, ownClasses.Uint8Array)) return value;
  const bytes = new ownClasses.Uint8Array(value);
  if (Buffer.isBuffer(value)) Object.defineProperty(bytes, 'constructor', { value: Buffer });
  return bytes;
}

/**
 * Returns whether `value` is from a different realm and can be copied without loss. A copy would
 * lose a subclass or extra properties.
 */
function isForeign(value: object, own: new () => object): boolean {
  if (value instanceof own) return false;
  if (Buffer.isBuffer(value)) return true;
  const hasFields = !ArrayBuffer.isView(value) && Object.keys(value).length > 0;
  return value.constructor.name === own.name && !hasFields;
}

class Foreign {}
Object.defineProperty(Foreign, Symbol.hasInstance, {
  value: (value: unknown) => inOwnRealm(value) !== value,
});

// The package bundles its own msgpackr, so this extension does not affect the application.
addExtension({ Class: Foreign, write: inOwnRealm });
