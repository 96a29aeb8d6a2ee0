/** Composable validators that turn parsed JSON into typed values. */

import { isRecord } from '../../peer/codec/shapes.ts';
import { showValue } from '../input/json-lines.ts';

/** Returns the typed value, or throws {@link InvalidValue}. `name` appears in the error message. */
export type Reader<Value> = (value: unknown, name: string) => Value;

/** One reader per field, so that adding a field without a reader is a compile error. */
type Fields<Value> = { readonly [Name in keyof Value]-?: Reader<Value[Name]> };

export class InvalidValue extends Error {}

export function reject(name: string, wanted: string, value: unknown): never {
  throw new InvalidValue(`${name} must be ${wanted}, received ${showValue(value)}`);
}

export function checked<Value>(
  wanted: string,
  isValid: (value: unknown) => boolean,
): Reader<Value> {
  return (value, name) => (isValid(value) ? (value as Value) : reject(name, wanted, value));
}

export const text: Reader<string> = checked('a string', (value) => typeof value === 'string');
export const flag: Reader<boolean> = checked('true or false', (each) => typeof each === 'boolean');
export const record: Reader<Record<string, unknown>> = checked('an object', isRecord);

export function whole<Value extends number>(least = 0): Reader<Value> {
  const wanted = `an integer of at least ${least}`;
  return checked(wanted, (value) => Number.isSafeInteger(value) && Number(value) >= least);
}

export function oneOf<const Word extends string>(...words: readonly Word[]): Reader<Word> {
  return checked(`one of ${words.join(', ')}`, (value) => words.includes(value as Word));
}

export function nullable<Value>(read: Reader<Value>): Reader<Value | null> {
  return (value, name) => (value === null ? null : read(value, name));
}

export function optional<Value>(read: Reader<Value>): Reader<Value | undefined> {
  return (value, name) => (value === undefined ? undefined : read(value, name));
}

export function list<Item>(read: Reader<Item>): Reader<readonly Item[]> {
  return (value, name) => {
    if (!Array.isArray(value)) return reject(name, 'an array', value);
    return value.map((item) => read(item, `an item of ${name}`));
  };
}

/** Reads the given fields and drops all others. `label` replaces `name` in error messages. */
export function object<Value>(fields: NoInfer<Fields<Value>>, label?: string): Reader<Value> {
  const readers = Object.entries<Reader<unknown>>(fields);
  return (value, name) => {
    const raw = record(value, label ?? name);
    const result: Record<string, unknown> = {};
    for (const [field, read] of readers) {
      const member = read(raw[field], field);
      if (member !== undefined) result[field] = member;
    }
    return result as Value;
  };
}

/** Reads a discriminated union. The field `tag` selects the fields to read. */
export function union<Value extends Record<Tag, string>, Tag extends string>(
  label: string,
  tag: Tag,
  members: { readonly [Member in Value as Member[Tag]]: Fields<Omit<Member, Tag>> },
): Reader<Value> {
  const readers = new Map<unknown, Reader<object>>();
  for (const [word, fields] of Object.entries<object>(members)) {
    readers.set(word, object<object>({ [tag]: text, ...fields }));
  }
  const wanted = `one of ${Object.keys(members).join(', ')}`;
  return (value) => {
    const word = record(value, label)[tag];
    const read = readers.get(word) ?? reject(tag, wanted, word);
    return read(value, label) as Value;
  };
}
