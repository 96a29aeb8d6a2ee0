/** Assigns each distinct value a small number, so that a mesh state is a row of integers. */

export class Numbering<Value> {
  readonly #values: Value[] = [];
  readonly #numbers = new Map<string | number, number>();

  /** The number of the value with this key. Calls `create` only if the key is new. */
  numberOf(key: string | number, create: () => Value): number {
    let number = this.#numbers.get(key);
    if (number === undefined) {
      number = this.#values.push(create()) - 1;
      this.#numbers.set(key, number);
    }
    return number;
  }

  at(number: number | undefined): Value {
    const value = this.#values[number ?? -1];
    if (value === undefined) throw new RangeError(`No value has the number ${number}`);
    return value;
  }
}
