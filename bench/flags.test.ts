/** The benchmark's command-line flags, and the measurements that they select. */

import { describe, expect, test } from 'vitest';
import { parseFlags, type SpeedFlags } from './flags.ts';
import { claimsIn, planOf } from './plan.ts';
import { systemNames } from './system-names.ts';

function speedFlags(args: readonly string[]): SpeedFlags {
  const flags = parseFlags(args);
  if (flags.suite !== 'speed') throw new Error('These are flags of another suite');
  return flags;
}

describe('flags', () => {
  test('are all off by default, which runs three rounds of everything', () => {
    expect(parseFlags([])).toEqual({
      json: false,
      measures: null,
      quick: false,
      rounds: 3,
      suite: 'speed',
      systems: null,
    });
  });

  test('select systems, which keep their predefined order', () => {
    expect(speedFlags(['--systems', 'redis, floor-two,lockmesh-3']).systems).toEqual([
      'floor-two',
      'lockmesh-3',
      'redis',
    ]);
  });

  test.each([
    [['--systems', 'zookeeper'], 'Cannot measure zookeeper'],
    [['--measures', 'joy'], 'Cannot measure joy'],
    [['--rounds', '0'], 'received 0'],
    [['--rounds', 'some'], 'received some'],
    [['--fast'], "Unknown option '--fast'"],
    [['--suite', 'width'], 'Cannot run suite width: --suite takes speed, service,'],
    [['--suite', 'batches', '--systems', 'redis'], 'with --systems redis: --systems belongs to'],
    [['--suite', 'batches', '--measures', 'in64'], 'Cannot measure in64: --measures takes idle'],
    [['--suite', 'service', '--pairs', '0'], '--pairs must be 1 or more, received 0'],
    [['--suite', 'service', '--systems', 'lockmesh-5'], 'Cannot measure lockmesh-5'],
    [['--suite', 'single-host', '--measures', 'hot'], 'suite single-host with --measures hot'],
    [['--pairs', '10'], 'Cannot run suite speed with --pairs 10'],
    [['--measures', 'idle'], 'Cannot measure idle'],
  ])('%j is rejected', (args, message) => {
    expect(() => parseFlags(args)).toThrow(message);
  });
});

describe('flags of the growth suite', () => {
  test('select rows by name', () => {
    const flags = parseFlags(['--suite', 'growth', '--measures', 'cli-status,acquire']);
    expect(flags).toMatchObject({ measures: ['acquire', 'cli-status'], rounds: 3 });
  });

  test('make a quick run one round, unless --rounds asks for more', () => {
    const quick = ['--suite', 'growth', '--quick'];
    expect(parseFlags(quick)).toMatchObject({ rounds: 1 });
    expect(parseFlags([...quick, '--rounds', '2'])).toMatchObject({ rounds: 2 });
  });
});

describe('flags of the batches suite', () => {
  test('default to one round of everything, unless --rounds asks for more', () => {
    const measures = ['idle', 'busy', 'link25', 'link120'];
    expect(parseFlags(['--suite', 'batches'])).toMatchObject({ measures, rounds: 1 });
    expect(parseFlags(['--suite', 'batches', '--rounds', '3'])).toMatchObject({ rounds: 3 });
  });
});

describe('flags of the service suite', () => {
  test('default to three rounds of 300 pairs, in all settings and systems', () => {
    expect(parseFlags(['--suite', 'service'])).toMatchObject({
      measures: ['local', 'delayed', 'busy'],
      pairs: 300,
      rounds: 3,
      systems: ['lockmesh-3', 'redis', 'redlock-3', 'floor-two'],
    });
  });

  test('shorten a quick run, unless --pairs sets its length', () => {
    const quick = ['--suite', 'service', '--quick'];
    expect(parseFlags(quick)).toMatchObject({ pairs: 25 });
    expect(parseFlags([...quick, '--pairs', '70'])).toMatchObject({ pairs: 70 });
  });
});

describe('a run', () => {
  const names = (...args: readonly string[]): readonly string[] =>
    planOf(speedFlags(args)).systems.map(({ name }) => name);

  test('measures every system', () => {
    expect(names()).toEqual(systemNames);
  });

  test('with --quick omits the systems that the first ratios do not need', () => {
    const quick = planOf(speedFlags(['--quick']));
    expect(names('--quick')).not.toContain('lockmesh-sealed');
    expect(names('--quick')).toContain('redlock-3');
    expect(quick.measures).toEqual(['sequential', 'in64', 'contended']);
    expect(quick.life).toBe(false);
  });

  test('measures the systems in --systems, even with --quick', () => {
    expect(names('--quick', '--systems', 'lockmesh-sealed')).toEqual(['lockmesh-sealed']);
  });

  test('takes only the measurements in --measures', () => {
    const plan = planOf(speedFlags(['--measures', 'contended,in64']));
    expect(plan.measures).toEqual(['in64', 'contended']);
    expect(plan.life).toBe(false);
  });

  test('derives the number of concurrent pairs from the name of the measurement', () => {
    expect(claimsIn('sequential')).toBe(1);
    expect(claimsIn('in64')).toBe(64);
    expect(claimsIn('contended')).toBeNull();
  });
});
