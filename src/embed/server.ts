/**
 * A server of a test, wherever it runs: any number of lives, one after the other, on the same port and with the same
 * files.
 *
 *   start ▸ life ▸ kill ▸ restart ▸ life ▸ close
 *
 * `inside/` has those that run in the process of the test, `apart/` those with processes of their own.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { TYPE_NAMES } from '../keyspace/entry.js';
import type { Reply as RawReply } from '../resp/reply-reader.js';
import { fill } from './data.js';
import { TestError } from './error.js';
import { plain } from './plain.js';
import { freePorts, HOST } from './ports.js';
import type { Config, Data, Disturbance, KeyType, Reply, Server, ServerOptions } from './public.js';

export type Word = string | number | Uint8Array;

/** A server from its start to its end. */
export interface Life {
  readonly isPaused: boolean;
  /** Resolves when it has read its data. Until then it answers commands as Redis does: LOADING. */
  readonly loaded: Promise<void>;
  /** Called when it has ended, in whatever way. */
  onEnd: () => void;
  /** Resolves with the reply as it came, in bytes. */
  say(words: readonly Word[]): Promise<RawReply>;
  /** Resolves when the server tells of each command that is run. */
  monitor(hear: (line: string) => void): Promise<unknown>;
  disturb(command: string, how: Disturbance): void;
  /** Ends what `disturb` has begun. */
  calm(): void;
  pause(): void;
  resume(): void;
  /** Ends it at once. */
  end(): void;
}

const KEY_TYPES: readonly KeyType[] = Object.values(TYPE_NAMES);
const SCANNED_AT_ONCE = 10_000;
const TRIES = 5;
const TRIED_AGAIN_MS = 50;
/** The time, the database and the client in a line of MONITOR. */
const BEFORE_COMMAND = /^\S+ \[.*?\] /;

export abstract class TestServer<L extends Life = Life> implements Server {
  readonly host = HOST;
  port: number;
  abstract readonly log: readonly string[];
  protected life: L | null = null;

  constructor(
    private readonly random: () => number,
    private readonly options: ServerOptions,
  ) {
    this.port = options.port ?? 0;
  }

  /** Resolves with a server that listens; throws the reason where it cannot. */
  protected abstract begin(conf: string): Promise<L>;

  abstract advance(ms: number): Promise<void>;

  get url(): string {
    return `redis://${this.host}:${this.port}`;
  }

  /** Lines of redis.conf that go before those of the user. */
  protected get lines(): readonly string[] {
    return [];
  }

  get isRunning(): boolean {
    return this.life !== null;
  }

  /** True while it runs and does not stand still. */
  get isAwake(): boolean {
    return this.life?.isPaused === false;
  }

  /** A process that is just being started holds our old sockets for a moment, so a port may be free only then. */
  async start(): Promise<void> {
    const isAnyPort = this.port === 0;
    for (let tries = 1; this.life === null; tries++) {
      if (isAnyPort) [this.port = 0] = await freePorts(1, this.random);
      try {
        await awake(this.live());
      } catch (error) {
        if (tries === TRIES || !isTaken(error)) throw error;
        await awake(pause(TRIED_AGAIN_MS));
      }
    }
  }

  private async live(): Promise<void> {
    const ours = [`port ${this.port}`, `bind ${HOST}`, 'save ""', ...this.lines];
    const life = await this.begin([...ours, ...linesOf(this.options.config ?? {})].join('\n'));
    this.life = life;
    life.onEnd = () => {
      if (this.life === life) this.life = null; // else the next one has begun
    };
    await life.loaded.catch((error) => {
      life.onEnd();
      throw error;
    });
  }

  private get running(): L {
    if (this.life === null) throw new TestError(`${this.url} does not run`);
    return this.life;
  }

  async command(...words: readonly Word[]): Promise<Reply> {
    return plain(await this.rawCommand(...words));
  }

  async rawCommand(...words: readonly Word[]): Promise<RawReply> {
    return awake(this.running.say(words));
  }

  async keys(): Promise<Map<string, KeyType>> {
    const keys = new Map<string, KeyType>();
    for (const type of KEY_TYPES) {
      let cursor = '0';
      do {
        const page = (await this.command('SCAN', cursor, 'COUNT', SCANNED_AT_ONCE, 'TYPE', type)) as [string, string[]];
        cursor = page[0];
        for (const key of page[1]) keys.set(key, type);
      } while (cursor !== '0');
    }
    return keys;
  }

  async monitor(): Promise<readonly string[]> {
    const lines: string[] = [];
    await awake(this.running.monitor((line) => void lines.push(line.replace(BEFORE_COMMAND, ''))));
    return lines;
  }

  fill(data: Data): Promise<void> {
    return fill(data, () => this);
  }

  calm(): void {
    this.life?.calm();
  }

  async clear(): Promise<void> {
    this.calm();
    await this.command('FLUSHALL');
    await this.command('FUNCTION', 'FLUSH');
  }

  disturb(command: string, how: Disturbance): void {
    this.running.disturb(command, how);
  }

  pause(): void {
    this.life?.pause();
  }

  resume(): void {
    this.life?.resume();
  }

  kill(): void {
    this.life?.end();
  }

  async restart(): Promise<void> {
    this.resume();
    if (this.life !== null) await this.command('SAVE');
    this.kill();
    await this.start();
  }

  async close(): Promise<void> {
    this.kill();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

function linesOf(config: Config): string[] {
  return Object.entries(config).flatMap(([name, value]) => {
    const values = Array.isArray(value) ? value : [value];
    return values.map((each) => `${name} ${wordFor(each)}`);
  });
}

function wordFor(value: string | number | boolean): string {
  if (typeof value === 'boolean') return value ? 'yes' : 'no';
  return value === '' ? '""' : String(value);
}

/** Whether a server could not start because somebody else has its port. */
export function isTaken(error: unknown): boolean {
  return String(error).includes('Address already in use');
}

/** Keeps the process alive while somebody waits: nothing else of ours does. */
export async function awake<T>(work: Promise<T>): Promise<T> {
  const hold = setInterval(() => {}, 1000);
  try {
    return await work;
  } finally {
    clearInterval(hold);
  }
}
