/** Renders a lock name on one line. A long name is cut in the middle, because ids come last. */

const endLength = 12;

export function LockName({ name }: { name: string }) {
  const characters = [...name];
  // Without the role and the label, a screen reader would read the two parts as separate words.
  return (
    <span class="lock-name" role="img" aria-label={name} title={name}>
      <span>{characters.slice(0, -endLength).join('')}</span>
      <span>{characters.slice(-endLength).join('')}</span>
    </span>
  );
}
