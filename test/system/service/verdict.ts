/** Checks the database for inconsistencies after a run. */

import { DatabaseSync } from 'node:sqlite';

/** What the clients and main.ts observed during a run. */
export interface Run {
  /** The payments that the service has confirmed. */
  readonly confirmed: ReadonlySet<string>;
  /** The ids of the requests that the service has refused. */
  readonly refused: ReadonlySet<string>;
  /** First and last second that must have a report, in Unix time. */
  readonly seconds: readonly [first: number, last: number];
}

/** The rows of the database, in the order in which they were written. */
export interface Book {
  readonly invoices: readonly { readonly id: string; readonly paid: number }[];
  readonly leaders: readonly LeaderRow[];
  readonly payments: readonly PaymentRow[];
  readonly reports: readonly { readonly name: string }[];
}

export interface PaymentRow {
  readonly id: string;
  readonly cents: number;
  readonly invoice: string;
  readonly request: string;
  readonly token: number;
}

export interface LeaderRow {
  readonly event: 'leads' | 'stops';
  readonly instance: string;
  readonly token: number;
}

export function readBook(path: string): Book {
  const database = new DatabaseSync(path);
  const rowsOf = <Row>(table: string): Row[] =>
    database.prepare(`SELECT * FROM ${table} ORDER BY rowid`).all() as Row[];
  const book: Book = {
    invoices: rowsOf('invoices'),
    leaders: rowsOf('leaders'),
    payments: rowsOf('payments'),
    reports: rowsOf('reports'),
  };
  database.close();
  return book;
}

export function findTroubles(book: Book, run: Run): readonly string[] {
  return [
    ...wrongPayments(book, run),
    ...wrongTokens(book),
    ...wrongSums(book),
    ...wrongReports(book, run),
    ...wrongLeaders(book),
  ];
}

function wrongPayments({ payments }: Book, { confirmed, refused }: Run): string[] {
  const ids = payments.map(({ id }) => id);
  const missing = [...confirmed].filter((id) => !ids.includes(id));
  const unwanted = payments.filter(({ request }) => refused.has(request));
  return [
    ...repeated(ids).map((id) => `${id} was done more than once`),
    ...missing.map((id) => `${id} was confirmed, but not done`),
    ...unwanted.map(({ id, request }) => `${id} was done by the refused ${request}`),
  ];
}

/**
 * Each payment acquires the lock separately, so its token must be greater than the previous one.
 */
function wrongTokens({ payments }: Book): string[] {
  const lastTokens = new Map<string, number>();
  return payments.flatMap(({ id, invoice, token }) => {
    const last = lastTokens.get(invoice) ?? 0;
    lastTokens.set(invoice, token);
    return token > last ? [] : [`${id} wrote to ${invoice} with token ${token} after ${last}`];
  });
}

/** Two concurrent payments would both add to the same stale amount. */
function wrongSums({ invoices, payments }: Book): string[] {
  return invoices.flatMap(({ id, paid }) => {
    const own = payments.filter(({ invoice }) => invoice === id);
    const sum = own.reduce((total, { cents }) => total + cents, 0);
    return sum === paid ? [] : [`${id} shows ${paid} cents, but its payments are ${sum} cents`];
  });
}

/** A report's name is `report@` followed by its due time in milliseconds. */
function wrongReports({ reports }: Book, { seconds: [first, last] }: Run): string[] {
  const names = reports.map(({ name }) => name);
  const due = Array.from({ length: last - first + 1 }, (_, at) => `report@${first + at}000`);
  return [
    ...repeated(names).map((name) => `${name} was written more than once`),
    ...due.filter((name) => !names.includes(name)).map((name) => `${name} was not written`),
  ];
}

function wrongLeaders({ leaders }: Book): string[] {
  const troubles: string[] = [];
  let leader: LeaderRow | null = null;
  let lastToken = 0;
  for (const row of leaders) {
    const { event, instance, token } = row;
    if (event === 'stops') {
      if (leader?.token === token) leader = null;
      continue;
    }
    if (leader !== null) troubles.push(`${instance} led while ${leader.instance} led`);
    if (token <= lastToken) troubles.push(`${instance} led with token ${token} after ${lastToken}`);
    leader = row;
    lastToken = token;
  }
  return troubles;
}

function repeated(names: readonly string[]): string[] {
  const seen = new Set<string>();
  const again = new Set<string>();
  for (const name of names) (seen.has(name) ? again : seen).add(name);
  return [...again];
}
