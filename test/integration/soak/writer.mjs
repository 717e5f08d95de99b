/**
 * A cluster client that writes to one hash tag at a limited rate.
 *
 * It sends a write again only if the node has refused it. After a broken connection the outcome is unknown, and the
 * write is not repeated. So only a server can cause a duplicate.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { decode, ReplyError } from '../../support/resp.mjs';
import { ledgersOf } from './writes.mjs';

const REFUSALS = new Set(['MOVED', 'ASK', 'TRYAGAIN', 'CLUSTERDOWN', 'LOADING', 'READONLY', 'UNBLOCKED', 'MASTERDOWN']);
const MAX_TRIES = 4;

export class Writer {
  stats = { acknowledged: 0, refused: 0, unknown: 0 };
  /** Error replies that no fault explains. */
  errors = [];
  /** The ledger IDs of the current round that were acknowledged, and those that were refused at every try. */
  acknowledged = [];
  refused = [];
  #clients = new Map();
  #nextId = 1;
  #isRunning = false;
  #done = null;
  #node;

  constructor({ nodes, tag, slot, writes, intervalMs }) {
    Object.assign(this, { nodes, tag, slot, writes, intervalMs });
    this.#node = nodes[0];
  }

  start(generation, random) {
    [this.acknowledged, this.refused] = [[], []];
    this.#isRunning = true;
    this.#done = this.#run(ledgersOf(this.tag, generation), random);
  }

  /** Resolves when no write is in flight. */
  stop() {
    this.#isRunning = false;
    return this.#done;
  }

  async #run(ledgers, random) {
    while (this.#isRunning) {
      const { key, write } = ledgers[random(ledgers.length)];
      const id = String(this.#nextId++);
      const outcome = await this.send(write(key, id));
      if (outcome !== 'unknown') this[outcome].push(`${key} ${id}`);
      await this.send(this.writes[random(this.writes.length)](this.tag, random));
      await sleep(2 * this.intervalMs);
    }
  }

  /** Sends one command or transaction. Returns 'acknowledged', 'refused' or 'unknown'. */
  async send(commands) {
    const outcome = await this.#follow(commands);
    this.stats[outcome]++;
    return outcome;
  }

  async #follow(commands) {
    let askedNode = null;
    for (let tries = 0; tries < MAX_TRIES; tries++) {
      const node = askedNode ?? this.#node;
      if (node.server.hasExited()) {
        this.#node = this.nodes[(this.nodes.indexOf(node) + 1) % this.nodes.length];
        break;
      }
      if (this.#clients.get(node)?.isClosed !== false) this.#clients.set(node, node.connect());
      const request = askedNode === null ? commands : [['ASKING'], ...commands];
      const frames = await this.#clients
        .get(node)
        .pipeline(request)
        .catch(() => null);
      if (frames === null) return 'unknown';
      const replies = frames.slice(-commands.length).map((frame) => decode(frame));
      const error = replies.find((reply) => reply instanceof ReplyError);
      if (error === undefined) {
        const inner = replies.flat().filter((reply) => reply instanceof ReplyError && !/exists/.test(reply.message));
        this.errors.push(...inner.map(({ message }) => `${node.name}: ${message}`));
        return 'acknowledged';
      }
      const [code, , address] = error.message.replace(/^EXECABORT .* because of: /, '').split(' ');
      if (!REFUSALS.has(code)) this.errors.push(`${node.name}: ${commands.flat().slice(0, 3)}: ${error.message}`);
      if (code !== 'MOVED' && code !== 'ASK') break;
      const target = this.nodes.find(({ announcedPort }) => address.endsWith(`:${announcedPort}`));
      askedNode = code === 'ASK' ? target : null;
      if (code === 'MOVED') this.#node = target;
    }
    return 'refused';
  }
}
