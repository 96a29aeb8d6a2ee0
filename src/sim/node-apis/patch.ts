/** Replaces a global function with a guard, in a way that can be undone. */

export type Callable = (...args: never[]) => unknown;

/** A property that has been replaced with a guard. */
export interface Patch {
  readonly owner: object;
  readonly property: string;
  readonly before: PropertyDescriptor;
  readonly guard: Callable;
  /** The property's new descriptor, if the guard is a getter. */
  readonly accessor?: PropertyDescriptor;
  /** Whether the guard hides an inherited property, so that undoing the patch deletes it. */
  readonly isAdded?: boolean;
}

/** The guard for each function. A function with two names has only one guard. */
const guards = new WeakMap<Callable, Callable>();

/** The original function behind each guard. */
export const originals: WeakMap<Callable, Callable> = new WeakMap();

/** Replaces an own or inherited property of `object` with a guard. */
export function patch(object: object, property: string, guard: Callable): Patch {
  const [owner, descriptor] = ownPropertyOf(object, property);
  const original = originals.get(descriptor.value);
  const before = original === undefined ? descriptor : { ...descriptor, value: original };
  const { enumerable = false } = descriptor;
  const writable = true;
  Object.defineProperty(owner, property, {
    value: guard,
    writable,
    enumerable,
    configurable: true,
  });
  return { owner, property, before, guard };
}

/** Works like `patch`, but never changes a prototype, which other objects share. */
export function patchOwn(object: object, property: string, guard: Callable): Patch {
  const isAdded = !Object.hasOwn(object, property);
  if (isAdded) Object.defineProperty(object, property, { value: guard, configurable: true });
  return { ...patch(object, property, guard), isAdded };
}

/** Undoes patches. If something else has replaced a guard, such as a test's fake, that stays. */
export function unpatch(patches: readonly Patch[]): void {
  for (const made of patches.toReversed()) {
    if (!isInPlace(made)) continue;
    if (made.isAdded) Reflect.deleteProperty(made.owner, made.property);
    else Reflect.defineProperty(made.owner, made.property, made.before);
  }
}

export function isInPlace({ owner, property, guard }: Patch): boolean {
  const descriptor = Object.getOwnPropertyDescriptor(owner, property);
  return (descriptor?.get ?? descriptor?.value) === guard;
}

export function ownPropertyOf(
  object: object,
  property: string,
): readonly [object, PropertyDescriptor] {
  let owner: object | null = object;
  while (owner !== null) {
    const descriptor = Object.getOwnPropertyDescriptor(owner, property);
    if (descriptor !== undefined) return [owner, descriptor];
    owner = Object.getPrototypeOf(owner);
  }
  throw new Error(
    `Cannot intercept ${property} for the simulation: this runtime does not provide it`,
  );
}

export function guardWith(original: Callable, handler: ProxyHandler<Callable>): Callable {
  const known = guards.get(original);
  if (known !== undefined) return known;
  const guard = new Proxy(original, handler);
  guards.set(original, guard);
  originals.set(guard, original);
  // A test's fake can put a guard back after the guards were removed. Map each guard to itself, so
  // that the next installation does not wrap it again.
  guards.set(guard, guard);
  return guard;
}

/** Returns the `new.target` to use: the original class for a guard, or a subclass unchanged. */
export function unguarded<T>(newTarget: T, target: Callable): T | Callable {
  return newTarget === guards.get(target) ? target : newTarget;
}

export function isCallable(value: unknown): value is Callable {
  return typeof value === 'function';
}
