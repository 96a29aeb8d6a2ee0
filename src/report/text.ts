/**
 * Writes names, numbers and times for people. Like all of src/report, it also runs in a browser.
 */

/** Characters that control a terminal, reorder text or cannot be seen. */
const hidden = /[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/gu;

/** Writes hidden characters as `\x1b` or `\u202e`. A second call changes nothing. */
export function printable(text: string): string {
  return text.replace(hidden, (character) => {
    const code = character.codePointAt(0) ?? 0;
    if (code <= 0xff) return `\\x${hex(code, 2)}`;
    return code <= 0xffff ? `\\u${hex(code, 4)}` : `\\u{${hex(code, 5)}}`;
  });
}

/** JSON that is safe on a terminal. `JSON.stringify` escapes only some hidden characters. */
export function printableJson(value: unknown): string {
  return JSON.stringify(value).replace(hidden, (character) => {
    return character.replace(/./gs, (unit) => `\\u${hex(unit.charCodeAt(0), 4)}`);
  });
}

/** A command that is safe to paste into a shell, whatever the name of the lock is. */
export function commandFor(command: 'locks' | 'steal', name: string): string {
  return `npx lockmesh ${command} ${name.startsWith('-') ? '-- ' : ''}${shellWord(name)}`;
}

function shellWord(text: string): string {
  if (/^[\w./:@+-]+$/.test(text)) return text;
  if (printable(text) === text) return `'${text.replaceAll("'", "'\\''")}'`;
  // Bytes mean the same in every locale. Without a quote inside, an old shell runs nothing either.
  const bytes = [...new TextEncoder().encode(text)].map((byte) => {
    const character = String.fromCharCode(byte);
    return /[\w./:@+-]/.test(character) ? character : `\\x${hex(byte, 2)}`;
  });
  return `$'${bytes.join('')}'`;
}

/** `4 ms`, `2.0 s`, `34 s`, `47 min`, `2 h 51 min` or `6 d 4 h`. */
export function formatDuration(ms: number): string {
  const seconds = Math.floor(ms / 1_000);
  const minutes = Math.floor(seconds / 60);
  const hours = Math.floor(minutes / 60);
  if (seconds < 1) return `${Math.max(0, Math.floor(ms))} ms`;
  if (seconds < 10) return `${(Math.floor(ms / 100) / 10).toFixed(1)} s`;
  if (minutes < 1) return `${seconds} s`;
  if (hours < 1) return `${minutes} min`;
  if (hours < 24) return `${hours} h ${minutes % 60} min`;
  return `${Math.floor(hours / 24)} d ${hours % 24} h`;
}

/** `03:12:46`, in the reader's time zone. */
export function formatTime(at: number): string {
  return new Date(at).toTimeString().slice(0, 8);
}

/** `1 lock` or `10,000 locks`. */
export function formatCount(count: number, one: string, many: string = `${one}s`): string {
  return `${count.toLocaleString('en-US')} ${count === 1 ? one : many}`;
}

/** `a`, `a and b`, or `a, b and c`. */
export function formatList(words: readonly string[]): string {
  if (words.length < 2) return words.join('');
  return `${words.slice(0, -1).join(', ')} and ${words.at(-1)}`;
}

function hex(code: number, digits: number): string {
  return code.toString(16).padStart(digits, '0');
}
