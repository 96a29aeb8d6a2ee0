/** Fetches pods from the Kubernetes API server, and accepts only a complete list (rule 13.18). */

import { X509Certificate } from 'node:crypto';
import { ClientRequest, type IncomingMessage } from 'node:http';
import { Agent } from 'node:https';
import { isIPv6 } from 'node:net';
import { checkServerIdentity, type PeerCertificate, TLSSocket } from 'node:tls';
import { gunzipSync } from 'node:zlib';
import type { HostedPod } from '../../protocol/discovery/own-pod.ts';
import { printable } from '../api/printable.ts';
import { messageOf } from '../api/thrown-values.ts';
import { isRecord } from '../codec/shapes.ts';
import { addressOf } from '../options/ip-addresses.ts';
import type { KubernetesSource } from '../options/resolve-discovery.ts';
import { unmocked } from '../sockets/unmocked.ts';
import { withTimeout } from './lookup-timing.ts';
import { readPods } from './pod-objects.ts';
import {
  KubernetesError,
  readAccountFile,
  type ServiceAccount,
  unreachableFix,
} from './service-account.ts';

export interface PodQuery extends KubernetesSource {
  readonly account: ServiceAccount;
  readonly signal: AbortSignal | undefined;
}

/** Enough for 2,000 pods of 16 kB each. It applies both before and after decompression. */
const responseBytesMax = 32_000_000;

/** A busy API server queues a request for up to 15 s, and a retry would be queued again. */
const responseTimeoutMs = 20_000;

/** @throws {KubernetesError} */
export async function fetchPods(query: PodQuery): Promise<readonly HostedPod[]> {
  // Kubernetes replaces these files while the pod runs.
  const token = readAccountFile('token');
  const ca = readAccountFile('ca.crt');
  // Use a separate agent, because the application may have a proxy in its global agent, or set
  // NODE_TLS_REJECT_UNAUTHORIZED=0.
  const agent = new Agent({
    ca,
    rejectUnauthorized: true,
    // The cluster's CA may be an intermediate one. Go clients do not require the root either.
    allowPartialTrustChain: true,
    checkServerIdentity: checkApiIdentity,
  });
  const reading = send(query, agent, token).then((response) => read(query, response));
  const answer = await withTimeout(reading, responseTimeoutMs).finally(() => agent.destroy());
  if (answer === undefined)
    throw fault(query, `did not respond within ${responseTimeoutMs / 1_000} s`);
  const { status, body } = answer;
  if (status !== 200) {
    const words = isRecord(body) && typeof body.message === 'string' ? ` (${body.message})` : '';
    const shown = printable(words.replaceAll(token, '…').slice(0, 400));
    throw fault(query, `responded with HTTP ${status}${shown}`, fixFor(status, query));
  }
  const pods = readPods(body, query.port);
  if (pods !== null) return pods;
  throw fault(query, 'did not return a complete list of pods', proxyFix);
}

/** Uses OpenSSL to match an IPv6 address in the certificate, which some Node releases cannot. */
function checkApiIdentity(host: string, certificate: PeerCertificate): Error | undefined {
  if (isIPv6(host) && new X509Certificate(certificate.raw).checkIP(host)) return undefined;
  return checkServerIdentity(host, certificate);
}

function send(query: PodQuery, agent: Agent, token: string): Promise<IncomingMessage> {
  const { account, selector, signal } = query;
  const { host, namespace, port } = account;
  // Omit `resourceVersion` and `limit`, which would allow a stale or partial list.
  const search = new URLSearchParams({
    labelSelector: selector,
    // Finished jobs can leave thousands of pods behind.
    fieldSelector: 'status.phase!=Succeeded,status.phase!=Failed',
  });
  const path = `/api/v1/namespaces/${encodeURIComponent(namespace)}/pods?${search}`;
  const authorization = `Bearer ${token}`;
  const headers = {
    accept: 'application/json',
    'accept-encoding': 'gzip',
    authorization,
    'user-agent': 'lockmesh',
  };
  return new Promise((resolve, reject) => {
    // Avoid `https.get`, which global-agent patches to substitute its own proxy agent.
    const options = { agent, headers, host, path, port, protocol: 'https:', signal };
    const request = unmocked(() => new ClientRequest(options, resolve).end());
    request.on('error', (error: NodeJS.ErrnoException) => {
      const why = error.code ?? messageOf(error);
      if (request.socket instanceof TLSSocket && request.socket.authorizationError) {
        reject(fault(query, `has an untrusted certificate (${why})`, certificateFix));
      } else reject(fault(query, `is unreachable (${why})`));
    });
  });
}

async function read(query: PodQuery, response: IncomingMessage) {
  const status = response.statusCode;
  try {
    const bytes = await readBody(response);
    if (bytes !== null) return { status, body: JSON.parse(bytes.toString()) as unknown };
  } catch {
    // The body is truncated or is not JSON. Discard the error, because it would quote the body, and
    // pod specs may contain secrets.
    return { status, body: undefined };
  }
  const what = `sent more than ${responseBytesMax / 1e6} MB`;
  throw fault(query, what, "Narrow the selector to this service's pods");
}

/** Returns the decompressed body, or `null` if it is too large. */
async function readBody(response: IncomingMessage): Promise<Buffer | null> {
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of response) {
    length += chunk.length;
    if (length > responseBytesMax) return null;
    chunks.push(chunk);
  }
  const bytes = Buffer.concat(chunks);
  if (response.headers['content-encoding']?.toLowerCase() !== 'gzip') return bytes;
  try {
    // The asynchronous functions would wait for a busy thread pool, and a voter must notice a
    // removed label in time (rule 13.22).
    return gunzipSync(bytes, { maxOutputLength: responseBytesMax });
  } catch (error) {
    if (isRecord(error) && error.code === 'ERR_BUFFER_TOO_LARGE') return null;
    throw error;
  }
}

const proxyFix = 'Check the API server and any proxy in front of it';

const certificateFix =
  "Check that KUBERNETES_SERVICE_HOST and the service account's ca.crt belong to this cluster, " +
  'and that no proxy is intercepting the request';

function fixFor(status: number | undefined, { account, selector }: PodQuery): string {
  switch (status) {
    case 400:
      return (
        'Correct the selector in the "discover" option. Test it with kubectl get pods -l ' +
        `'${selector}'`
      );
    case 401:
      return (
        "This pod's service account token is expired or invalid. Check that the service " +
        'account exists, and replace the pod. If this pod was force-deleted, terminate its ' +
        'process now. New pods cannot discover a deleted pod, so they may grant locks that it ' +
        'still holds'
      );
    case 403:
      return (
        "Check RBAC: this pod's service account needs a Role that allows the list verb on pods. " +
        `Create both the Role and its RoleBinding in namespace ${account.namespace}`
      );
    case 429:
      return (
        'The API server is throttling requests. Reduce its load, or create a FlowSchema that ' +
        'gives this service account a higher priority'
      );
    default:
      return proxyFix;
  }
}

function fault({ account }: PodQuery, what: string, fix = unreachableFix): KubernetesError {
  const { host, port } = account;
  const address = addressOf(host, port) ?? `${host}:${port}`;
  return new KubernetesError(`the Kubernetes API at ${address} ${what}`, fix);
}
