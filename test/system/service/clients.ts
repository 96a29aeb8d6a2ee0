/**
 * Clients that continuously pay invoices through a load balancer. If an instance refuses a request,
 * the load balancer retries it on a different instance, and takes the first one out of rotation
 * until it is ready again.
 */

import { Agent, request } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Instance } from './instance.ts';

/** Delay after each payment, in milliseconds. */
const pauseMs = 40;

/** Every fourth payment is sent twice concurrently, to simulate a double click. */
const doubleClickEvery = 4;

/**
 * Error codes that a client sees if the server closes before reading the request. On a reused
 * connection, they mean that the server closed the connection because it was idle.
 */
const refusalCodes = ['ECONNREFUSED', 'ECONNRESET', 'EPIPE'];

interface Request {
  readonly id: string;
  readonly path: string;
  readonly body: string;
}

interface Outcome {
  readonly state: 'done' | 'failed' | 'refused';
  readonly reason: string;
}

export class Clients {
  /** The payments that the service has confirmed. */
  readonly confirmed: Set<string> = new Set();
  /** The ids of refused requests. */
  readonly refused: Set<string> = new Set();
  /** The number of refused requests, by reason. */
  readonly refusals: Map<string, number> = new Map();
  /** Descriptions of the requests that failed. */
  readonly failures: string[] = [];
  slowestMs = 0;
  readonly #agent = new Agent({ keepAlive: true });
  readonly #instances: readonly Instance[];
  readonly #invoices: readonly string[];
  readonly #running: Promise<unknown>;
  #isStopping = false;
  #payments = 0;
  #requests = 0;

  constructor(count: number, instances: readonly Instance[], invoices: readonly string[]) {
    this.#instances = instances;
    this.#invoices = invoices;
    this.#running = Promise.all(Array.from({ length: count }, () => this.#run()));
  }

  /** Resolves once all requests have been answered. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    await this.#running;
    this.#agent.destroy();
  }

  async #run(): Promise<void> {
    while (!this.#isStopping) {
      this.#payments += 1;
      const payment = this.#payments;
      const clicks = payment % doubleClickEvery === 0 ? 2 : 1;
      await Promise.all(Array.from({ length: clicks }, () => this.#pay(payment)));
      await sleep(pauseMs);
    }
  }

  /** Retries a payment until an instance accepts it. */
  async #pay(payment: number): Promise<void> {
    const id = `payment-${payment}`;
    const path = `/invoices/${this.#invoices[payment % this.#invoices.length]}/pay`;
    const body = JSON.stringify({ id, cents: (payment % 9) + 1 });
    const startedAt = performance.now();
    for (;;) {
      this.#requests += 1;
      const requestId = `request-${this.#requests}`;
      const listed = this.#instances.filter(({ isListed }) => isListed);
      const instance = listed[this.#requests % listed.length];
      if (instance === undefined) {
        this.failures.push(`No instance is available for ${id}`);
        return;
      }
      const { state, reason } = await this.#send(instance.port, { id: requestId, path, body });
      if (state === 'done') {
        this.confirmed.add(id);
        this.slowestMs = Math.max(this.slowestMs, performance.now() - startedAt);
        return;
      }
      if (state === 'failed' || !instance.isRestarting) {
        this.failures.push(`${instance.id} did not accept ${id}: ${reason}`);
        return;
      }
      instance.isListed = false;
      this.refused.add(requestId);
      this.refusals.set(reason, (this.refusals.get(reason) ?? 0) + 1);
    }
  }

  #send(port: number, { id, path, body }: Request): Promise<Outcome> {
    const headers = { 'content-type': 'application/json', 'x-request-id': id };
    const to = { agent: this.#agent, host: '127.0.0.1', method: 'POST', path, port };
    return new Promise((resolve) => {
      const sent = request({ ...to, headers }, (response) => {
        const { statusCode } = response;
        const state = statusCode === 200 ? 'done' : statusCode === 503 ? 'refused' : 'failed';
        let text = '';
        response.setEncoding('utf8');
        response.on('data', (part: string) => {
          text += part;
        });
        response.on('end', () => resolve({ state, reason: `${statusCode} ${text}` }));
        response.on('error', ({ message }) => resolve({ state: 'failed', reason: message }));
      });
      sent.on('error', ({ code = '' }: NodeJS.ErrnoException) => {
        const state = refusalCodes.includes(code) ? 'refused' : 'failed';
        const connection = sent.reusedSocket ? 'a reused connection' : 'a new connection';
        resolve({ state, reason: `${code} on ${connection}` });
      });
      sent.end(body);
    });
  }
}
