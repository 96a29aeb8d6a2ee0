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
