/** Tells `LOCKMESH_VOTERS=alone` from an unset variable. Both give `voters: undefined`. */

/** A key of the options. It survives a spread, and is the same in all copies of this module. */
export const aloneMark: unique symbol = Symbol.for('lockmesh.alone');
