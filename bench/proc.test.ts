/** Parses the process and network statistics that Linux reports. */

import { describe, expect, test } from 'vitest';
import { dataSegmentsIn, ticksIn } from './proc.ts';

describe('/proc', () => {
  test('reports the CPU time of a process, whatever its name', () => {
    const stat = '42 (a) b (c) S 1 42 42 0 -1 4194560 0 0 0 0 7 5 3 2 20 0 1 0 100 0 0';
    expect(ticksIn(stat)).toBe(17);
  });

  test('reports the TCP data segments sent', () => {
    const netstat = 'TcpExt: A TCPOrigDataSent B\nTcpExt: 1 77 3\nIpExt: C D\nIpExt: 5 6\n';
    expect(dataSegmentsIn(netstat)).toBe(77);
  });
});
