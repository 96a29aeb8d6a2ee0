/**
 * The kinds of value in a frame. Each kind has its reader and its writer in one place.
 *
 * After the first invalid value, every reader returns a meaningless result, and none throws. So
 * only loops and the end of `readFrame` check `fault`.
 */

import { assert } from '../model/assert.ts';

/** Gives the values of a frame in order, and never throws. `name` is for the text of a fault. */
export interface FieldSource {
  /** The first fault. Values that are read after it are meaningless. */
  readonly fault: string | undefined;
  /** Whether an array comes next. */
  readonly isAtArray: boolean;
  /** Returns `min` after a fault. */
  integer(name: string, min: number, max: number): number;
  /** Well-formed text of at most `bytesMax` bytes of UTF-8; `''` after a fault. */
  text(name: string, bytesMax: number): string;
  /** The length of the array that follows; 0 after a fault. */
  array(name: string, min: number, max: number): number;
  /** Records a fault: a value that was read is invalid. */
  refuse(name: string, wanted: string, got: string): void;
}

/** Takes the values of a frame in order. */
export interface FieldSink {
  /** A safe integer, at least 0. */
  integer(value: number): void;
  text(value: string): void;
  /** The next `length` values form an array. */
  array(length: number): void;
}

/** One value on the wire: an integer, a text, or an array. */
export interface Field<Value> {
  readonly read: (from: FieldSource, name: string) => Value;
  readonly write: (value: Value, to: FieldSink) => void;
}

/** A field for each property. Their order in the source is their order on the wire. */
export type Fields<Shape> = { readonly [Key in keyof Shape]: Field<Shape[Key]> };

/** The properties of an object as `length` values, without an array around them. */
export interface Row<Shape> {
  readonly length: number;
  read(from: FieldSource): Shape;
  write(value: Shape, to: FieldSink): void;
}

export const integerMax: number = Number.MAX_SAFE_INTEGER;

/** @param brand gives a number in the range its type */
export function integer<Value extends number>(
  brand: (value: number) => Value,
  min: number,
  max: number = integerMax,
): Field<Value> {
  return {
    read: (from, name) => brand(from.integer(name, min, max)),
    write: (value, to) => to.integer(value),
  };
}

/** The index of each value is its number on the wire. */
export function oneOf<const Value>(...values: readonly [Value, ...Value[]]): Field<Value> {
  return {
    read: (from, name) => values[from.integer(name, 0, values.length - 1)] ?? values[0],
    write: (value, to) => to.integer(values.indexOf(value)),
  };
}

export function text(bytesMax: number): Field<string> {
  return { read: (from, name) => from.text(name, bytesMax), write: (value, to) => to.text(value) };
}

/** `wanted` describes a valid text in the fault. `placeholder` stands for an invalid one. */
export function checkedText<Value extends string>(
  bytesMax: number,
  isValid: (text: unknown) => text is Value,
  { wanted, placeholder }: { wanted: string; placeholder: Value },
): Field<Value> {
  return {
    read(from, name) {
      const value = from.text(name, bytesMax);
      if (isValid(value)) return value;
      from.refuse(name, wanted, quoted(value));
      return placeholder;
    },
    write: (value, to) => to.text(value),
  };
}

export function list<Item>(item: Field<Item>, lengthMax: number): Field<readonly Item[]> {
  return {
    read(from, name) {
      const length = from.array(name, 0, lengthMax);
      if (length === 0) return [];
      // A push to an empty array reserves memory for many items, and most lists have one.
      const items = [item.read(from, name)];
      while (items.length < length && from.fault === undefined) items.push(item.read(from, name));
      return items;
    },
    write(items, to) {
      to.array(items.length);
      for (const each of items) item.write(each, to);
    },
  };
}

/** An array with the value, or an empty array for `null`. */
export function optional<Value>(field: Field<Value>): Field<Value | null> {
  return {
    read: (from, name) => (from.array(name, 0, 1) === 1 ? field.read(from, name) : null),
    write(value, to) {
      to.array(value === null ? 0 : 1);
      if (value !== null) field.write(value, to);
    },
  };
}

/** @param label names the object in a fault */
export function row<Shape>(label: string, fields: Fields<Shape>): Row<Shape> {
  const columns: { key: keyof Shape; name: string; field: Field<Shape[keyof Shape]> }[] = [];
  const add = (key: keyof Shape, name: string) => columns.push({ key, name, field: fields[key] });
  for (const key in fields) add(key, `${label}: ${key}`);
  const isWhole = (it: Partial<Shape>): it is Shape => Object.keys(it).length === columns.length;
  return {
    length: columns.length,
    read(from) {
      const value: Partial<Shape> = {};
      for (const { key, name, field } of columns) value[key] = field.read(from, name);
      assert(isWhole(value), 'a row has a value for each field');
      return value;
    },
    write(value, to) {
      for (const { key, field } of columns) field.write(value[key], to);
    },
  };
}

/** An object as an array of its properties. */
export function tuple<Shape>(label: string, fields: Fields<Shape>): Field<Shape> {
  const { length, read, write } = row(label, fields);
  return {
    read(from, name) {
      from.array(name, length, length);
      return read(from);
    },
    write(value, to) {
      to.array(length);
      write(value, to);
    },
  };
}

/** Quotes only the start, because the sender chooses the length. */
export function quoted(value: string): string {
  return JSON.stringify(value.slice(0, 32));
}
