/**
 * Finds and copies the *hidden* properties of a `runOnce` result: those that encoding drops because
 * they are not enumerable or have a symbol key. Only callers on the instance that ran the work
 * receive them.
 */

import { types } from 'node:util';
import { isPlain } from './result-codec.ts';

export interface HiddenProperty {
  readonly path: string;
  /** Whether it is a function or an accessor, or belongs to an `Array` subclass with methods. */
  readonly isMethod: boolean;
}

export function* hiddenIn(value: unknown, path: string = 'result'): Iterable<HiddenProperty> {
  const hasEntries = types.isMap(value) || types.isSet(value);
  if (!hasEntries && !types.isDate(value) && !isPlain(value)) return;
  for (const [key, descriptor] of propertiesOf(value)) {
    const inner = `${path}.${String(key)}`;
    if (typeof key === 'string' && descriptor.enumerable) {
      yield* hiddenIn(Reflect.get(value, key), inner);
    } else {
      const isData = 'value' in descriptor && typeof descriptor.value !== 'function';
      yield { path: inner, isMethod: !isData || isArrayWithMethods(value) };
    }
  }
  if (hasEntries) yield* hiddenIn([...value], path);
}

/** Returns a deep copy, including hidden properties. Functions and class instances stay shared. */
export function copyWithHidden(value: unknown, copies: Map<object, object> = new Map()): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (copies.has(value)) return copies.get(value);
  if (Buffer.isBuffer(value)) return Buffer.from(value);
  if (types.isTypedArray(value) || types.isArrayBuffer(value)) return value.slice(0);
  const copy = emptyCopyOf(value);
  if (copy === null) return value;
  copies.set(value, copy);
  const copyOf = (part: unknown): unknown => copyWithHidden(part, copies);
  if (types.isSet(value) && types.isSet(copy)) for (const item of value) copy.add(copyOf(item));
  if (types.isMap(value) && types.isMap(copy)) {
    for (const [key, item] of value) copy.set(copyOf(key), copyOf(item));
  }
  for (const [key, descriptor] of propertiesOf(value)) {
    const data = 'value' in descriptor && { value: copyOf(descriptor.value), writable: true };
    Object.defineProperty(copy, key, { ...descriptor, ...data, configurable: true });
  }
  return copy;
}

function emptyCopyOf(value: object): object | null {
  const prototype = Object.getPrototypeOf(value);
  if (isArrayWithMethods(value)) return null;
  if (Array.isArray(value)) return Object.setPrototypeOf(new Array(value.length), prototype);
  if (prototype === Map.prototype) return new Map();
  if (prototype === Set.prototype) return new Set();
  if (types.isDate(value)) return Reflect.construct(value.constructor, [value.getTime()]);
  return isPlain(value) ? Object.create(prototype) : null;
}

/**
 * Returns whether `value` belongs to an `Array` subclass with methods. `Array.prototype` is itself
 * an array, whereas the prototype of a subclass is not.
 */
function isArrayWithMethods(value: object): boolean {
  const prototype = Array.isArray(value) ? Object.getPrototypeOf(value) : null;
  return prototype !== null && !Array.isArray(prototype) && Reflect.ownKeys(prototype).length > 1;
}

function* propertiesOf(value: object): Iterable<[string | symbol, PropertyDescriptor]> {
  for (const key of Reflect.ownKeys(value)) {
    const descriptor = Object.getOwnPropertyDescriptor(value, key);
    if (descriptor && !(key === 'length' && Array.isArray(value))) yield [key, descriptor];
  }
}
