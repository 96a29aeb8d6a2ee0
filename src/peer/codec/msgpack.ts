/**
 * The only file that imports msgpackr, which knows a value by its class. Jest and jsdom bring their
 * own global classes. There, msgpackr would pack the buffers and dates of Node as plain objects.
 */

import { types } from 'node:util';
// This entry omits msgpackr's optional native code, so all machines behave alike.
import { addExtension } from 'msgpackr/pack';

export { Packr, Unpackr } from 'msgpackr/pack';

/** The classes that msgpackr has taken as it loaded. Fake timers may replace `Date` later. */
const known = { Date, Map, Set, Uint8Array };

/** Copies a value of another realm into the class that msgpackr knows. Other values stay. */
export function inOwnRealm(value: unknown): unknown {
  if (types.isDate(value) && isForeign(value, known.Date)) return new known.Date(value);
  if (types.isMap(value) && isForeign(value, known.Map)) return new known.Map(value);
  if (types.isSet(value) && isForeign(value, known.Set)) return new known.Set(value);
  if (!types.isUint8Array(value) || !isForeign(value, known.Uint8Array)) return value;
  const bytes = new known.Uint8Array(value);
  if (Buffer.isBuffer(value)) Object.defineProperty(bytes, 'constructor', { value: Buffer });
  return bytes;
}

/** A copy would lose a subclass, or a field beside the contents. */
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

// The package has its own copy of msgpackr, so this does not reach the application.
addExtension({ Class: Foreign, write: inOwnRealm });
