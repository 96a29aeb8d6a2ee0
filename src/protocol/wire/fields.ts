/**
 * Defines the field types from which wire messages are built, each with its reader and writer.
 *
 * Readers never throw. After the first invalid value, they return meaningless results, so only
 * loops and the end of `readFrame` need to check `fault`.
 */

import { assert } from '../model/assert.ts';

/** Reads a frame's values in order, and never throws. `name` labels a value in errors. */
export interface FieldSource {
  /** The first decoding error. Values that are read after it are meaningless. */
  readonly fault: string | undefined;
  /** Whether an array comes next. */
  readonly isAtArray: boolean;
  /** Reads an integer from `min` to `max`. Returns `min` after an error. */
  integer(name: string, min: number, max: number): number;
  /** Reads a well-formed UTF-8 string of at most `bytesMax` bytes. Returns `''` after an error. */
  text(name: string, bytesMax: number): string;
  /** Reads the length of the array that follows. Returns 0 after an error. */
  array(name: string, min: number, max: number): number;
  /** Records an error for a value that was read but is invalid. */
  refuse(name: string, wanted: string, got: string): void;
}

/** Writes a frame's values in order. */
export interface FieldSink {
  /** Writes a non-negative safe integer. */
  integer(value: number): void;
  text(value: string): void;
  /** Starts an array that consists of the next `length` values. */
  array(length: number): void;
}

/** The reader and writer for one value on the wire: an integer, a string or an array. */
export interface Field<Value> {
  readonly read: (from: FieldSource, name: string) => Value;
  readonly write: (value: Value, to: FieldSink) => void;
}

/** A field for each property. The order in the source code determines the order on the wire. */
export type Fields<Shape> = { readonly [Key in keyof Shape]: Field<Shape[Key]> };

/** Encodes an object's properties as `length` consecutive values, without an enclosing array. */
export interface Row<Shape> {
  readonly length: number;
  read(from: FieldSource): Shape;
  write(value: Shape, to: FieldSink): void;
}

export const integerMax: number = Number.MAX_SAFE_INTEGER;

/** @param brand converts the decoded number to its branded type */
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

/** Encodes one of `values` as its index. */
export function oneOf<const Value>(...values: readonly [Value, ...Value[]]): Field<Value> {
  return {
    read: (from, name) => values[from.integer(name, 0, values.length - 1)] ?? values[0],
    write: (value, to) => to.integer(values.indexOf(value)),
  };
}

export function text(bytesMax: number): Field<string> {
  return { read: (from, name) => from.text(name, bytesMax), write: (value, to) => to.text(value) };
}

/**
 * Encodes a string that must pass `isValid`. For an invalid string, the reader records an error
 * that names `wanted`, and returns `placeholder`.
 */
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
      // Pushing onto an empty array would allocate room for many items, but most lists have one.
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

/** Encodes a value as a one-element array, and `null` as an empty array. */
export function optional<Value>(field: Field<Value>): Field<Value | null> {
  return {
    read: (from, name) => (from.array(name, 0, 1) === 1 ? field.read(from, name) : null),
    write(value, to) {
      to.array(value === null ? 0 : 1);
      if (value !== null) field.write(value, to);
    },
  };
}

/** @param label the object's name in error messages */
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

/** Encodes an object as an array of its property values. */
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

/** Quotes a string for an error message. Truncates it, because the sender controls its length. */
export function quoted(value: string): string {
  return JSON.stringify(value.slice(0, 32));
}
