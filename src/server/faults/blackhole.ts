/**
 * Makes connection attempts to a server's ports hang, without a firewall.
 *
 * The kernel ignores a SYN while the accept queue of its port is full, and the client retransmits as if the packet were
 * lost. An event loop always empties that queue. So a worker thread takes the ports over with the smallest queue, fills
 * it with connections of its own, and blocks.
 *
 *   main     start ── wait ──▶ close the ports ── wait ──▶ …  wake ── wait ──▶ listen again
 *   worker        READY ── wait ──────────────▶ listen, fill, BLOCKED ──▶ close, CLOSED
 *
 * Each step is synchronous, because a test connects in the line after its call.
 */
import { type AddressInfo, Server } from 'node:net';
import { loadBuiltin } from '../builtin.js';
import { CAN_LISTEN_SYNC, listenAgain } from '../net/listeners.js';
import { describeDenial } from '../permissions.js';

const STEP = { STARTING: 0, READY: 1, RELEASED: 2, BLOCKED: 3, FAILED: 4, WOKEN: 5, CLOSED: 6 } as const;
const STEP_TIMEOUT_MS = 10_000;
/** More than the queue of a backlog of 1 holds on any system. */
const FILLERS = 4;

/** It uses only `nextTick` between its steps, because an iteration of the event loop would accept the connections. */
const WORKER = `
const net = require('node:net');
const { state, STEP, FILLERS, addresses } = require('node:worker_threads').workerData;
const reach = (step) => (Atomics.store(state, 0, step), Atomics.notify(state, 0), Atomics.wait(state, 0, step));
const tick = () => new Promise((resolve) => process.nextTick(resolve));
(async () => {
  reach(STEP.READY);
  const servers = addresses.map(({ address: host, port }) =>
    net.createServer().on('error', () => {}).listen({ host, port, backlog: 1, exclusive: true, ipv6Only: host.includes(':') }));
  await tick();
  const fillers = servers.flatMap((server) => {
    if (!server.listening) return [];
    const { address, port } = server.address();
    const host = { '0.0.0.0': '127.0.0.1', '::': '::1' }[address] ?? address;
    return Array.from({ length: FILLERS }, () => net.connect({ host, port }).on('error', () => {}));
  });
  await tick();
  reach(servers.every((server) => server.listening) ? STEP.BLOCKED : STEP.FAILED);
  for (const server of servers) server.close();
  for (const socket of fillers) socket.destroy();
  Atomics.store(state, 0, STEP.CLOSED);
  Atomics.notify(state, 0);
})();
`;

export class Blackhole {
  private readonly state = new Int32Array(new SharedArrayBuffer(4));
  private readonly ports: readonly { readonly server: Server; readonly address: AddressInfo }[];

  /** `note` gets the message for a port that cannot be opened again. */
  constructor(
    listeners: readonly Server[],
    private readonly backlog: number,
    private readonly note: (text: string) => void,
  ) {
    this.ports = listeners.flatMap((server) => {
      const address = server.address();
      return address === null || typeof address === 'string' ? [] : { server, address };
    });
  }

  /** Returns why connection attempts cannot hang here, or null. Nothing has changed after a refusal. */
  begin(): string | null {
    if (this.ports.length === 0) return null;
    if (process.platform === 'win32') return 'Windows refuses a connection attempt that it cannot queue';
    if (!CAN_LISTEN_SYNC) return 'this JavaScript runtime cannot open a listener synchronously';
    const refusal = this.startWorker();
    if (refusal !== null) return refusal;
    // The `close` of an HTTP server would also end its idle connections.
    for (const { server } of this.ports) Server.prototype.close.call(server);
    if (this.step(STEP.RELEASED) === STEP.BLOCKED) return null;
    this.end();
    return 'another process holds a copy of its listening socket';
  }

  private startWorker(): string | null {
    const { state, ports } = this;
    const workerData = { state, STEP, FILLERS, addresses: ports.map(({ address }) => address) };
    try {
      // The thread must not run the preloads of a test runner.
      const { Worker } = loadBuiltin('node:worker_threads');
      const worker = new Worker(WORKER, { eval: true, execArgv: [], env: {}, workerData });
      worker.unref();
      if (Atomics.wait(state, 0, STEP.STARTING, STEP_TIMEOUT_MS) !== 'timed-out') return null;
      void worker.terminate();
      return 'a worker thread has not started in time';
    } catch (error) {
      return describeDenial(error) ?? String(error);
    }
  }

  /** Returns the ports to the server. */
  end(): void {
    this.release();
    for (const { server, address } of this.ports) {
      const problem = listenAgain(server, address, this.backlog);
      if (problem !== null) this.note(problem);
    }
  }

  /** Frees the ports, for a server that stops. */
  release(): void {
    if (this.ports.length > 0) this.step(STEP.WOKEN);
  }

  /** Lets the worker continue, and returns the step at which it waits next. */
  private step(step: number): number {
    const { state } = this;
    Atomics.store(state, 0, step);
    Atomics.notify(state, 0);
    Atomics.wait(state, 0, step, STEP_TIMEOUT_MS);
    return Atomics.load(state, 0);
  }
}
