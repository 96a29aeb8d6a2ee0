/**
 * Finds the entries of a table of claims by lock name. The first lookup builds the index, which
 * then follows the table's changes, so a peer that never queries by name pays nothing.
 */

import type { Table, TableWatcher } from '../../protocol/collections/table.ts';
import type { ClaimId } from '../../protocol/model/ids.ts';
import type { Resource } from '../../protocol/model/message.ts';

/** Returns an entry's resources. Their names must not change while the entry is in the table. */
type ResourcesOf<Value> = (value: Value, id: ClaimId) => readonly Resource[];

export class NameIndex<Value> implements TableWatcher<ClaimId, Value> {
  readonly #table: Table<ClaimId, Value>;
  readonly #resourcesOf: ResourcesOf<Value>;
  readonly #byName = new Map<string, Map<ClaimId, Value>>();

  constructor(table: Table<ClaimId, Value>, resourcesOf: ResourcesOf<Value>) {
    this.#table = table;
    this.#resourcesOf = resourcesOf;
  }

  /** Returns the entries that include `name`, or all entries for `null`, oldest first. */
  entries(name: string | null): Iterable<[ClaimId, Value]> {
    if (name === null) return this.#table;
    if (this.#table.watcher !== this) {
      this.#table.watcher = this;
      for (const [id, value] of this.#table) this.onAdded(id, value);
    }
    return this.#byName.get(name) ?? [];
  }

  onAdded(id: ClaimId, value: Value): void {
    for (const { name } of this.#resourcesOf(value, id)) {
      const entries = this.#byName.get(name) ?? new Map<ClaimId, Value>();
      this.#byName.set(name, entries.set(id, value));
    }
  }

  onDeleted(id: ClaimId, value: Value): void {
    for (const { name } of this.#resourcesOf(value, id)) {
      const entries = this.#byName.get(name);
      entries?.delete(id);
      if (entries?.size === 0) this.#byName.delete(name);
    }
    // Stop following an empty table, so that one query does not slow down all later locks.
    if (this.#table.size === 0) this.#table.watcher = null;
  }
}
