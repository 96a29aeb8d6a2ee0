/**
 * Binds methods to their object, so that code such as `.finally(lock.release)` works.
 */

/** Binds the methods as non-enumerable properties, so that copies and logs do not include them. */
export function bindMethods<T extends object>(target: T, names: readonly (keyof T)[]): void {
  for (const name of names) {
    const value = (target[name] as (...args: unknown[]) => unknown).bind(target);
    Object.defineProperty(target, name, { value, writable: true, configurable: true });
  }
}

/**
 * Binds every method and getter that `prototypes` define, so that they also work through a Proxy.
 * The Proxy would otherwise be their `this`, and it has no private fields.
 */
export function bindMembers<T extends object>(target: T, prototypes: readonly object[]): void {
  for (const prototype of prototypes) {
    for (const key of Reflect.ownKeys(prototype)) {
      if (key === 'constructor') continue;
      const get = Object.getOwnPropertyDescriptor(prototype, key)?.get?.bind(target);
      if (get) Object.defineProperty(target, key, { get, configurable: true });
      else bindMethods(target, [key as keyof T]);
    }
  }
}
