/**
 * Makes methods work without their object, as in `.finally(lock.release)`.
 */

/** The bound methods are not enumerable, so a copy or a log line of the object stays the same. */
export function bindMethods<T extends object>(target: T, names: readonly (keyof T)[]): void {
  for (const name of names) {
    const value = (target[name] as (...args: unknown[]) => unknown).bind(target);
    Object.defineProperty(target, name, { value, writable: true, configurable: true });
  }
}
