import { LRUCache } from 'lru-cache';
import pRetry from 'p-retry';

const origin = process.env.GATEWAY_URL ?? 'https://gateway.invalid';

const fees = new LRUCache({ max: 100, ttl: 60_000, fetchMethod: (id) => call(`/fees/${id}`) });

export async function feeOf(account) {
  return (await fees.fetch(account)).amount;
}

export function charge(invoice, signal) {
  const headers = { 'Idempotency-Key': invoice.id };
  return call('/charges', { method: 'POST', headers, body: JSON.stringify(invoice), signal });
}

function call(path, init = {}) {
  async function attempt() {
    const response = await fetch(origin + path, init);
    if (!response.ok) throw new Error(`The gateway responded with status ${response.status}`);
    return response.json();
  }
  return pRetry(attempt, { retries: 5, minTimeout: 100, randomize: true, signal: init.signal });
}
