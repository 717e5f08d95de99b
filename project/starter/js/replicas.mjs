/** The primary's side of replication (stage 10): the reply to PSYNC, the stream of writes, and WAIT. */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { encodeReply } from './resp.mjs';

/** An RDB file without keys: the version, the end mark, and zeros for "no checksum". */
const EMPTY_SNAPSHOT = `REDIS0009\xff${'\0'.repeat(8)}`;
/** A real replica disconnects from a primary that is silent for a minute. */
const PING_MS = 10_000;
const POLL_MS = 2;

export class Replicas {
  #id = randomBytes(20).toString('hex');
  #offset = 0;
  #lastWriteOffset = 0;
  /** @type {Map<import('node:net').Socket, number>} The offset that each replica has acknowledged. */
  #acknowledged = new Map();

  constructor() {
    setInterval(() => this.#append(['PING']), PING_MS);
  }

  /**
   * Returns the reply to PSYNC. The keys follow an empty snapshot as SETs. All replicas get those, so that an offset
   * means the same on each.
   * @param {Map<string, string>} data
   * @returns {import('./runtime.mjs').Takeover}
   */
  accept(data) {
    return (socket) => {
      const reply = `+FULLRESYNC ${this.#id} ${this.#offset}\r\n$${EMPTY_SNAPSHOT.length}\r\n${EMPTY_SNAPSHOT}`;
      socket.write(reply, 'latin1');
      this.#acknowledged.set(socket, -1);
      socket.on('close', () => this.#acknowledged.delete(socket));
      for (const [key, value] of data) this.send(['SET', key, value]);
      this.send(['PING']); // marks the end of the copy
      return ([, option, offset]) => {
        if (option?.toUpperCase() === 'ACK') this.#acknowledged.set(socket, Number(offset));
      };
    };
  }

  /** @param {string[]} args a write for every replica, such as `['SET', 'key', 'value']` */
  send(args) {
    this.#append(args);
    this.#lastWriteOffset = this.#offset;
  }

  /**
   * Returns the reply to WAIT: the number of replicas that have all writes so far. A timeout of 0 means no limit.
   * @type {(count: number, timeoutMs: number) => Promise<number>}
   */
  async wait(count, timeoutMs) {
    const target = this.#lastWriteOffset;
    const endsAt = performance.now() + (timeoutMs || Infinity);
    const confirmed = () => [...this.#acknowledged.values()].filter((offset) => offset >= target).length;
    this.#append(['REPLCONF', 'GETACK', '*']);
    while (confirmed() < count && performance.now() < endsAt) await sleep(POLL_MS);
    return confirmed();
  }

  /** @param {string[]} args */
  #append(args) {
    const bytes = Buffer.from(encodeReply(args), 'latin1');
    this.#offset += bytes.length;
    for (const socket of this.#acknowledged.keys()) socket.write(bytes);
  }
}
