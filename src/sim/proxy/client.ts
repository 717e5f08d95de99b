/**
 * A client that takes the proxy for a standalone server. It pipelines requests on keys of its own and checks every
 * reply. If a reply takes too long, it leaves and carries on over a new connection.
 */
import { type Reply, ReplyError } from '../../resp/reply-reader.js';
import { SimConnection } from '../clients/connection.js';
import type { Random } from '../random.js';
import type { Endpoint } from '../simulation/endpoint.js';
import type { Machine } from '../simulation/machine.js';
import type { Party } from '../simulation/network.js';
import { INVARIANTS, type Write, type WriteWatcher } from './invariants.js';

/** Two hash tags for each of three primaries. */
export const TAGS = ['{b}', '{f}', '{c}', '{g}', '{a}', '{d}'];
const MAX_PENDING = 40;
/**
 * The errors of docs/operate/PROXY.md that promise that nothing has run, and the nodes' errors for a full disk or
 * memory.
 */
const REFUSAL = /^(EXECABORT .*)?((CLUSTERDOWN|TRYAGAIN) The command was not executed|MISCONF|OOM)/;

interface Request {
  readonly sentAt: number;
  readonly writes: readonly Write[];
}

export class PipeliningClient implements Party {
  readonly name: string;
  readonly address: string;
  readonly aheadMs = 0;
  readonly ends = new Set<Endpoint>();
  readonly keys: readonly string[];
  private connection: SimConnection | null = null;
  private readonly pending: Request[] = [];
  private isStopped = false;
  private expectsErrors = true;

  constructor(
    private readonly proxy: Machine,
    private readonly watcher: WriteWatcher,
    private readonly random: Random,
    index: number,
    private readonly timeoutMs: number,
  ) {
    this.name = `proxy-client-${index + 1}`;
    this.address = `10.0.9.${index + 11}`;
    this.keys = TAGS.flatMap((tag) => this.keysWith(tag));
  }

  get isIdle(): boolean {
    return this.pending.length === 0;
  }

  deliver(run: () => void): void {
    run();
  }

  /** Sends bursts of requests until `stop` is called. */
  work(): void {
    const { random, pending } = this;
    const { clock } = this.proxy.sim;
    if (this.isStopped) return;
    if (clock.now - (pending[0]?.sentAt ?? clock.now) > this.timeoutMs) this.leave();
    const tag = random.pick(TAGS);
    for (let left = random.pick([1, 1, 3, 8]); left > 0 && pending.length < MAX_PENDING; left--)
      this.act(random.chance(0.7) ? tag : random.pick(TAGS));
    if (Number.isFinite(this.timeoutMs) && random.chance(0.03)) this.leave();
    clock.after(random.between(0, random.chance(0.3) ? 4 : 600), () => this.work());
  }

  stop(): void {
    this.isStopped = true;
  }

  /** Closes or resets the connection without reading the replies that are due. */
  leave(): void {
    const { connection, proxy } = this;
    if (!this.isIdle) proxy.sim.trace.note(`${this.name} leaves with ${this.pending.length} requests unanswered`);
    for (const [i, { writes }] of this.pending.splice(0).entries())
      for (const write of writes) this.watcher.abandon(write, i > 0);
    this.connection = null;
    if (this.random.chance(0.3)) proxy.sim.network.reset(this, proxy.name);
    connection?.close();
  }

  /** Reads and writes all keys. No request may fail, and the values must be those that `storedAt` returns now. */
  verify(storedAt: (key: string) => string | null): void {
    this.expectsErrors = false;
    this.send(['MGET', ...this.keys], is(this.keys.map(storedAt)));
    this.write('MSET', this.keys);
  }

  private keysWith(tag: string): string[] {
    return [`${tag}${this.name}:1`, `${tag}${this.name}:2`];
  }

  private act(tag: string): void {
    const { random } = this;
    const inSlot = this.keysWith(tag);
    const several = random.chance(0.5) ? inSlot : random.shuffle(this.keys).slice(0, 3);
    const draw = random.below(100);
    if (draw < 50) this.write('SET', [random.pick(inSlot)]);
    else if (draw < 70) this.read('GET', [random.pick(inSlot)]);
    else if (draw < 78) this.write('MSET', several);
    else if (draw < 85) this.read('MGET', several);
    else if (draw < 94) this.transact(inSlot, random.chance(0.3));
    else if (draw < 96) this.send(['BLPOP', `${tag}empty`, '0.05'], is(null));
    else this.send(['PING', `${this.watcher.nextId}`], is(`${this.watcher.nextId}`));
  }

  private write(command: string, keys: readonly string[]): void {
    const writes = keys.map((key) => this.watcher.begin(key));
    this.send([command, ...writes.flatMap(({ key, value }) => [key, value])], is('OK'), writes);
  }

  /** A failover may lose writes, so any earlier value of a key is valid. */
  private read(command: string, keys: readonly string[]): void {
    const { nextId } = this.watcher;
    this.send([command, ...keys], (reply) => {
      const values = command === 'GET' ? [reply] : reply;
      if (!Array.isArray(values) || values.length !== keys.length) return false;
      return keys.every((key, i) => values[i] === null || this.watcher.isReadable(key, String(values[i]), nextId));
    });
  }

  private transact(keys: readonly string[], isWatched: boolean): void {
    const writes = keys.map((key) => this.watcher.begin(key));
    const isResult = is([...writes.map(() => 'OK'), writes.map(({ value }) => value)]);
    if (isWatched) this.send(['WATCH', ...keys], is('OK'));
    this.send(['MULTI'], is('OK'));
    for (const { key, value } of writes) this.send(['SET', key, value], is('QUEUED'));
    this.send(['MGET', ...keys], is('QUEUED'));
    this.send(['EXEC'], (reply) => (reply === null ? isWatched : isResult(reply)), writes);
  }

  private send(args: readonly string[], isRight: (reply: Reply) => boolean, writes: readonly Write[] = []): void {
    const { watcher } = this;
    const { sim } = this.proxy;
    this.pending.push({ sentAt: sim.clock.now, writes });
    this.connection ??= this.connect();
    this.connection.send(args, null, (reply) => {
      this.pending.shift();
      const describe = (): string => `${args.join(' ')} returns ${JSON.stringify(plain(reply))}`;
      if (sim.trace.isEnabled) sim.trace.addLine(this.name, describe());
      const isError = reply instanceof ReplyError;
      if (isError && !this.expectsErrors) sim.violate(INVARIANTS.live, describe());
      else if (isError && reply.code === 'UNKNOWNOUTCOME') watcher.counts.unknown += writes.length;
      else if (isError ? !REFUSAL.test(reply.text) : !isRight(reply)) sim.violate(INVARIANTS.replies, describe());
      else if (isError || reply === null) for (const write of writes) watcher.refuse(write);
      else for (const write of writes) watcher.acknowledge(write);
    });
  }

  private connect(): SimConnection {
    const { sim, address, port } = this.proxy;
    return new SimConnection(sim.network, this, address, port, () => {
      if (this.connection !== null) sim.violate(INVARIANTS.live, `the proxy has disconnected ${this.name}`);
    });
  }
}

function is(expected: unknown): (reply: Reply) => boolean {
  return (reply) => JSON.stringify(plain(reply)) === JSON.stringify(expected);
}

function plain(reply: Reply): unknown {
  if (Array.isArray(reply)) return reply.map(plain);
  return reply instanceof ReplyError ? `-${reply.text}` : (reply?.toString() ?? null);
}
