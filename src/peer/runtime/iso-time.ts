/** Converts between milliseconds since 1970, dates and ISO 8601, without reading a clock. */

export function dateOf(time: number): Date {
  return new Date(time);
}

export function isoOf(time: number): string {
  return new Date(time).toISOString();
}

/** Returns `NaN` for an invalid string. */
export function timeOfIso(text: string): number {
  return Date.parse(text);
}
