/**
 * What Linux knows of processes and of its network, from /proc.
 */

import { readFileSync } from 'node:fs';
import { sum } from './statistics.ts';

/** Linux counts the time of processes for us in hundredths of a second, whatever its own tick. */
const ticksPerSecond = 100;

/** Seconds of processor time that these processes have used so far. */
export function cpuSeconds(pids: readonly number[]): number {
  const ticks = sum(pids.map((pid) => ticksIn(read(`/proc/${pid}/stat`))));
  return ticks / ticksPerSecond;
}

/** Seconds of processor time that the ended children of this process have used. */
export function endedChildrenSeconds(): number {
  return sum(timesIn(read('/proc/self/stat')).slice(2)) / ticksPerSecond;
}

/** Of the text of /proc/PID/stat: its own time, user and system, and that of ended children. */
export function ticksIn(stat: string): number {
  return sum(timesIn(stat));
}

function timesIn(stat: string): readonly number[] {
  // The name of the program is in brackets, and may contain anything.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return fields.slice(11, 15).map(Number);
}

/** The TCP data segments that all processes have sent so far: about one for each write. */
export function dataSegments(): number {
  return dataSegmentsIn(read('/proc/net/netstat'));
}

/** Of the text of /proc/net/netstat, which has a line of names and one of values. */
export function dataSegmentsIn(netstat: string): number {
  const [names = [], values = []] = netstat
    .split('\n')
    .filter((line) => line.startsWith('TcpExt:'))
    .map((line) => line.split(' '));
  return Number(values[names.indexOf('TCPOrigDataSent')] ?? Number.NaN);
}

/** Empty where there is no such process any more. */
function read(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}
