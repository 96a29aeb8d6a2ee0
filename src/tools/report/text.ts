/**
 * Writes names, numbers and times for people. Like all of src/tools/report, it also runs in a
 * browser.
 */

import { printable } from '../../peer/api/printable.ts';

/** A command that is safe to paste into a shell, whatever the name of the lock is. */
export function commandFor(command: 'locks' | 'steal', name: string): string {
  const isWindows = Reflect.get(globalThis, 'process')?.platform === 'win32';
  if (isWindows) return `npx lockmesh ${command} ${windowsWords(name)}`;
  return `npx lockmesh ${command} ${name.startsWith('-') ? '-- ' : ''}${shellWord(name)}`;
}

/**
 * cmd and PowerShell share only double quotes, and no escape. Both expand variables within quotes,
 * and PowerShell may drop the quotes before npx.cmd reads the line. So some names are left out.
 */
function windowsWords(name: string): string {
  if (/^[a-z][\w./:@+-]*$/i.test(name)) return name;
  if (printable(name) !== name || /["“”„$`%!&|<>^]|\\$/.test(name)) return 'NAME';
  // PowerShell takes a bare -- for itself.
  return `${name.startsWith('-') ? '"--" ' : ''}"${name}"`;
}

function shellWord(text: string): string {
  if (/^[\w./:@+-]+$/.test(text)) return text;
  if (printable(text) === text) return `'${text.replaceAll("'", "'\\''")}'`;
  // Bytes mean the same in every locale. Without a quote inside, an old shell runs nothing either.
  const bytes = utf8Of(text).map((byte) => {
    const character = String.fromCharCode(byte);
    return /[\w./:@+-]/.test(character) ? character : `\\x${byte.toString(16).padStart(2, '0')}`;
  });
  return `$'${bytes.join('')}'`;
}

/** A browser has no `Buffer`, and Jest with jsdom has no `TextEncoder`. */
function utf8Of(text: string): number[] {
  const escaped = encodeURIComponent(text.replace(/\p{Surrogate}/gu, '\ufffd'));
  return [...escaped.matchAll(/%(..)|./g)].map(([character, hex]) => {
    return hex === undefined ? character.charCodeAt(0) : Number.parseInt(hex, 16);
  });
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

/** `03:12:46` on the day of `now`, `Dec 24 03:12:46` in its year, or else with the year too. */
export function formatMoment(at: number, now: number): string {
  const date = new Date(at);
  const today = new Date(now);
  if (date.toDateString() === today.toDateString()) return formatTime(at);
  const day = date.toDateString().slice(4, date.getFullYear() === today.getFullYear() ? 10 : 20);
  return `${day} ${formatTime(at)}`;
}

/** `1 lock` or `10,000 locks`. */
export function formatCount(count: number, one: string, many: string = `${one}s`): string {
  return `${count.toLocaleString('en-US')} ${count === 1 ? one : many}`;
}

const voterLabels: Readonly<Record<string, string>> = {
  votes: 'voting',
  recovers: 'recovering',
  silent: 'unresponsive',
};

/** The label for a voter's state. The state itself is a value in JSON output. */
export function formatVoterState(state: string): string {
  return voterLabels[state] ?? state;
}
