/**
 * The SQLite database that all service instances share. Each write carries the fencing token of the
 * lock that protects it, and the SQL statement rejects a token older than the stored one.
 */

import { DatabaseSync } from 'node:sqlite';

export interface Payment {
  /** Payment ID, which the client chooses and reuses when it retries the payment. */
  readonly id: string;
  readonly cents: number;
}

export interface PaymentDetails {
  readonly invoice: string;
  /** Total amount paid on the invoice, in cents, including this payment. */
  readonly total: number;
  /** The id of the HTTP request. */
  readonly request: string;
  readonly token: number;
}

/** The last three tables have no constraints, so that verdict.ts can find mistakes in them. */
const schema = `
  CREATE TABLE invoices (id TEXT PRIMARY KEY, paid INTEGER NOT NULL, fence INTEGER NOT NULL);
  CREATE TABLE revenue (cents INTEGER NOT NULL, fence INTEGER NOT NULL);
  INSERT INTO revenue VALUES (0, 0);
  CREATE TABLE payments (
    id TEXT, cents INTEGER, invoice TEXT, request TEXT, token INTEGER, instance TEXT
  );
  CREATE INDEX payments_by_id ON payments (id);
  CREATE TABLE reports (name TEXT, instance TEXT);
  CREATE TABLE leaders (event TEXT, token INTEGER, instance TEXT);
`;

/** Creates the database. Call this once, before the first instance starts. */
export function createDatabase(path: string, invoices: readonly string[]): void {
  const database = new DatabaseSync(path);
  database.exec('PRAGMA journal_mode = WAL');
  database.exec(schema);
  const insert = database.prepare('INSERT INTO invoices VALUES (?, 0, 0)');
  for (const invoice of invoices) insert.run(invoice);
  database.close();
}

export class Store {
  readonly #database: DatabaseSync;
  readonly #instance: string;

  constructor(path: string, instance: string) {
    this.#database = new DatabaseSync(path, { timeout: 5_000 });
    this.#database.exec('PRAGMA synchronous = NORMAL');
    this.#instance = instance;
  }

  invoice(id: string): { readonly paid: number } {
    const row = this.#database.prepare('SELECT paid FROM invoices WHERE id = ?').get(id);
    if (row === undefined) throw Object.assign(new Error('No such invoice'), { statusCode: 404 });
    return { paid: (row as { paid: number }).paid };
  }

  hasPayment(id: string): boolean {
    return this.#database.prepare('SELECT 1 FROM payments WHERE id = ?').get(id) !== undefined;
  }

  pay({ id, cents }: Payment, { invoice, total, request, token }: PaymentDetails): void {
    this.#inTransaction(() => {
      this.#writeFenced('UPDATE invoices SET paid = ?, fence = ? WHERE id = ? AND fence <= ?', [
        total,
        token,
        invoice,
        token,
      ]);
      this.#database
        .prepare(
          `INSERT INTO payments (id, cents, invoice, request, token, instance)
           VALUES (?, ?, ?, ?, ?, ?)`,
        )
        .run(id, cents, invoice, request, token, this.#instance);
    });
  }

  revenue(): number {
    const row = this.#database.prepare('SELECT cents FROM revenue').get();
    return (row as { cents: number }).cents;
  }

  updateRevenue(token: number): void {
    this.#writeFenced(
      'UPDATE revenue SET cents = (SELECT SUM(paid) FROM invoices), fence = ? WHERE fence <= ?',
      [token, token],
    );
  }

  report(name: string): void {
    const sql = 'INSERT INTO reports (name, instance) VALUES (?, ?)';
    this.#database.prepare(sql).run(name, this.#instance);
  }

  noteLeader(event: 'leads' | 'stops', token: number): void {
    const sql = 'INSERT INTO leaders (event, token, instance) VALUES (?, ?, ?)';
    this.#database.prepare(sql).run(event, token, this.#instance);
  }

  close(): void {
    this.#database.close();
  }

  /** Takes the write lock first, because a transaction that has read cannot wait for it. */
  #inTransaction(write: () => void): void {
    this.#database.exec('BEGIN IMMEDIATE');
    try {
      write();
      this.#database.exec('COMMIT');
    } finally {
      if (this.#database.isTransaction) this.#database.exec('ROLLBACK');
    }
  }

  #writeFenced(sql: string, values: readonly (number | string)[]): void {
    const { changes } = this.#database.prepare(sql).run(...values);
    if (changes === 0) throw new Error('Write rejected: a later lock holder has already written');
  }
}
