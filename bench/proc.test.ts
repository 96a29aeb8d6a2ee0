/** Parses the process and network statistics that Linux reports. */

import { describe, expect, test } from 'vitest';
import { dataSegmentsIn, loopbackBytesIn, pssIn, ticksIn } from './proc.ts';

describe('/proc', () => {
  test('reports the CPU time of a process, whatever its name', () => {
    const stat = '42 (a) b (c) S 1 42 42 0 -1 4194560 0 0 0 0 7 5 3 2 20 0 1 0 100 0 0';
    expect(ticksIn(stat)).toBe(17);
  });

  test('reports the memory use of a process', () => {
    expect(pssIn('Rss:             100 kB\nPss:              12 kB\nPss_Dirty: 1 kB\n')).toBe(
      12_288,
    );
    expect(pssIn('')).toBe(0);
  });

  test('reports the bytes on loopback and the TCP data segments sent', () => {
    const dev = 'Inter-|   Receive\n face |bytes\n    lo: 1234 5 0\n  eth0: 99 1 0\n';
    expect(loopbackBytesIn(dev)).toBe(1_234);
    const netstat = 'TcpExt: A TCPOrigDataSent B\nTcpExt: 1 77 3\nIpExt: C D\nIpExt: 5 6\n';
    expect(dataSegmentsIn(netstat)).toBe(77);
  });
});
