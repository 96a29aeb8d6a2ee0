/**
 * Backs a `net.Socket` with a simulated connection. The socket has no handle, so Node's HTTP server
 * and client use it as a plain stream.
 */

import { AsyncResource } from 'node:async_hooks';
import type { Socket } from 'node:net';
import { type Clock, callCatching, currentRun, reportEscape } from '../world/run-context.ts';
import type { Address } from '../world/tcp.ts';
import type { Segment, TcpEnd } from '../world/tcp-end.ts';
import { VirtualTimer } from './virtual-timers.ts';

/** The sockets that the guards must not mistake for real connections. */
export const virtualSockets: WeakSet<Socket> = new WeakSet();

type Done = (error?: Error | null) => void;

interface Chunk {
  readonly chunk: string | Buffer;
  readonly encoding: BufferEncoding;
}

interface SocketSetup {
  readonly clock: Clock;
  readonly end: TcpEnd;
  /** The address of the server. */
  readonly address: Address;
}

const sharedConnection = {
  label: "write() on a different process's connection",
  instead: 'list the package that keeps this connection in load(url, { copy })',
};

export class VirtualSocket {
  readonly #socket: Socket;
  readonly #clock: Clock;
  readonly #end: TcpEnd;
  readonly #address: Address;
  readonly #context = new AsyncResource('VirtualSocket');
  #idleTimer: VirtualTimer | undefined;
  #hasRef = false;
  #lastSegment: 'end' | 'ECONNRESET' = 'end';

  constructor(socket: Socket, { address, clock, end }: SocketSetup) {
    this.#socket = socket;
    this.#clock = clock;
    this.#end = end;
    this.#address = address;
    virtualSockets.add(socket);
    end.onSegment = (segment) => this.receive(segment);
    // The global HTTP agent outlives the process, and must forget its sockets.
    end.onAbandoned = () => this.#inContext(() => socket.destroy().emit('agentRemove'));
    // `net.connect` sets a real timeout before it connects.
    const { timeout = 0 } = socket;
    socket.setTimeout(0);
    this.#replaceMembers();
    socket.setTimeout(timeout).ref();
  }

  receive(segment: Segment): void {
    const socket = this.#socket;
    if (socket.destroyed) return;
    this.#idleTimer?.refresh();
    this.#inContext(() => {
      if (typeof segment !== 'string') socket.push(segment);
      else if (segment === 'open') {
        Object.assign(socket, { connecting: false }).emit('connect');
        socket.emit('ready');
      } else if (segment === 'end') {
        socket.push(null);
        socket.read(0);
      } else socket.destroy(this.#errorOf(segment));
    });
  }

  #replaceMembers(): void {
    const socket = this.#socket;
    Object.assign(socket, {
      _read: () => {},
      _write: (chunk: Chunk['chunk'], encoding: BufferEncoding, done: Done) =>
        this.#write([{ chunk, encoding }], done),
      _writev: (chunks: readonly Chunk[], done: Done) => this.#write(chunks, done),
      _final: (done: Done) => this.#send('end', done),
      _destroy: (error: Error | null, done: Done) => this.#destroy(error, done),
      address: () =>
        socket.destroyed ? {} : { address: '127.0.0.1', family: 'IPv4', port: socket.localPort },
      ref: () => this.#setRef(!socket.destroyed),
      unref: () => this.#setRef(false),
      resetAndDestroy: () => {
        this.#lastSegment = 'ECONNRESET';
        return socket.destroy();
      },
      setTimeout: (ms: number, listener?: () => void) => {
        this.#idleTimer?.close();
        if (ms > 0 && !socket.destroyed)
          this.#idleTimer = new VirtualTimer(this.#clock, ms, () => socket.emit('timeout')).unref();
        if (listener) socket[ms > 0 ? 'once' : 'off']('timeout', listener);
        return Object.assign(socket, { timeout: ms });
      },
    });
    const { clientPort } = this.#end;
    const { port } = this.#address;
    const fields = {
      localAddress: '127.0.0.1',
      localFamily: 'IPv4',
      localPort: socket.connecting ? clientPort : port,
      remoteAddress: '127.0.0.1',
      remoteFamily: 'IPv4',
      remotePort: socket.connecting ? port : clientPort,
    };
    for (const [name, value] of Object.entries(fields))
      Object.defineProperty(socket, name, { value, configurable: true });
    Object.defineProperty(socket, 'pending', { get: () => socket.connecting, configurable: true });
  }

  #write(chunks: readonly Chunk[], done: Done): void {
    // No fault of the writer would affect this connection, so the run would test nothing.
    const writer = currentRun()?.clock?.application;
    if (writer && writer !== this.#clock.application) reportEscape(sharedConnection);
    const buffers = chunks.map(({ chunk, encoding }) => {
      return typeof chunk === 'string' ? Buffer.from(chunk, encoding) : chunk;
    });
    const bytes = Buffer.concat(buffers);
    this.#idleTimer?.refresh();
    if (bytes.length === 0) done();
    else this.#send(bytes, done);
  }

  /** As with real TCP, nothing leaves a socket that is destroyed before it has connected. */
  #send(segment: Buffer | 'end', done: Done): void {
    const socket = this.#socket;
    const onClose = (): void => done(this.#errorOf('ERR_SOCKET_CLOSED_BEFORE_CONNECTION'));
    const send = (): void => {
      socket.off('close', onClose);
      this.#end.write(segment);
      done();
    };
    if (socket.connecting) socket.once('connect', send).once('close', onClose);
    else send();
  }

  #destroy(error: Error | null, done: Done): void {
    this.#idleTimer?.close();
    Object.assign(this.#setRef(false), { connecting: false });
    // In a task, so that a dead process gets no events.
    this.#end.inTask(() => {
      this.#end.close(this.#lastSegment);
      this.#inContext(() => {
        done(error);
        const emitClose = (): boolean => this.#socket.emit('close', Boolean(error));
        // As in Node, promises see the error first. A driver may still use the socket in them.
        if (error) new VirtualTimer(this.#clock, 0, emitClose);
        else process.nextTick(emitClose);
      });
    });
  }

  #setRef(hasRef: boolean): Socket {
    const { application } = this.#clock;
    if (application) application.activeCount += Number(hasRef) - Number(this.#hasRef);
    this.#hasRef = hasRef;
    return this.#socket;
  }

  #errorOf(code: string): Error {
    const { host: address, port } = this.#address;
    const syscall = this.#socket.connecting ? 'connect' : 'read';
    const message = syscall === 'read' ? `read ${code}` : `connect ${code} ${address}:${port}`;
    return Object.assign(new Error(message), { address, code, port, syscall });
  }

  #inContext(action: () => unknown): void {
    this.#context.runInAsyncScope(() => callCatching(action));
  }
}
