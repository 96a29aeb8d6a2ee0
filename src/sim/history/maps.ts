/** Map helpers that are not built into Node 20. */

/** Returns the value of `key`. Creates the value first if it is missing. */
export function getOrCreate<Key, Value>(
  map: Map<Key, Value>,
  key: Key,
  create: () => NoInfer<Value>,
): Value {
  let value = map.get(key);
  if (value === undefined) {
    value = create();
    map.set(key, value);
  }
  return value;
}

/** Returns the number of `key`. Keys are numbered from 0, in order of first use. */
export function numberOf(numbers: Map<string, number>, key: string): number {
  return numbers.get(key) ?? numbers.set(key, numbers.size).size - 1;
}
