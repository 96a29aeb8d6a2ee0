/** Splits what a PostgreSQL client sends into batches, and describes their statements. */

import { truncate } from '../../peer/api/words.ts';

/** Client messages, up to one that makes the server respond or close the connection. */
export interface Batch {
  /** One letter per message. The startup message has no letter, and counts as a password, `p`. */
  readonly types: string;
  readonly bytes: Buffer;
  readonly statements: readonly Statement[];
}

interface Statement {
  /** The full text, with placeholders for its parameters. */
  readonly sql: string;
  /** Returns one line for a report, with the parameters. */
  describe(): string;
}

/** Password, Query, Sync, Flush and Terminate. */
const lastTypes = 'pQSHX';

const sslRequestCode = 80_877_103;
const tlsHandshakeByte = 22;

/** A long statement loses its middle, because an ORM lists its columns there. */
const shown = { start: 45, end: 110, value: 40 };

export class ClientStream {
  wantsTls = false;
  /** The database that the startup message names. A cancel request has none. */
  database: string | undefined;
  readonly #prepared = new Map<string, string>();
  #unparsed: Buffer = Buffer.alloc(0);
  #messages: { readonly type: string; readonly bytes: Buffer }[] = [];
  #hasStarted = false;

  /** @returns the batches that these bytes complete */
  push(bytes: Buffer): Batch[] {
    this.#unparsed = Buffer.concat([this.#unparsed, bytes]);
    const batches: Batch[] = [];
    while (this.#unparsed.length >= (this.#hasStarted ? 5 : 8)) {
      const rest = this.#unparsed;
      if (!this.#hasStarted)
        this.wantsTls = rest[0] === tlsHandshakeByte || rest.readInt32BE(4) === sslRequestCode;
      const length = this.#hasStarted ? 1 + rest.readUInt32BE(1) : rest.readUInt32BE(0);
      if (this.wantsTls || rest.length < length) break;
      const type = this.#hasStarted ? rest.toString('latin1', 0, 1) : 'p';
      if (!this.#hasStarted) this.database = databaseOf(rest.toString('utf8', 8, length));
      this.#hasStarted = true;
      this.#messages.push({ type, bytes: rest.subarray(0, length) });
      this.#unparsed = rest.subarray(length);
      if (lastTypes.includes(type)) batches.push(this.#takeBatch());
    }
    return batches;
  }

  #takeBatch(): Batch {
    const messages = this.#messages.splice(0);
    return {
      types: messages.map(({ type }) => type).join(''),
      bytes: Buffer.concat(messages.map(({ bytes }) => bytes)),
      statements: messages.flatMap(({ bytes, type }) => this.#sqlOf(type, bytes.subarray(5)) ?? []),
    };
  }

  /** Returns the statement of a Query or a Bind, and remembers that of a Parse. */
  #sqlOf(type: string, body: Buffer): Statement | undefined {
    const [first = '', second = ''] = body.toString('utf8').split('\0', 2);
    if (type === 'P') this.#prepared.set(first, second);
    if (type === 'Q') return { sql: first, describe: () => shorten(first) };
    if (type !== 'B') return undefined;
    const sql = this.#prepared.get(second) ?? second;
    const describe = (): string => {
      const values = parametersOf(body.subarray(Buffer.byteLength(first + second) + 2));
      return shorten(sql.replace(/\$(\d+)/g, (mark, number) => values[number - 1] ?? mark));
    };
    return { sql, describe };
  }
}

function databaseOf(startup: string): string | undefined {
  const pairs = [...startup.matchAll(/([^\0]+)\0([^\0]*)\0/g)];
  const fields = new Map(pairs.map(([, name, value]) => [name, value]));
  return fields.get('database') || fields.get('user');
}

/** Formats the parameters of a Bind message, given the part after its two names. */
function parametersOf(bytes: Buffer): string[] {
  const formats = Array.from({ length: bytes.readUInt16BE(0) }, (_, index) => {
    return bytes.readUInt16BE(2 + 2 * index);
  });
  let offset = 4 + 2 * formats.length;
  return Array.from({ length: bytes.readUInt16BE(offset - 2) }, (_, index) => {
    const length = bytes.readInt32BE(offset);
    offset += 4 + Math.max(0, length);
    if (length < 0) return 'NULL';
    const value = bytes.subarray(offset - length, offset);
    const isBinary = (formats[index] ?? formats[0]) === 1;
    return `'${truncate(isBinary ? `\\x${value.toString('hex')}` : String(value), shown.value)}'`;
  });
}

function shorten(sql: string): string {
  const line = sql.trim().replace(/\s+/g, ' ');
  if (line.length <= shown.start + shown.end) return line;
  return `${line.slice(0, shown.start)} … ${line.slice(-shown.end)}`;
}
