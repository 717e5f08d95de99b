/** A TCP relay that forwards one command at a time, and hands the n-th to a fault. It shares no code with `src/`. */
import { once } from 'node:events';
import { createServer } from 'node:net';
import { Client } from '../../support/client.mjs';
import { freePort } from '../../support/ports.mjs';
import { decode, splitFrames } from '../../support/resp.mjs';

/** Clients send these on their own, to set up a connection, to find a node or to load a script. */
const UNCOUNTED = /^(HELLO|AUTH|CLIENT|INFO|SELECT|PING|CLUSTER|COMMAND|ASKING|READONLY|QUIT|SCRIPT)$/i;

/**
 * `forward` runs the command on the server. A fault returns the reply for the client, or null to close the connection.
 * `unsent` has the earlier replies of a pipeline, which are delivered unless the fault removes them.
 * @typedef {{ args: unknown[], port: number, closed: Promise<void> }} Request
 * @typedef {(forward: () => Promise<Buffer>, unsent: Buffer[], request: Request) => Promise<Buffer | null>} Fault
 */

export class Relay {
  /** The number of commands so far, on all ports together. */
  commands = 0;
  /** The injection, once it has started. Await it, so that its failure is not taken for the program's. */
  injection = null;
  /** The listener and the sockets for each server's port. */
  #routes = new Map();

  /** @param {{ at?: number, fault?: Fault }} plan */
  constructor(plan) {
    this.plan = plan;
  }

  /** Returns a new port that leads to `serverPort`. */
  async listen(serverPort) {
    const listener = createServer({ noDelay: true }, (socket) => this.#serve(socket, serverPort));
    this.#routes.set(serverPort, { listener, sockets: [] });
    await once(listener.listen(await freePort(), '127.0.0.1'), 'listening');
    return listener.address().port;
  }

  /** Returns a map from each node's address to that of its relay. */
  async listenToAll(nodes) {
    const natMap = {};
    for (const { port } of nodes) natMap[`127.0.0.1:${port}`] = { host: '127.0.0.1', port: await this.listen(port) };
    return natMap;
  }

  /** Closes a server's relay port and its connections. The result opens the port again. */
  refuse(serverPort) {
    const { listener, sockets } = this.#routes.get(serverPort);
    const port = listener.address()?.port;
    listener.close();
    for (const socket of sockets) socket.destroy();
    return () => once(listener.listen(port, '127.0.0.1'), 'listening');
  }

  close() {
    for (const port of this.#routes.keys()) this.refuse(port);
  }

  async #serve(socket, port) {
    this.#routes.get(port).sockets.push(socket);
    const client = new Client(port);
    const closed = new Promise((resolve) => socket.on('error', () => {}).on('close', resolve));
    const upstream = { client, port, closed: closed.then(() => client.close()) };
    try {
      for await (const batch of batchesOf(socket)) {
        const unsent = [];
        const staysOpen = await this.#runBatch(batch, upstream, unsent);
        socket.write(Buffer.concat(unsent));
        if (!staysOpen) break;
      }
    } catch {
      // The client has left, or the server was killed.
    }
    // A reset could discard earlier replies that the client has not read yet.
    socket.resume().end();
  }

  async #runBatch(batch, upstream, unsent) {
    for (const request of batch) {
      const reply = await this.#exchange(decode(request), upstream, unsent);
      if (reply === null) return false;
      unsent.push(reply);
    }
    return true;
  }

  #exchange(args, { client, port, closed }, unsent) {
    const forward = () => client.callRaw(...args);
    if (UNCOUNTED.test(args[0]) || ++this.commands !== this.plan.at) return forward();
    this.injection = this.plan.fault(forward, unsent, { args, port, closed });
    return this.injection;
  }
}

/** Yields the requests of each read. Redis answers them in one write. */
async function* batchesOf(socket) {
  let unread = Buffer.alloc(0);
  for await (const chunk of socket.iterator({ destroyOnReturn: false })) {
    const { frames, rest } = splitFrames(Buffer.concat([unread, chunk]));
    unread = rest;
    yield frames;
  }
}
