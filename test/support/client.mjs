// @ts-check
/**
 * The RESP client of all tests, runners and benchmarks. `resp.mjs` describes frames and strings.
 *
 *    const client = await Client.connect(port);
 *    await client.call('SET', 'k', 'v');     // 'OK'
 *    await client.callRaw('GET', 'k');       // <Buffer $1\r\nv\r\n>
 *
 * Reads are served in the order in which they were requested, so concurrent calls form a pipeline. The client never
 * reconnects: when the connection closes, pending reads reject.
 */
import { randomUUID } from 'node:crypto';
import net from 'node:net';
import tls from 'node:tls';
import { commandParts, decode, encode, FrameScanner, ReplyError, splitFrames, toBytes } from './resp.mjs';

/** @typedef {import('./resp.mjs').Argument} Argument */

/**
 * @typedef {object} ClientOptions
 * @property {number} [port]
 * @property {string} [host] Default: 127.0.0.1
 * @property {string} [path] A Unix socket, instead of host and port.
 * @property {tls.ConnectionOptions} [tls]
 * @property {number} [timeoutMs] Closes the connection if a read waits this long without traffic. 0 disables it.
 */

/**
 * @typedef {object} Read
 * @property {(chunk: Buffer) => number} findEnd The offset at which the read ends in this chunk, or -1.
 * @property {Buffer[] | null} parts Null if the bytes are discarded.
 * @property {boolean} isReply Whether RESP3 push frames are set aside.
 * @property {boolean} endsOnClose Whether the read resolves with the bytes so far when the connection closes.
 * @property {(bytes: Buffer) => void} resolve
 * @property {(error: Error) => void} reject
 */

const DEFAULT_TIMEOUT_MS = 120_000;
const PUSH = '>'.charCodeAt(0);

export class Client {
  isClosed = false;
  /** @type {Buffer[]} RESP3 push frames that arrived while a call waited for its reply. */
  pushes = [];
  /** @type {Buffer[]} */
  #chunks = [];
  /** @type {Read[]} */
  #reads = [];
  /** @type {Error | null} */
  #error = null;
  #timeoutMs;

  /**
   * Resolves when the connection is established, including the TLS handshake.
   * @param {number | ClientOptions} target
   */
  static async connect(target) {
    const client = new Client(target);
    await new Promise((resolve, reject) => {
      client.socket.once(client.socket instanceof tls.TLSSocket ? 'secureConnect' : 'connect', resolve);
      client.socket.once('close', () => reject(client.#closeError()));
    });
    return client;
  }

  /**
   * Starts to connect. Commands can be sent at once; a connection error rejects their reads.
   * @param {number | ClientOptions} target
   */
  constructor(target) {
    const options = typeof target === 'number' ? { port: target } : target;
    const { path, port = 0, host = '127.0.0.1', timeoutMs = DEFAULT_TIMEOUT_MS } = options;
    const address = path === undefined ? { port, host } : { path };
    this.port = port;
    this.#timeoutMs = timeoutMs;
    /** @type {net.Socket} */
    this.socket = options.tls === undefined ? net.connect(address) : tls.connect({ ...address, ...options.tls });
    this.socket.setNoDelay(true);
    this.socket.on('data', (chunk) => {
      this.#chunks.push(chunk);
      this.#serveReads();
    });
    this.socket.on('timeout', () => {
      if (this.#reads.length > 0) this.socket.destroy(new Error(`No reply within ${timeoutMs} ms`));
    });
    this.socket.on('error', (error) => {
      this.#error = error;
    });
    this.socket.on('close', () => {
      this.isClosed = true;
      this.#serveReads();
    });
  }

  /**
   * Sends a command and decodes its reply. An error reply rejects with a ReplyError.
   * @param {Argument[]} args
   */
  async call(...args) {
    const reply = await this.tryCall(...args);
    if (reply instanceof ReplyError) throw Object.defineProperty(reply, 'request', { value: args });
    return reply;
  }

  /**
   * Like `call`, but returns an error reply as a ReplyError value.
   * @param {Argument[]} args
   */
  async tryCall(...args) {
    return decode(await this.callRaw(...args));
  }

  /**
   * Sends a command and returns the frame of its reply.
   * @param {Argument[]} args
   */
  callRaw(...args) {
    this.write(Buffer.concat(commandParts(args)));
    return this.#read(frameEnd(), { isReply: true });
  }

  /**
   * Sends commands in one write and returns one frame for each.
   * @param {readonly (readonly Argument[])[]} commands
   */
  pipeline(commands) {
    this.write(Buffer.concat(commands.flatMap(commandParts)));
    return Promise.all(commands.map(() => this.#read(frameEnd(), { isReply: true })));
  }

  /**
   * Sends any number of encoded or inline commands and returns all bytes that they cause, including pushes. An ECHO
   * marks the end, so the commands must not leave the connection in MULTI or in RESP2 subscriber mode.
   * @param {string | Uint8Array} bytes
   */
  exchange(bytes) {
    const marker = randomUUID();
    this.write(Buffer.concat([toBytes(bytes), encode('ECHO', marker)]));
    return this.readUntil(`$${marker.length}\r\n${marker}\r\n`);
  }

  /**
   * Sends a line of text as an inline command in UTF-8, and returns all bytes that it causes, as `exchange` does.
   * @param {string} line
   */
  inline(line) {
    return this.exchange(Buffer.from(`${line}\r\n`));
  }

  /**
   * Sends a command without reading its reply. Large arguments are not copied.
   * @param {Argument[]} args
   */
  send(...args) {
    this.socket.cork();
    for (const part of commandParts(args)) this.socket.write(part);
    this.socket.uncork();
  }

  /**
   * Resolves when the operating system has accepted the bytes or the connection has failed.
   * @param {string | Uint8Array} bytes
   * @returns {Promise<void>}
   */
  write(bytes) {
    const data = toBytes(bytes);
    return new Promise((resolve) => this.socket.write(data, () => resolve()));
  }

  /** Decodes the next frame, whether it is a reply or a push. */
  async read() {
    return decode(await this.readFrame());
  }

  readFrame() {
    return this.#read(frameEnd());
  }

  /** Waits for the next frame without keeping it in memory. */
  async skipFrame() {
    await this.#read(frameEnd(), { parts: null });
  }

  /**
   * The next `count` bytes, or fewer if the connection closes.
   * @param {number} count
   */
  async readBytes(count) {
    if (count === 0) return Buffer.alloc(0);
    let missing = count;
    /** @param {Buffer} chunk */
    const findEnd = (chunk) => {
      if (missing <= chunk.length) return missing;
      missing -= chunk.length;
      return -1;
    };
    return this.#read(findEnd, { endsOnClose: true });
  }

  /** All bytes until the connection closes. */
  readToEnd() {
    return this.readBytes(Number.POSITIVE_INFINITY);
  }

  /**
   * The bytes before the next occurrence of `marker`. The marker is consumed.
   * @param {string | Uint8Array} marker
   */
  async readUntil(marker) {
    const wanted = toBytes(marker);
    let tail = Buffer.alloc(0);
    const bytes = await this.#read((chunk) => {
      const window = Buffer.concat([tail, chunk]);
      const at = window.indexOf(wanted);
      if (at >= 0) return at + wanted.length - tail.length;
      tail = window.subarray(-wanted.length);
      return -1;
    });
    return bytes.subarray(0, -wanted.length);
  }

  /** Removes and returns the complete frames that have arrived and that no read has asked for. */
  takeFrames() {
    const { frames, rest } = splitFrames(Buffer.concat(this.#chunks));
    this.#chunks = rest.length > 0 ? [rest] : [];
    return frames;
  }

  close() {
    this.isClosed = true;
    this.socket.destroy();
  }

  /**
   * @param {Read['findEnd']} findEnd
   * @param {Partial<Read>} [options]
   * @returns {Promise<Buffer>}
   */
  #read(findEnd, options) {
    return new Promise((resolve, reject) => {
      if (this.#reads.length === 0) this.socket.setTimeout(this.#timeoutMs);
      this.#reads.push({ findEnd, parts: [], isReply: false, endsOnClose: false, resolve, reject, ...options });
      this.#serveReads();
    });
  }

  #serveReads() {
    try {
      while (this.#reads.length > 0 && this.#chunks.length > 0) this.#consumeChunk(this.#reads[0]);
    } catch (error) {
      this.#chunks = [];
      this.#error = /** @type {Error} */ (error);
      this.close();
    }
    if (!this.isClosed) return;
    for (const read of this.#reads.splice(0)) {
      if (read.endsOnClose) read.resolve(Buffer.concat(read.parts ?? []));
      else read.reject(this.#closeError());
    }
  }

  /** @param {Read} read */
  #consumeChunk(read) {
    const chunk = this.#chunks[0];
    const end = read.findEnd(chunk);
    read.parts?.push(end < 0 ? chunk : chunk.subarray(0, end));
    if (end < 0 || end === chunk.length) this.#chunks.shift();
    else this.#chunks[0] = chunk.subarray(end);
    if (end < 0) return;
    const bytes = Buffer.concat(read.parts ?? []);
    if (read.isReply && bytes[0] === PUSH) {
      this.pushes.push(bytes);
      Object.assign(read, { findEnd: frameEnd(), parts: [] });
      return;
    }
    this.#reads.shift();
    read.resolve(bytes);
  }

  #closeError() {
    return this.#error ?? new Error('The connection closed');
  }
}

/** @returns {Read['findEnd']} */
function frameEnd() {
  const scanner = new FrameScanner();
  return (chunk) => scanner.scan(chunk);
}

/**
 * Sends one command on a new connection and decodes the reply. An error reply rejects with a ReplyError.
 * @param {number | ClientOptions} target
 * @param {Argument[]} args
 */
export async function callOnce(target, ...args) {
  const client = new Client(target);
  try {
    return await client.call(...args);
  } finally {
    client.close();
  }
}
