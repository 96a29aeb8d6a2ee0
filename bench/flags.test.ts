/**
 * The command line of the benchmark, and what is measured for it.
 */

import { describe, expect, test } from 'vitest';
import { parseFlags, type ScaleFlags, type SpeedFlags } from './flags.ts';
import { claimsIn, planOf } from './plan.ts';
import { scaleMeasures } from './scale/names.ts';
import { systemNames } from './system-names.ts';

function speedFlags(args: readonly string[]): SpeedFlags {
  const flags = parseFlags(args);
  if (flags.suite !== 'speed') throw new Error('These are flags of another suite');
  return flags;
}

function scaleFlags(...args: readonly string[]): ScaleFlags {
  const flags = parseFlags(['--suite', 'scale', ...args]);
  if (flags.suite !== 'scale') throw new Error('These are flags of another suite');
  return flags;
}

describe('flags', () => {
  test('are all off by default, for three rounds of everything', () => {
    expect(parseFlags([])).toEqual({
      json: false,
      measures: null,
      quick: false,
      rounds: 3,
      suite: 'speed',
      systems: null,
    });
  });

  test('name systems, which come in their own order', () => {
    expect(speedFlags(['--systems', 'redis, central,lockmesh-3']).systems).toEqual([
      'central',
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
    [['--suite', 'width'], 'Cannot run suite width: --suite takes speed, service, permits,'],
    [['--suite', 'scale', '--quick'], 'with --quick: --quick is of another suite'],
    [['--suite', 'scale', '--systems', 'redis'], 'with --systems redis: --systems is of'],
    [['--suite', 'scale', '--measures', 'in64'], 'Cannot measure in64: --measures takes lingering'],
    [['--suite', 'permits', '--systems', 'redis'], 'Cannot run suite permits with --systems'],
    [['--suite', 'permits', '--measures', 'in64'], 'Cannot measure in64: --measures takes free'],
    [['--suite', 'service', '--pairs', '0'], '--pairs must be 1 or more, received 0'],
    [['--suite', 'service', '--systems', 'lockmesh-7'], 'Cannot measure lockmesh-7'],
    [['--suite', 'discovery', '--systems', 'redis'], 'Cannot run suite discovery with --systems'],
    [['--suite', 'discovery', '--quick', '--measures', 'mesh30'], 'Cannot measure mesh30'],
    [['--pairs', '10'], 'Cannot run suite speed with --pairs 10'],
    [['--measures', 'lingering'], 'Cannot measure lingering'],
  ])('%j is refused', (args, message) => {
    expect(() => parseFlags(args)).toThrow(message);
  });
});

describe('flags of the suite scale', () => {
  test('are for three rounds of everything', () => {
    expect(scaleFlags()).toEqual({
      json: false,
      measures: scaleMeasures,
      rounds: 3,
      suite: 'scale',
    });
  });

  test('name measures, which come in their own order', () => {
    const { measures, json, rounds } = scaleFlags(
      '--measures',
      'many,idle',
      '--json',
      '--rounds',
      '1',
    );
    expect(measures).toEqual(['idle', 'many']);
    expect(json).toBe(true);
    expect(rounds).toBe(1);
  });
});

describe('flags of the suite permits', () => {
  test('are for three rounds of everything', () => {
    expect(parseFlags(['--suite', 'permits'])).toEqual({
      json: false,
      measures: ['free', 'backlog', 'rate'],
      quick: false,
      rounds: 3,
      suite: 'permits',
    });
  });

  test('choose a quick run, and measures', () => {
    const flags = parseFlags(['--suite', 'permits', '--quick', '--measures', 'rate,free']);
    expect(flags).toMatchObject({ quick: true, measures: ['free', 'rate'] });
  });
});

describe('flags of the suite service', () => {
  test('are for three rounds of 300 pairs, in all settings and systems', () => {
    expect(parseFlags(['--suite', 'service'])).toMatchObject({
      measures: ['local', 'delayed', 'busy'],
      pairs: 300,
      rounds: 3,
      systems: ['lockmesh-3', 'redis', 'redlock-3', 'floor-two'],
    });
  });

  test('shorten a quick run, unless they give its length', () => {
    const quick = ['--suite', 'service', '--quick'];
    expect(parseFlags(quick)).toMatchObject({ pairs: 25 });
    expect(parseFlags([...quick, '--pairs', '70'])).toMatchObject({ pairs: 70 });
  });
});

describe('flags of the suite discovery', () => {
  test('leave the large meshes out of a quick run', () => {
    const small = ['member', 'folder', 'takeover', 'scripts', 'mesh3'];
    expect(parseFlags(['--suite', 'discovery']).measures).toEqual([...small, 'mesh30', 'mesh100']);
    expect(parseFlags(['--suite', 'discovery', '--quick']).measures).toEqual(small);
  });
});

describe('a run', () => {
  const names = (...args: readonly string[]): readonly string[] =>
    planOf(speedFlags(args)).systems.map(({ name }) => name);

  test('measures every system', () => {
    expect(names()).toEqual(systemNames);
  });

  test('that is quick leaves out what the first ratios do not need', () => {
    const quick = planOf(speedFlags(['--quick']));
    expect(names('--quick')).not.toContain('lockmesh-7');
    expect(names('--quick')).toContain('redlock-3');
    expect(quick.measures).toEqual(['sequential', 'in64', 'contended']);
    expect(quick.life).toBe(false);
  });

  test('measures the systems in --systems, even with --quick', () => {
    expect(names('--quick', '--systems', 'lockmesh-7')).toEqual(['lockmesh-7']);
  });

  test('takes only the measures in --measures', () => {
    const plan = planOf(speedFlags(['--measures', 'held,in64']));
    expect(plan.measures).toEqual(['in64', 'held']);
    expect(plan.life).toBe(false);
  });

  test('knows how many pairs are in flight by the name of the measure', () => {
    expect(claimsIn('sequential')).toBe(1);
    expect(claimsIn('in64')).toBe(64);
    expect(claimsIn('contended')).toBeNull();
  });
});
