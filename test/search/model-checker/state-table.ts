/**
 * The states that a search has visited, in order. Each is stored in full, so a hash collision
 * cannot hide a state. A `Set` would be limited to 16 million entries.
 */

export class StateTable {
  size = 0;
  readonly #width: number;
  /** The words of all states, one state after another. */
  #words: Int32Array;
  /** Two words for each state: the index of the state before it, and the action taken there. */
  #origins: Int32Array = new Int32Array(2);
  /** Open addressing, two words a slot: the index of a state plus one (0 if free), and its hash. */
  #slots = new Int32Array(4);

  constructor(width: number) {
    this.#width = width;
    this.#words = new Int32Array(width);
  }

  /** Adds a copy of the state, unless it is known. */
  add(state: Int32Array, parent: number, action: number): void {
    if (2 * this.size === this.#origins.length) this.#grow();
    const slots = this.#slots;
    const mask = slots.length - 2;
    const hash = hashOf(state);
    let slot = hash & mask;
    for (; slots[slot] !== 0; slot = (slot + 2) & mask) {
      if (slots[slot + 1] === hash && this.#isAt((slots[slot] ?? 0) - 1, state)) return;
    }
    this.#words.set(state, this.size * this.#width);
    this.#origins[2 * this.size] = parent;
    this.#origins[2 * this.size + 1] = action;
    this.size += 1;
    slots[slot] = this.size;
    slots[slot + 1] = hash;
  }

  read(index: number, into: Int32Array): void {
    const start = index * this.#width;
    for (let word = 0; word < this.#width; word += 1) into[word] = this.#words[start + word] ?? 0;
  }

  /** The actions that lead from the first state to this one. */
  actionsTo(index: number): number[] {
    const actions: number[] = [];
    for (let at = index; at > 0; at = this.#origins[2 * at] ?? 0) {
      actions.unshift(this.#origins[2 * at + 1] ?? 0);
    }
    return actions;
  }

  #isAt(index: number, state: Int32Array): boolean {
    const start = index * this.#width;
    for (let word = 0; word < this.#width; word += 1) {
      if (this.#words[start + word] !== state[word]) return false;
    }
    return true;
  }

  #grow(): void {
    this.#words = doubled(this.#words);
    this.#origins = doubled(this.#origins);
    const old = this.#slots;
    this.#slots = new Int32Array(2 * old.length);
    const mask = this.#slots.length - 2;
    for (let from = 0; from < old.length; from += 2) {
      if (old[from] === 0) continue;
      const hash = old[from + 1] ?? 0;
      let slot = hash & mask;
      while (this.#slots[slot] !== 0) slot = (slot + 2) & mask;
      this.#slots[slot] = old[from] ?? 0;
      this.#slots[slot + 1] = hash;
    }
  }
}

function doubled(array: Int32Array): Int32Array {
  const larger = new Int32Array(2 * array.length);
  larger.set(array);
  return larger;
}

function hashOf(state: Int32Array): number {
  let hash = 1;
  for (let word = 0; word < state.length; word += 1) {
    hash = Math.imul(hash ^ (state[word] ?? 0), 0x9e3779b1);
    hash ^= hash >>> 15;
  }
  return hash;
}
