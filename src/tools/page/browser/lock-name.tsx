/** Renders a lock name on one line. A long name is cut in the middle, because ids come last. */

const endLength = 12;

/** The Unicode blocks of right-to-left scripts, such as Arabic and Hebrew. */
const rightToLeft =
  /[\u0590-\u08ff\ufb1d-\ufdff\ufe70-\ufefc\u{10800}-\u{10fff}\u{1e800}-\u{1efff}]/u;

export function LockName({ name }: { name: string }) {
  const characters = [...name];
  // A browser orders and joins right-to-left letters only within one part, so cut them at the end.
  const endAt = rightToLeft.test(name) ? characters.length : -endLength;
  // Without the role and the label, a screen reader would read the two parts as separate words.
  return (
    <span class="lock-name" role="img" aria-label={name} title={name}>
      <bdi>{characters.slice(0, endAt).join('')}</bdi>
      <span>{characters.slice(endAt).join('')}</span>
    </span>
  );
}
