/** Converts between milliseconds since 1970, dates and ISO 8601. It reads no clock. */

export function dateOf(time: number): Date {
  return new Date(time);
}

export function isoOf(time: number): string {
  return new Date(time).toISOString();
}

/** `NaN` for an invalid text. */
export function timeOfIso(text: string): number {
  return Date.parse(text);
}
