/**
 * The clients of a simulated change. Half of their requests append a token that is used only once, so a key's value
 * shows which writes it has kept. The others use the keys of model.ts.
 */
import { parseRedirect } from '../../parsers/redirect.js';
import { type Reply, ReplyError } from '../../resp/reply-reader.js';
import { SimConnection } from '../../sim/clients/connection.js';
import type { Random } from '../../sim/random.js';
import type { Endpoint } from '../../sim/simulation/endpoint.js';
import type { Machine } from '../../sim/simulation/machine.js';
import type { Party } from '../../sim/simulation/network.js';
import type { Simulation } from '../../sim/simulation/simulation.js';
import { shortestHashTags } from '../../slots/hash-tags.js';
import { Model, type ModelKey, TYPES } from './model.js';

export interface Key {
  readonly name: string;
  readonly slot: number;
  readonly database: number;
  readonly acknowledged: string[];
}

interface Request {
  readonly args: readonly string[];
  readonly database: number;
  judge(reply: Reply | undefined, on: Machine): unknown;
  next(): void;
}

const WRITERS = 3;
const MAX_REDIRECTS = 16;
const TIMEOUT_MS = 3000;
/** The pause between two writes while the tool is changing something, and otherwise. */
const THINK_MS = { busy: 3, idle: 100 };

export class Writers implements Party {
  readonly name = 'writers';
  readonly address = '10.8.0.1';
  readonly aheadMs = 0;
  readonly ends = new Set<Endpoint>();
  readonly keys: Key[] = [];
  readonly model: Model;
  /** The slots that get most writes. */
  hotSlots: readonly number[] = [0];
  busyUntil = 0;
  isResting = false;
  /** The errors other than redirections, and the longest wait, since `clearErrors`. */
  errors: string[] = [];
  longestMs = 0;
  private clearedAt = 0;
  private readonly tags = shortestHashTags();
  private tokens = 0;

  constructor(
    private readonly sim: Simulation,
    private readonly random: Random,
    private readonly databases: number,
  ) {
    this.model = new Model(sim);
    for (let i = 0; i < WRITERS; i++) this.think(new Map(), random.fork());
  }

  deliver(run: () => void): void {
    run();
  }

  newKey(slot = this.random.pick(this.hotSlots)): Key {
    const name = `{${this.tags[slot]}}${this.keys.length}`;
    const key = { name, slot, database: this.random.below(this.databases), acknowledged: [] };
    this.keys.push(key);
    return key;
  }

  newModelKey(slot = this.random.pick(this.hotSlots)): ModelKey {
    const [name, database] = [`{${this.tags[slot]}}m${this.tokens++}`, this.random.below(this.databases)];
    const key = { name, slot, database, commands: this.random.pick(TYPES), items: [], pending: null };
    this.model.keys.add(key);
    return key;
  }

  /** A write that has begun earlier no longer counts either. */
  clearErrors(): void {
    [this.errors, this.longestMs, this.clearedAt] = [[], 0, this.sim.clock.now];
  }

  nextToken(): string {
    return `${this.tokens++},`;
  }

  private think(connections: Map<number, SimConnection>, random: Random): void {
    const { clock } = this.sim;
    clock.after(random.between(0, clock.now < this.busyUntil ? THINK_MS.busy : THINK_MS.idle), () => {
      const next = (): void => this.think(connections, random);
      if (this.isResting) return next();
      if (random.chance(0.5)) {
        const key = (random.chance(0.95) && this.model.pick(random)) || this.newModelKey();
        const [args, judge] = this.model.begin(key, random.pick(key.commands), this.nextToken());
        return this.send(connections, { args, database: key.database, judge, next }, random);
      }
      const [recent, token] = [this.keys.slice(-150), this.nextToken()];
      const key = recent.length === 0 || random.chance(0.1) ? this.newKey() : random.pick(recent);
      const judge = (reply: Reply | undefined): unknown => typeof reply === 'number' && key.acknowledged.push(token);
      this.send(connections, { args: ['APPEND', key.name, token], database: key.database, judge, next }, random);
    });
  }

  /** Like a client without a slot map, this asks any node first. */
  private send(
    connections: Map<number, SimConnection>,
    { args, database, judge, next }: Request,
    random: Random,
  ): void {
    const { sim } = this;
    const startedAt = sim.clock.now;
    let isOver = false;
    let asked = sim.machines[0] as Machine;
    const end = (reply: Reply | undefined): void => {
      if (isOver) return;
      isOver = true;
      judge(reply, asked);
      if (startedAt >= this.clearedAt) {
        const error = reply instanceof ReplyError ? reply.text : reply === undefined && 'no reply';
        if (error) this.errors.push(`${args[0]} ${args[1]}: ${error}`);
        this.longestMs = Math.max(this.longestMs, sim.clock.now - startedAt);
      }
      next();
    };
    const attempt = (port: number, isAsking: boolean, redirects: number): void => {
      const machine = sim.machines.find((one) => one.port === port);
      asked = machine ?? asked;
      if (connections.get(port)?.isClosed !== false)
        connections.set(port, new SimConnection(sim.network, this, machine?.address ?? '', port, () => {}));
      const connection = connections.get(port) as SimConnection;
      if (this.databases > 1) connection.send(['SELECT', String(database)], null, () => {});
      if (isAsking) connection.send(['ASKING'], null, () => {});
      connection.send(args, null, (reply: Reply) => {
        const redirect = reply instanceof ReplyError ? parseRedirect(reply.text) : null;
        if (redirect === null || redirects === MAX_REDIRECTS) end(reply);
        else if (!isOver) attempt(redirect.to.port, redirect.kind === 'ASK', redirects + 1);
      });
    };
    sim.clock.after(TIMEOUT_MS, () => end(undefined));
    // The first three machines stay in the cluster.
    const entries = sim.machines.slice(0, 3).filter(({ isRunning, isPaused }) => isRunning && !isPaused);
    if (entries.length > 0) attempt(random.pick(entries).port, false, 0);
  }
}
