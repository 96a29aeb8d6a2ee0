/**
 * Provides type guards for received JSON. Unknown fields are allowed, because later versions may
 * add fields.
 */

export type Shape<T> = (value: unknown) => value is T;

export type Fields<T> = { readonly [Key in keyof T]-?: Shape<T[Key]> };

export const isText = (value: unknown): value is string => typeof value === 'string';

export const isFlag = (value: unknown): value is boolean => typeof value === 'boolean';

export const isAmount: Shape<number> = within(0, Number.MAX_SAFE_INTEGER);

export const isCount = (it: unknown): it is number => isAmount(it) && Number.isInteger(it);

/** Accepts a timestamp, with enough margin that it stays a valid `Date` after adding an offset. */
export const isTime: Shape<number> = within(-1e15, 1e15);

/** Returns whether `value` is a non-null object other than an array. */
export function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

export function within(min: number, max: number): Shape<number> {
  return (value): value is number => typeof value === 'number' && value >= min && value <= max;
}

export function oneOf<const T>(...values: readonly T[]): Shape<T> {
  return (value): value is T => values.some((known) => known === value);
}

export function orNull<T>(shape: Shape<T>): Shape<T | null> {
  return (value): value is T | null => value === null || shape(value);
}

export function orAbsent<T>(shape: Shape<T>): Shape<T | undefined> {
  return (value): value is T | undefined => value === undefined || shape(value);
}

export function anyOf<T>(...shapes: readonly Shape<T>[]): Shape<T> {
  return (value): value is T => shapes.some((shape) => shape(value));
}

export function listOf<T>(shape: Shape<T>): Shape<readonly T[]> {
  return (value): value is readonly T[] => Array.isArray(value) && value.every(shape);
}

export function objectOf<T>(fields: Fields<T>): Shape<T> {
  const shapes = Object.entries<Shape<unknown>>(fields);
  return (value): value is T => {
    return isRecord(value) && shapes.every(([key, shape]) => shape(value[key]));
  };
}

export function isCounts(value: unknown): value is Readonly<Record<string, number>> {
  return isRecord(value) && Object.values(value).every(isAmount);
}
