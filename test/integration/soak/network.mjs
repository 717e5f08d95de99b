/**
 * Relays between the nodes of a cluster, which can partition them without privileges.
 *
 *    node A ── from its bind-source-addr ──▶ the ports that B announces ── relay ──▶ the ports on which B listens
 *
 * The source address tells the relay which node is calling. Clients bypass the relays and so reach both sides.
 */
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { BUS_PORT_OFFSET, freePort } from '../../support/ports.mjs';

export class Network {
  #listeners = [];
  #links = new Set();
  /** The source addresses of the nodes on the smaller side. */
  #isolated = new Set();
  #nodeCount = 0;

  /** Opens the relays of one more node, and returns that node's options. */
  async addNode() {
    const address = `127.0.0.${10 + this.#nodeCount++}`;
    const [port, announced] = [await freePort(), await freePort()];
    for (const offset of [0, BUS_PORT_OFFSET]) {
      const listener = createServer({ noDelay: true }, (socket) => this.#relay(socket, address, port + offset));
      this.#listeners.push(listener);
      await once(listener.listen(announced + offset, '127.0.0.1'), 'listening');
    }
    const config = {
      'bind-source-addr': address,
      'cluster-announce-ip': '127.0.0.1',
      'cluster-announce-port': announced,
      'cluster-announce-bus-port': announced + BUS_PORT_OFFSET,
    };
    return { port, config };
  }

  /** Holds all bytes between these nodes and the others. Connections stay open, as when packets are dropped. */
  isolate(nodes) {
    this.#isolated = new Set(nodes.map((node) => node.config['bind-source-addr']));
    for (const link of this.#links) if (this.#isCut(link)) for (const socket of link.sockets) socket.unpipe();
  }

  /** Delivers the held bytes late, or resets their connections. */
  heal({ resets }) {
    for (const link of this.#links) {
      if (!this.#isCut(link)) continue;
      const [caller, callee] = link.sockets;
      if (resets || callee === undefined || caller.destroyed || callee.destroyed) this.#drop(link);
      else caller.pipe(callee).pipe(caller);
    }
    this.#isolated.clear();
  }

  close() {
    for (const listener of this.#listeners) listener.close();
    for (const link of this.#links) this.#drop(link);
  }

  #isCut({ from, to }) {
    return this.#isolated.has(from) !== this.#isolated.has(to);
  }

  #relay(caller, to, port) {
    const link = { from: caller.remoteAddress, to, sockets: [caller] };
    this.#links.add(link);
    if (!this.#isCut(link)) {
      const callee = connect({ host: '127.0.0.1', port, noDelay: true });
      link.sockets.push(callee);
      caller.pipe(callee).pipe(caller);
    }
    for (const socket of link.sockets) {
      socket.on('error', () => {}); // 'close' follows
      socket.on('close', () => this.#isCut(link) || this.#drop(link));
    }
  }

  #drop(link) {
    this.#links.delete(link);
    for (const socket of link.sockets) socket.destroy();
  }
}
