/**
 * Distinguishes `LOCKMESH_VOTERS=alone` from an unset environment variable, although both result in
 * `voters: undefined`.
 */

/** The objects that `optionsFromEnv` has returned for `LOCKMESH_VOTERS=alone`. */
export const aloneOptions: WeakSet<object> = new WeakSet();

export function isExplicitlyAlone(options: object): boolean {
  if (aloneOptions.has(options)) return true;
  // The application may have passed a copy of such an object.
  return 'voters' in options && process.env.LOCKMESH_VOTERS?.trim().toLowerCase() === 'alone';
}
