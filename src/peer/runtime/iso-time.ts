/** Converts between milliseconds since 1970 and the text of ISO 8601. It reads no clock. */

export function isoOf(time: number): string {
  return new Date(time).toISOString();
}

/** `NaN` for an invalid text. */
export function timeOfIso(text: string): number {
  return Date.parse(text);
}
