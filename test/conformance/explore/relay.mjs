/** A TCP relay that forwards one command at a time, and hands the n-th to a fault. It shares no code with `src/`. */
import { once } from 'node:events';
import { createServer } from 'node:net';
import { Client } from '../../support/client.mjs';
import { decode, splitFrames } from '../../support/resp.mjs';

/** Clients send these on their own, to set up a connection or to find a node. */
const UNCOUNTED = /^(HELLO|AUTH|CLIENT|INFO|SELECT|PING|CLUSTER|COMMAND|ASKING|READONLY|QUIT)$/i;

/**
 * `forward` runs the command on the server. A fault returns the reply for the client, or null to close the connection.
 * `unsent` has the earlier replies of a pipeline, which are delivered unless the fault removes them.
 * @typedef {(forward: () => Promise<Buffer>, unsent: Buffer[]) => Promise<Buffer | null>} Fault
 */

export class Relay {
  /** The number of commands so far, on all ports together. */
  commands = 0;
  /** The injection, once it has started. Await it, so that its failure is not taken for the program's. */
  injection = null;
  #closers = [];

  /** @param {{ at?: number, fault?: Fault }} plan */
  constructor(plan) {
    this.plan = plan;
  }

  /** Returns a new port that leads to `serverPort`. */
  async listen(serverPort) {
    const listener = createServer({ noDelay: true }, (socket) => this.#serve(socket, new Client(serverPort)));
    this.#closers.push(() => listener.close());
    await once(listener.listen(0, '127.0.0.1'), 'listening');
    return listener.address().port;
  }

  close() {
    for (const close of this.#closers) close();
  }

  async #serve(socket, upstream) {
    this.#closers.push(() => socket.destroy());
    socket.on('error', () => {}).on('close', () => upstream.close());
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

  #exchange(args, upstream, unsent) {
    const forward = () => upstream.callRaw(...args);
    if (UNCOUNTED.test(args[0]) || ++this.commands !== this.plan.at) return forward();
    this.injection = this.plan.fault(forward, unsent);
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
