/** The discovery source that calls the application's `discover` function and checks its result. */

import type { ListAddresses } from '../api/options.ts';
import { printable } from '../api/printable.ts';
import { messageOf } from '../api/thrown-values.ts';
import { parseAddress } from '../options/ip-addresses.ts';
import { describeAddress } from '../options/resolve-discovery.ts';
import type { SourceAnswer } from '../runtime/discovery-source.ts';
import { lookupTimeoutMs, nextTurn, withTimeout } from './lookup-timing.ts';

const addressesMax = 10_000;

const fix = "Return an array with one 'ip:port' string per instance, such as ['10.0.0.1:7400'].";

export async function callList(list: ListAddresses): Promise<SourceAnswer> {
  await nextTurn();
  const answer = await withTimeout(call(list).then(answerOf));
  if (answer !== undefined) return answer;
  const what = `did not return a result within ${lookupTimeoutMs / 1_000} s`;
  throw fault(what, 'Check the service that the function queries, and add a timeout to the query.');
}

/** Rejects the whole result for one invalid entry, because a bootstrap needs the complete list. */
function answerOf(answer: unknown): SourceAnswer {
  if (!Array.isArray(answer)) throw fault(`returned ${describeAddress(answer)}`, fix);
  if (answer.length > addressesMax) {
    const what = `returned ${answer.length} addresses, but the limit is ${addressesMax}`;
    throw fault(what, "Return only the addresses of this service's instances.");
  }
  return { list: Array.from(answer, addressIn) };
}

async function call(list: ListAddresses): Promise<unknown> {
  try {
    return await list();
  } catch (error) {
    const why = printable(messageOf(error).slice(0, 300));
    throw fault(`failed (${why})`, 'Check the function and the service that it queries.');
  }
}

function addressIn(entry: unknown, index: number): string {
  const address = typeof entry === 'string' ? parseAddress(entry) : null;
  if (address !== null) return address;
  const what = `returned ${describeAddress(entry)} at index ${index}`;
  throw fault(
    what,
    `${fix} Resolve any host names to IP addresses, and put IPv6 addresses in brackets, ` +
      "as in '[fd00::1]:7400'.",
  );
}

function fault(what: string, fix: string): Error {
  return new Error(`the discover function ${what}. ${fix}`);
}
