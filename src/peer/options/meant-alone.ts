/** Tells `LOCKMESH_VOTERS=alone` from an unset variable. Both give `voters: undefined`. */

/** The results of `optionsFromEnv` for that value. */
export const aloneOptions: WeakSet<object> = new WeakSet();

export function isMeantAlone(options: object): boolean {
  if (aloneOptions.has(options)) return true;
  // The application may pass a copy of that result.
  return 'voters' in options && process.env.LOCKMESH_VOTERS?.trim().toLowerCase() === 'alone';
}
