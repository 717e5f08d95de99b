/** The command line, the two ports, the bus links and the timer. An exception in the node ends the process. */
import { createConnection, createServer } from 'node:net';
import { decodePacket, encodePacket } from './packet.mjs';
import { encodeReply, ProtocolError, parseCommand } from './resp.mjs';

/**
 * @typedef {import('./packet.mjs').Packet} Packet
 * @typedef {import('node:net').Socket} Socket
 * @typedef {{ ip: string, port: number, busPort: number, dir: string, nodeTimeoutMs: number }} Options
 * @typedef {import('./resp.mjs').Reply} Reply
 * @typedef {(socket: Socket) => (args: string[]) => void} Takeover Gets a connection and handles its later commands.
 *
 * @typedef {object} Handlers
 * @property {(args: string[], client: object) => Reply | Promise<Reply> | Takeover} onCommand
 * @property {(packet: Packet, link: Link) => void} onPacket
 * @property {() => void} onTick
 */

export const BUS_OFFSET = 10_000;
const TICK_MS = 100;

/** @type {Handlers} */
let node;

/** A connection of the cluster bus. It does not reconnect. */
export class Link {
  #socket;

  /** @param {Socket} socket */
  constructor(socket) {
    this.#socket = socket;
    /** The IP address of the other side, known by the time that a packet arrives. */
    this.remoteIp = '';
    readMessages(socket, decodePacket, (packet) => {
      this.remoteIp = socket.remoteAddress ?? this.remoteIp;
      node.onPacket(packet, this);
    });
  }

  /** True once the connection has failed or either side has closed it. */
  get isClosed() {
    return this.#socket.destroyed;
  }

  /**
   * Queues the packet while the link connects, and drops it if the link is closed.
   * @param {Packet} packet
   */
  send(packet) {
    if (!this.isClosed) this.#socket.write(encodePacket(packet));
  }

  close() {
    this.#socket.destroy();
  }
}

/** @type {(ip: string, busPort: number) => Link} */
export const connect = (ip, busPort) => new Link(createConnection(busPort, ip));

/** @param {(options: Options) => Handlers} createNode */
export function run(createNode) {
  const options = parseOptions(process.argv.slice(2));
  node = createNode(options);
  createServer((socket) => new Link(socket)).listen(options.busPort, options.ip);
  createServer(serveClient).listen(options.port, options.ip);
  setInterval(() => node.onTick(), TICK_MS);
}

/** @param {Socket} socket */
function serveClient(socket) {
  const client = {};
  /** @type {(args: string[]) => unknown} */
  let handle = async (args) => {
    if (args[0].toUpperCase() === 'QUIT') return socket.end('+OK\r\n');
    const reply = await node.onCommand(args, client);
    if (typeof reply === 'function') handle = reply(socket);
    else socket.write(encodeReply(reply), 'latin1');
  };
  // Replies must keep the order of their commands, so a command that waits holds back the rest of its connection.
  let previous = Promise.resolve();
  readMessages(socket, parseCommand, (args) => {
    previous = previous.then(() => socket.writable && handle(args));
  });
}

/**
 * Splits a TCP stream into messages. Invalid input closes the connection.
 * @template T
 * @param {Socket} socket
 * @param {(bytes: Buffer) => [T, number] | null} parse returns the first message and its size, if it is complete
 * @param {(message: T, size: number) => void} onMessage
 */
export function readMessages(socket, parse, onMessage) {
  let pending = Buffer.alloc(0);
  socket.setNoDelay();
  socket.on('error', () => socket.destroy());
  socket.on('data', (chunk) => {
    pending = Buffer.concat([pending, chunk]);
    try {
      for (let next = parse(pending); next !== null && !socket.destroyed; next = parse(pending)) {
        pending = pending.subarray(next[1]);
        onMessage(...next);
      }
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      console.error(`Closing a connection: ${error.message}`);
      socket.destroy();
    }
  });
}

/** @type {(args: string[]) => Options} */
function parseOptions(args) {
  const option = (name, fallback) => (args.includes(name) ? args[args.indexOf(name) + 1] : fallback);
  const port = Number(option('--port', '6379'));
  return {
    ip: option('--bind', '127.0.0.1'),
    port,
    busPort: port + BUS_OFFSET,
    dir: option('--dir', '.'),
    nodeTimeoutMs: Number(option('--cluster-node-timeout', '15000')),
  };
}
