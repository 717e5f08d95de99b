/**
 * The replica's side of replication: the handshake, the stream of writes and the acknowledgements. It reconnects until
 * it is closed. It skips the primary's snapshot, so it delivers only the writes that follow the handshake.
 */
import { createConnection } from 'node:net';
import { encodeReply, ProtocolError, parseCommand } from './resp.mjs';
import { readMessages } from './runtime.mjs';

/** After a snapshot of this size, which `Replicas` sends, the keys follow as SETs up to the first PING. */
const EMPTY_SNAPSHOT_SIZE = 18;

export class Replication {
  /** The position in the primary's stream, in bytes. */
  offset = 0;
  /** True once the primary's whole copy has arrived, even if the connection was lost later. */
  hasSynced = false;
  #isStreaming = false;
  #socket;
  #timer;

  /**
   * @param {{ ip: string, port: number }} primary
   * @param {number} myPort
   * @param {(args: string[]) => void} onWrite receives commands such as `['SET', 'key', 'value']`
   */
  constructor(primary, myPort, onWrite) {
    this.primary = primary;
    this.myPort = myPort;
    this.onWrite = onWrite;
    this.#connect();
    this.#timer = setInterval(() => (this.#socket.destroyed ? this.#connect() : this.#acknowledge()), 1000);
  }

  close() {
    clearInterval(this.#timer);
    this.#socket.destroy();
  }

  #connect() {
    this.#isStreaming = false;
    this.#socket = createConnection(this.primary.port, this.primary.ip);
    this.#send('REPLCONF', 'listening-port', String(this.myPort));
    readMessages(
      this.#socket,
      (bytes) => (this.#isStreaming ? parseCommand(bytes) : parseHandshake(bytes)),
      (words, size) => (this.#isStreaming ? this.#onCommand(words, size) : this.#onHandshake(words)),
    );
  }

  /** @param {string[]} words */
  #onHandshake(words) {
    const [first] = words;
    if (first.startsWith('-')) throw new ProtocolError(`the primary refuses to replicate: ${words.join(' ')}`);
    if (first === '+OK') this.#send('PSYNC', '?', '-1');
    if (first === '+FULLRESYNC') this.offset = Number(words[2]);
    if (first.startsWith('$')) {
      console.log(`Replicating port ${this.primary.port}. Any keys in its snapshot are skipped.`);
      this.#isStreaming = true;
      if (Number(first.slice(1)) !== EMPTY_SNAPSHOT_SIZE) this.hasSynced = true;
      this.#acknowledge();
    }
  }

  /** @type {(args: string[], size: number) => void} */
  #onCommand(args, size) {
    const name = args[0].toUpperCase();
    if (name === 'REPLCONF') this.#acknowledge();
    else if (name === 'PING') this.hasSynced = true;
    else if (name !== 'SELECT') this.onWrite(args);
    this.offset += size;
  }

  #acknowledge() {
    if (this.#isStreaming) this.#send('REPLCONF', 'ACK', String(this.offset));
  }

  /** @param {string[]} args */
  #send(...args) {
    this.#socket.write(encodeReply(args));
  }
}

/**
 * Returns the words of the first line and its size. The size of a `$length` line includes the snapshot after it.
 * @type {(bytes: Buffer) => [string[], number] | null}
 */
function parseHandshake(bytes) {
  const end = bytes.indexOf('\n') + 1;
  const line = bytes.toString('latin1', 0, end).trim();
  const size = end + (line.startsWith('$') ? Number(line.slice(1)) : 0);
  return end > 0 && size <= bytes.length ? [line.split(' '), size] : null;
}
