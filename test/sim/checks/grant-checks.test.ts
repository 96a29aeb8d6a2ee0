/** The checks `exclusion` and `tokens`, on scripted steps that no correct core would take. */

import { describe, expect, test } from 'vitest';
import type { WatchedCore, WatchedStep } from '../../../src/peer/runtime/runtime.ts';
import type { Resource } from '../../../src/protocol/model/message.ts';
import type { MayPrecede } from '../../../src/sim/checks/grant.ts';
import { GrantChecks } from '../../../src/sim/checks/grant-checks.ts';
import type { Violation } from '../../../src/sim/checks/violation.ts';
import type { Host } from '../../../src/sim/world/host.ts';
import { latencies } from '../../../src/sim/world/latency.ts';
import { World } from '../../../src/sim/world/world.ts';

/** Parses names such as `x y:shared`. */
function resourcesOf(names: string): Resource[] {
  return names.split(' ').map((each) => {
    const [name = '', mode] = each.split(':');
    return { name, mode: mode === 'shared' ? 'shared' : 'exclusive' };
  });
}

/** A core that holds every claim, even one that has ended, until the test sets `hasExpired`. */
class ScriptedCore {
  hasExpired = false;
  readonly host: Host;
  readonly #world: World;
  readonly #core: WatchedCore;
  #claims = 0;

  constructor(world: World, host: Host) {
    this.host = host;
    this.#world = world;
    this.#core = { peer: host.name, holds: () => !this.hasExpired } as unknown as WatchedCore;
  }

  step(input: object, ...outputs: object[]): void {
    this.#world.onStep(this.host, this.#core, { input, outputs } as unknown as WatchedStep);
  }

  ask(names: string, fields: object = {}): number {
    this.#claims += 1;
    this.step({ type: 'acquire', claim: this.#claims, resources: resourcesOf(names), ...fields });
    return this.#claims;
  }

  grant(claim: number, token: number): void {
    this.step({ type: 'wake' }, { type: 'granted', claim, token });
  }

  hold(names: string, token: number, fields: object = {}): number {
    const claim = this.ask(names, fields);
    this.grant(claim, token);
    return claim;
  }

  holdAndRelease(names: string, token: number): void {
    this.step({ type: 'release', claim: this.hold(names, token) });
  }

  carry(names: string, token: number): void {
    this.#claims += 1;
    const lock = { claim: this.#claims, resources: resourcesOf(names), token };
    this.step({ type: 'carry', locks: [lock] });
  }

  end(): void {
    this.#world.onEnd(this.host, this.#core, undefined as never);
  }
}

function setUp(mayPrecede: MayPrecede = () => false) {
  const world = new World({ seed: 0, latency: latencies.loopback });
  const violations: Violation[] = [];
  world.watch(new GrantChecks({ world, mayPrecede, onViolation: (it) => violations.push(it) }));
  const start = (name: string): ScriptedCore => {
    const clock = { offsetMs: 0, driftPpm: 0 };
    return new ScriptedCore(world, world.add({ name, peer: {}, clock, hasDisk: false }));
  };
  const failed = (): string[] => violations.map(({ check }) => check);
  return { world, violations, failed, a: start('a'), b: start('b') };
}

describe('exclusion', () => {
  test.each([
    ['x', 'x', ['exclusion']],
    ['x', 'x:shared', ['exclusion']],
    ['x:shared', 'x', ['exclusion']],
    ['x y', 'y z', ['exclusion']],
    ['x y', 'x y', ['exclusion']],
    ['x:shared', 'x:shared', []],
    ['x', 'y', []],
  ])('with holders of "%s" and "%s" reports %j', (first, second, wanted) => {
    const { a, b, failed } = setUp();
    a.hold(first, 1);
    b.hold(second, 2);
    expect(failed()).toEqual(wanted);
  });

  test('fails for two holders on one peer', () => {
    const { a, failed } = setUp();
    a.hold('x', 1);
    a.hold('x', 2);
    expect(failed()).toEqual(['exclusion']);
  });

  test('fails for a steal while the holder still has the lock', () => {
    const { a, b, failed } = setUp();
    a.hold('x', 1);
    b.hold('x', 2, { patience: 'steal' });
    expect(failed()).toEqual(['exclusion']);
  });

  test('fails for a paused holder, and describes both grants and its clocks', () => {
    const { a, b, violations, world } = setUp();
    a.hold('x y:shared', 1);
    a.host.machine.pause({});
    world.kernel.nowUs = 5_000;
    b.hold('x', 2);
    expect(violations).toMatchObject([{ check: 'exclusion', atMs: 5 }]);
    expect(violations[0]?.message).toContain(
      "At 5 ms: two holders: peer b's claim 1 on x, granted at 5 ms with token 2, conflicts with " +
        "peer a's claim 1 on x, y (shared), granted at 0 ms with token 1",
    );
    expect(violations[0]?.message).toMatch(/on node a \(monotonic clock .+ ms, paused\)/);
  });

  test.each<[string, (holder: ScriptedCore, claim: number, world: World) => void]>([
    ['was released', (a, claim) => a.step({ type: 'release', claim })],
    ['was lost', (a, claim) => a.step({ type: 'wake' }, { type: 'lost', claim })],
    ['has expired unnoticed', (a) => void Object.assign(a, { hasExpired: true })],
    ['belongs to a dead process', (a) => a.host.process.die()],
    ['belongs to a core that has ended', (a) => a.end()],
    ['belongs to a replaced core', (a, _, world) => new ScriptedCore(world, a.host).ask('y')],
  ])('passes if the earlier lock %s', (_, end) => {
    const { a, b, failed, world } = setUp();
    end(a, a.hold('x', 1), world);
    b.hold('x', 2);
    expect(failed()).toEqual([]);
  });

  test('keeps the locks of a new core when the previous core ends', () => {
    const { a, b, failed, world } = setUp();
    a.ask('y');
    new ScriptedCore(world, a.host).hold('x', 1);
    a.end();
    b.hold('x', 2);
    expect(failed()).toEqual(['exclusion']);
  });

  test('admits readers after a downgrade, but no writer', () => {
    const { a, b, failed } = setUp();
    a.step({ type: 'downgrade', claim: a.hold('x', 1) });
    b.holdAndRelease('x:shared', 2);
    expect(failed()).toEqual([]);
    b.hold('x', 3);
    expect(failed()).toEqual(['exclusion']);
  });

  test('fails if a carried-over lock conflicts with an earlier or a later grant', () => {
    const { a, b, failed } = setUp();
    b.hold('x', 1);
    a.carry('x y', 2);
    b.hold('y', 3);
    expect(failed()).toEqual(['exclusion', 'exclusion']);
  });

  test('checks only the alternative that was granted', () => {
    const { a, b, failed } = setUp();
    const alternatives = [1, 2];
    a.ask('x', { alternatives });
    a.hold('y', 1, { alternatives });
    b.hold('x', 2);
    expect(failed()).toEqual([]);
    b.hold('y', 3);
    expect(failed()).toEqual(['exclusion']);
  });
});

describe('tokens', () => {
  test.each([
    ['x', 'x', 6, []],
    ['x', 'x', 5, ['tokens']],
    ['x', 'x', 4, ['tokens']],
    ['x', 'x:shared', 5, ['tokens']],
    ['x:shared', 'x', 5, ['tokens']],
    ['x y', 'y z', 4, ['tokens']],
    ['x:shared', 'x:shared', 4, []],
    ['x', 'y', 4, []],
  ])('for "%s" with token 5, then "%s" with %i, reports %j', (first, second, token, wanted) => {
    const { a, b, failed } = setUp();
    a.holdAndRelease(first, 5);
    b.hold(second, token);
    expect(failed()).toEqual(wanted);
  });

  test('compares with the greatest earlier token, even after its holder has crashed', () => {
    const { a, b, violations } = setUp();
    a.hold('x:shared', 9);
    a.host.process.die();
    b.holdAndRelease('x:shared', 3);
    b.hold('x', 5);
    expect(violations.map(({ message }) => message)).toEqual([
      "At 0 ms: fencing tokens for x did not increase. Later grant: peer b's claim 2 on x, " +
        "granted at 0 ms with token 5. Earlier grant: peer a's claim 1 on x, granted at 0 ms " +
        'with token 9',
    ]);
  });

  test.each([
    [5, []],
    [4, ['tokens']],
  ])('for token 5, then a carried-over lock with %i, reports %j', (token, wanted) => {
    const { a, failed, world } = setUp();
    a.hold('x', 5);
    new ScriptedCore(world, a.host).carry('x', token);
    expect(failed()).toEqual(wanted);
  });
});

describe('if the order of two grants is unknown', () => {
  test('a smaller token passes, but an equal token fails', () => {
    const { a, b, failed } = setUp(() => true);
    a.holdAndRelease('x', 5);
    b.holdAndRelease('x', 4);
    expect(failed()).toEqual([]);
    b.hold('x', 5);
    expect(failed()).toEqual(['tokens']);
  });

  test.each([
    [true, []],
    [false, ['exclusion']],
  ])('a second hold for which "is short" is %s reports %j', (isShort, wanted) => {
    const { a, b, failed } = setUp(() => true);
    a.hold('x', 1);
    b.hasExpired = isShort;
    b.hold('x', 2);
    expect(failed()).toEqual(wanted);
  });
});
