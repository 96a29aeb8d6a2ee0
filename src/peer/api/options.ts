/**
 * The options of a peer, as users write them. resolve-options.ts checks them, and adds defaults.
 */

import type { Server as HttpServer } from 'node:http';
import type { Server as HttpsServer } from 'node:https';
import type { Writable } from 'node:stream';
import type { Logger } from './logger.ts';
import type { TraceListener } from './trace-record.ts';
import type { QueryScope } from './web-locks.ts';

/** An address on which the peer listens by itself. */
export interface ListenAddress {
  /**
   * The address to listen on. `127.0.0.1`, `::1` and `localhost` accept connections from this
   * machine only. Any other address needs `secret`, `tls` with a `ca`, or `insecure: true`.
   *
   * @default every address of the machine
   */
  readonly host?: string | undefined;
  /** The port, 1 to 65535. With 0, the system chooses a free port: see `peer.url`. */
  readonly port: number;
}

/**
 * An HTTP server of the application, on which the peer accepts WebSocket upgrades. Several peers
 * can share a server, each with its own path.
 *
 * The peer takes the upgrades to its path before any `upgrade` listener runs. So your
 * authentication does not protect that path.
 *
 * One second after `server.close()`, the peer closes the links that came through the server, and
 * dials the other voters itself. It keeps its locks, unless all voters close their servers at once.
 *
 * @example
 * ```ts
 * import { once } from 'node:events';
 * import { createServer } from 'node:http';
 * import { createPeer } from 'lockmesh';
 *
 * const server = createServer((_request, response) => response.end('hello'));
 * const peer = await createPeer({ listen: { server, path: '/locks' }, secret: 'only-for-a-test' });
 * await once(server.listen(0, '127.0.0.1'), 'listening'); // before peer.ready()
 *
 * await once(server.close(), 'close');
 * await peer.close();
 * ```
 */
export interface ListenServer {
  /** The server. The application starts and closes it. */
  readonly server: HttpServer | HttpsServer;
  /**
   * The path for links of peers. The application handles upgrades to other paths.
   *
   * @default '/'
   */
  readonly path?: string | undefined;
}

/**
 * Lists the addresses of all running instances, each once, as `ip:port` or `[ipv6]:port`. It must
 * answer within 5 s, and throw if it has no complete list. A voter calls it every second, and so
 * does a peer without a quorum.
 *
 * @example
 * ```ts
 * import type { PeerOptions } from 'lockmesh';
 *
 * export const options: PeerOptions = {
 *   async discover() {
 *     const response = await fetch('http://registry.internal/billing');
 *     if (!response.ok) throw new Error(`The registry answers with ${response.status}`);
 *     return (await response.json()) as string[]; // ['10.0.0.1:7400', '[fd00::2]:7400']
 *   },
 *   discoveryDelay: 5_000, // the registry lists a new instance within this time
 *   listen: { port: 7400 },
 *   secret: process.env['LOCKMESH_SECRET']?.trim().split(','), // OLD,NEW during a rotation
 * };
 * ```
 */
export type ListAddresses = () => readonly string[] | Promise<readonly string[]>;

/** Certificates for `wss` connections, in PEM. */
export interface TlsOptions {
  /**
   * The authorities that must have signed the certificates of both sides. With `ca`, peers that
   * dial must show a certificate, too, so `cert` must allow client and server authentication.
   * With `ca`, certificates are verified even if `NODE_TLS_REJECT_UNAUTHORIZED` is 0.
   *
   * Without `ca`, only the certificates of listeners are checked, by the authorities that Node
   * comes with, and a `secret` is needed. `NODE_EXTRA_CA_CERTS` adds authorities, and the flag
   * `--use-openssl-ca` takes those of the system.
   *
   * Without a `secret`, create a server in `listen.server` with this `ca` and `requestCert: true`.
   * Add `rejectUnauthorized: false` if its other clients have no certificate. The peer admits only
   * certificates from this `ca`, whatever else the server trusts.
   */
  readonly ca?: string | Buffer | readonly (string | Buffer)[] | undefined;
  /**
   * This peer's certificate. It must be valid for the name that other peers and commands expect:
   *
   * - With a DNS name in `discover`: that name.
   * - With `kubernetes:`: the first DNS name in the dialler's own certificate, other than
   *   `localhost`. Without such a name: the pod's IP address.
   * - With a function: the listed IP address.
   * - For a fixed voter: the host in its URL.
   */
  readonly cert: string | Buffer;
  /** The key of `cert`. */
  readonly key: string | Buffer;
}

/**
 * Limits for everything that grows. The defaults suit up to some hundred thousand claims. Smaller
 * values use less memory under attack or overload, and refuse sooner.
 */
export interface PeerLimits {
  /**
   * Bytes that may wait to be sent to one peer before its link is cut as too slow.
   *
   * @default 16_777_216
   */
  readonly backlogBytesMax?: number | undefined;
  /**
   * Claims of this peer that may wait or be held at the same time. Further claims fail with
   * `ERR_OVERLOADED`. Calls that wait for permits of one semaphore share their claims.
   *
   * @default 100_000
   */
  readonly claimsMax?: number | undefined;
  /**
   * Elections in which this peer takes part at the same time. Also the elections that this peer, as
   * a voter, reports to one other peer; it does not report further ones.
   *
   * @default 10_000
   */
  readonly electionsMax?: number | undefined;
  /**
   * How many ended claims of other peers this peer remembers.
   *
   * @default 10_000
   */
  readonly endingsMax?: number | undefined;
  /**
   * Claims that this peer, as a voter, keeps in all; further ones are refused.
   *
   * @default 1_000_000
   */
  readonly entriesMax?: number | undefined;
  /**
   * The number of hash buckets in which this peer, as a voter, keeps the last tokens of free names.
   *
   * @default 10_000
   */
  readonly idleResourcesMax?: number | undefined;
  /**
   * A voter votes in advance for a claim with at most this many conflicting claims ahead. A larger
   * value makes the hand-over faster if many waiters give up, and costs more messages.
   *
   * @default 8
   */
  readonly lookAhead?: number | undefined;
  /**
   * Non-voting members that this peer, as a voter, links with; further ones are refused.
   *
   * @default 4_096
   */
  readonly membersMax?: number | undefined;
  /**
   * The size of the names and values of all records that this peer keeps. A result of `runOnce`
   * takes a third more than its bytes. A call whose new name does not fit fails with
   * `ERR_OVERLOADED`. If only its result does not fit, the peer warns `run-once`, and the work may
   * run again. Results get at most half of this size, so that jobs have room. The peer warns
   * `run-once` when they take 80 % of their room.
   *
   * @default 67_108_864
   */
  readonly recordBytesMax?: number | undefined;
  /**
   * Records that this peer keeps: two for each job, and one for each remembered text and each
   * result of `runOnce`. Beyond this number, a call with a new name fails with `ERR_OVERLOADED`. A
   * job that the voters know still runs, except for fires that are texts, because each text needs a
   * new record. Results get at most half of this number.
   *
   * @default 100_000
   */
  readonly recordsMax?: number | undefined;
  /**
   * Accepted connections whose clients have not yet proved their identity. Beyond this number, the
   * oldest is closed. The peer's own port keeps as many further sockets that have sent no request
   * yet, and at least 256.
   *
   * @default 64; 1_024 with `discover`
   */
  readonly strangersMax?: number | undefined;
  /**
   * Bytes of a `trace` that may wait to be written. While more bytes wait, new records are dropped.
   *
   * @default 16_777_216
   */
  readonly traceBacklogBytesMax?: number | undefined;
  /**
   * The largest size of a `trace` file, in bytes. At this size, the trace ends.
   *
   * @default 1_000_000_000
   */
  readonly traceFileBytesMax?: number | undefined;
  /**
   * Claims that this peer, as a voter, keeps for one name. Further claims are refused, except
   * stealing claims.
   *
   * @default 10_000
   */
  readonly waitersMax?: number | undefined;
}

/**
 * The options of {@link createPeer}. Usually, you set only `discover`, `secret` and `mesh`.
 *
 * Those marked *mesh* have one value in force for the whole mesh. A new peer takes the values in
 * force, and the mesh changes once most of its voters have the new values. So a rolling update
 * changes them. A peer is ready before its new values are in force. So use `steal` only after the
 * rollout of `allowSteal` has ended. See docs/fixed-voters.md.
 */
export interface PeerOptions {
  /**
   * The `ip:port` at which `discover` lists this instance, behind NAT or a mapped port. It must
   * reach this instance alone: the address of a load balancer can give two meshes. If `discover`
   * has a port, use that port here. `listen.port` may then differ. A folder excludes this option.
   *
   * @default the listed address of one of the network interfaces
   */
  readonly advertise?: string | undefined;
  /**
   * *Mesh.* Whether a claim may take a lock from its holder (`steal`). The holder's `signal` aborts
   * first, unless its process is paused. The protected work must be safe to stop at any time.
   *
   * @default false
   */
  readonly allowSteal?: boolean | undefined;
  /**
   * How long a claim waits before this peer looks for a deadlock, and how often it looks again, in
   * milliseconds (1 or more). It looks only for claims whose callers hold other locks: see
   * {@link AcquireOptions.holding}. If the call does not say what its caller holds, the peer waits
   * at least one lease. A smaller value finds deadlocks sooner. A larger one sends fewer
   * messages if such claims wait for long. `Infinity` never looks.
   *
   * @default 1_000
   */
  readonly deadlockProbeAfter?: number | undefined;
  /**
   * Where the instances find each other. They form a mesh by themselves, and choose its voters.
   *
   * - `'billing-peers:7400'`: a DNS name that lists every instance, and the port of the peers.
   *   Peers take a longer form, such as `billing-peers.prod.svc.cluster.local`, for the same name.
   * - `'kubernetes:app=billing:7400'`: a label selector for pods of this namespace, and their
   *   `containerPort`. The service account needs a Role with the verb `list` on `pods`. Leave its
   *   token mounted. The peer sends the token only to a server that the pod's `ca.crt` certifies,
   *   and uses no proxy.
   * - `'~/.billing-locks'`: a local folder, for the processes and worker threads of one machine.
   *   Write an absolute path, or `~/` for the user's home. Another user, as under `sudo`, has
   *   another home, and so another mesh. A folder needs no port and no secret, because only its
   *   user may write there. On Linux and macOS, its full path has at most 84 bytes.
   *
   *   On Windows, the path begins with `~/` or a local drive. The peer cannot check there who
   *   may write to the folder. So keep it in the home: a `secret` prevents only joining.
   * - A {@link ListAddresses} function. It needs `listen`.
   *
   * Give each service its own source, because a listed instance with another `mesh` blocks a
   * founding.
   *
   * A rolling update may add terms to a selector, or remove terms. Peers with any other difference
   * in the selector share no mesh. An update may also move between `kubernetes:` and a name or a
   * function. Roll out the label, the `containerPort`, the Role and the upgrade of lockmesh first.
   *
   * This option excludes `id`, `voters`, `quorum`, `replicas`, `stateFile` and `listen.server`. A
   * waiting call then outlasts a missing quorum, until its own `timeout`. See docs/deploy.md.
   *
   * @default none: the mesh has fixed `voters`, or only this peer
   */
  readonly discover?: string | ListAddresses | undefined;
  /**
   * The longest time until every answer of `discover` lists a new instance, caches included, in
   * milliseconds. A peer waits this long before it forms a new mesh. A smaller value shortens a
   * cold start. If the value is too small, two meshes can form during a partition.
   *
   * In a folder, it is also the time from a holder's crash to the next grant. A larger
   * value gives its last writes and its child processes more time to end. Set it in all processes.
   *
   * @default 30_000; with `kubernetes:` 2_000; in a folder 250, and never less
   */
  readonly discoveryDelay?: number | undefined;
  /**
   * This peer's name: 1 to 64 of `A-Z a-z 0-9 _ . -`. Only one process at a time may use it. It is
   * one of the `voters`, or the name of a member that does not vote (see `members`).
   *
   * If the old process with this id still runs, the new peer waits up to 40 s:
   *
   * - If its own port is in use, `createPeer` waits, and then rejects with `ERR_CONFIG`.
   * - For a member, or with `listen.server`, `createPeer` resolves. The peer joins when the old
   *   process has ended, or closes with `ERR_CONFIG`. If a link of the old peer breaks meanwhile,
   *   the old peer can lose its locks, and one of the two closes. To avoid that, give a voter its
   *   own port, and each process of a member its own id.
   *
   * A peer does not wait if its own port is free, or if it decides alone, as with `replicas: 1`. It
   * closes after half a lease of refusals. The only voter of a mesh notices the old process only by
   * its port. So if that voter uses `listen.server`, stop the old process first.
   *
   * @default 'local', allowed only without `voters`. With `discover`, each process makes its own id
   */
  readonly id?: string | undefined;
  /**
   * Lets the peer listen on an address that other machines can reach, without a `secret` or `tls`.
   * Any client that reaches it can then take and hold any lock. Use it in a test network, or behind
   * a proxy that checks certificates.
   *
   * @default false
   */
  readonly insecure?: boolean | undefined;
  /**
   * *Mesh.* How long a silent peer keeps its locks, in milliseconds (100 to 3,600,000). After a
   * crash, the next holder gets the lock about one lease later. A smaller value makes this takeover
   * faster. A larger one survives longer pauses of the event loop and of the network. Must be more
   * than twice `prepareTimeout`.
   *
   * With a lease of at least 1 s and the default `maxClockDrift`:
   *
   * - A holder keeps its lock through a pause of less than three quarters of the lease. Check your
   *   longest event-loop pause before you lower the lease.
   * - A holder keeps its lock when a minority of the voters fails. Round trips must stay below a
   *   twelfth of the lease, and the lease must not change meanwhile. A pause of over 15 % of the
   *   lease can then end the lock.
   * - Grants need round trips below about two fifths of the lease.
   *
   * @default 10_000
   */
  readonly lease?: number | undefined;
  /**
   * How long this peer caches a lock after its release, in milliseconds, if the call does not say:
   * see {@link TryAcquireOptions.linger}.
   *
   * @default 0, not at all
   */
  readonly linger?: number | undefined;
  /** Limits for everything that grows. */
  readonly limits?: PeerLimits | undefined;
  /**
   * Where this peer accepts others: its own port, or a server of the application. A fixed voter
   * needs it, unless it is the only peer. So does a function in `discover`. A folder excludes it.
   *
   * The peer refuses each upgrade with an `Origin` header, so that no web page can join.
   *
   * @default the port in `discover`, on every address; otherwise none
   */
  readonly listen?: ListenAddress | ListenServer | undefined;
  /**
   * Where to log: a logger of pino or winston, or one with their methods, or `false` for silence.
   *
   * The field `err` has only an error's type, code, message and stack, and those of its causes,
   * each truncated. `warning` listeners get the original error as `cause`.
   *
   * @default pino, warnings and errors, to stderr
   */
  readonly logger?: Logger | false | undefined;
  /**
   * How far the clock of another peer may be ahead of this machine's wall clock, in milliseconds.
   * This peer refuses a peer beyond that. A larger value tolerates worse clocks. A smaller one
   * keeps one wrong clock from moving all tokens ahead.
   *
   * @default 3_600_000
   */
  readonly maxClockAhead?: number | undefined;
  /**
   * *Mesh.* How much slower the clock of one machine may run than that of another, as a fraction:
   * 0.01 is 1%. At most 0.2. With a larger value, holders give up their leases earlier.
   *
   * @default 0.01
   */
  readonly maxClockDrift?: number | undefined;
  /**
   * *Mesh.* Whether peers that are not `voters` may take locks. They need no address, and their
   * number may change. In exchange, a voter waits for one lease after its start, unless a quorum of
   * other voters votes and all peers with locks answer. Its own crashed process does not answer. So
   * it always waits at a cold start, with one or two voters, or with a unanimous quorum.
   *
   * While an added or removed voter runs outside the voters in force, the mesh turns this option on
   * by itself. So `false` is no access control. It comes into force one lease after the last member
   * has stopped.
   *
   * @default false; always true with `discover`
   */
  readonly members?: boolean | undefined;
  /**
   * The name of the mesh: 1 to 64 of `A-Z a-z 0-9 _ . -`. Peers with different names do not link,
   * so give each service its own name. A rolling update cannot change it.
   *
   * @default 'lockmesh'
   */
  readonly mesh?: string | undefined;
  /**
   * A waiting claim fails with `ERR_NO_QUORUM` if fewer voters than the quorum answer for this
   * long, in milliseconds. A smaller value fails faster in a partition. A larger one survives
   * longer partitions. With `discover`, only non-blocking and stealing claims fail this way.
   *
   * An answer counts until its link closes. So a claim that already waits behind a holder fails up
   * to about one lease later, if the voters fall silent. Set `timeout` to limit a wait.
   *
   * @default 2_000, or a fifth of `lease` if that is less
   */
  readonly prepareTimeout?: number | undefined;
  /**
   * What `peer.query()` and `peer.locks.query()` cover if the call sets no `scope`: this peer, or
   * the whole mesh. Set `'mesh'` for code that expects a standard `LockManager`, which answers for
   * all clients. Each query then takes a round trip to all voters: see {@link QueryOptions.scope}.
   *
   * @default 'local'
   */
  readonly queryScope?: QueryScope | undefined;
  /**
   * *Mesh.* How many voters of a name must agree. `majority` tolerates the loss of fewer than half
   * of them. `unanimous` tolerates no loss for new locks, but a holder that votes keeps its lock
   * through any partition. A number must be more than half of them, and at most all. All voters
   * decide on each name, unless `replicas` is set.
   *
   * @default 'majority'
   */
  readonly quorum?: 'majority' | 'unanimous' | number | undefined;
  /**
   * *Mesh.* How many of the voters decide on each name: an odd number, at most all. A hash of the
   * name chooses them, and `quorum` counts among them. With more than three or five voters, fewer
   * replicas make each lock cheaper, and the whole mesh faster with each voter. If the quorum of
   * one name is missing, other names can still be locked.
   *
   * With nine voters and 3 replicas, each voter has a third of the work, but a single caller gets
   * no faster. A call for several names needs a quorum for each. Only the voters of a job's name
   * keep its runs, so a fire can run again after most of them crash.
   *
   * @default all voters
   */
  readonly replicas?: number | undefined;
  /**
   * A text that only the peers of the mesh know, at least 8 characters. They prove to each other
   * that they know it, without sending it. In a list of up to 4, one common secret is enough. To
   * change the secret, add the new one on all peers, then remove the old one. A string is always
   * one secret: only `optionsFromEnv` splits `OLD,NEW`, and removes a final line break.
   *
   * Make it with `npx lockmesh keygen`. Any client that reaches the port can test guesses offline.
   * Only client certificates prevent that.
   *
   * On `ws://` beyond loopback, peers and commands *seal* each message: they encrypt and sign it
   * with keys from the secret. A changed, repeated or reordered message closes the link. Unlike
   * with TLS, the ids, the mesh options and the reason for closing a link stay readable. An
   * attacker who learns the secret later can read recorded traffic.
   *
   * @default none. A peer that other machines can reach needs it, `tls` with a `ca`, or `insecure`
   */
  readonly secret?: string | readonly string[] | undefined;
  /**
   * A file in which a voter keeps its highest token and its last start, so that tokens never
   * decrease, whatever restarts and whatever clocks show. In use, costs about two writes a second.
   * `createPeer` refuses the file of another peer or mesh, but the file does not keep out a second
   * process with the same `id`. In a container, mount the folder of the file. A symbolic link
   * works. See docs/fixed-voters.md.
   *
   * @default none: after a restart, tokens depend on the wall clocks. See docs/guarantees.md
   */
  readonly stateFile?: string | undefined;
  /**
   * Certificates. Connections are then `wss`, so the URLs of `voters` must be, too. A folder in
   * `discover` excludes it.
   */
  readonly tls?: TlsOptions | undefined;
  /**
   * Where this peer records each of its steps, to look at or to check later: the path of a file to
   * which it adds lines of JSON, a stream, or a function that receives each record before its
   * effects show. The function must return quickly, and must not change the record. Records contain
   * names, ids and tokens, but no secrets. Costs a few hundred bytes for each message. See
   * docs/internals/traces.md.
   *
   * @default none
   */
  readonly trace?: string | Writable | TraceListener | undefined;
  /**
   * *Mesh* (the ids, not the addresses). Fixed voters, instead of `discover`: each id with the URL
   * at which other peers reach it. Use 1, 3, 5 or 7 of them; up to 32 are allowed. With two, no
   * lock is granted while one is down. Keep a majority near each other, because each grant takes a
   * round trip to the nearest majority.
   *
   * Each voter sends its own URL to the other peers, so that URL must work for them too. It does
   * not send a URL with a password or a query. The commands and the page leave out both parts, but
   * `status()` has the whole URL.
   *
   * A proxy must pass WebSocket upgrades, and add no `Origin` header. If it ends TLS, use `wss://`
   * URLs and a `secret`, without `tls`. A peer sends on each link at least every 3 s, so an idle
   * timeout of 10 s is safe. A short break of a link loses no lock.
   *
   * @default this peer alone
   */
  readonly voters?: Readonly<Record<string, string>> | undefined;
  /**
   * With `discover`: a name for the peers that may fail together, such as an availability zone.
   * The mesh takes its voters from different zones if it can.
   *
   * @default with `kubernetes:`, the pod's label `topology.kubernetes.io/zone`; else the boot id of
   * Linux, which all containers on one host share; else the host name
   */
  readonly zone?: string | undefined;
}
