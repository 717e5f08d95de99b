/**
 * The base class of embedded servers. A server runs any number of instances in sequence, all with the same port and
 * files.
 *
 *   start ▸ instance ▸ kill ▸ restart ▸ instance ▸ close
 *
 * The subclasses are in `in-process/` and `subprocess/`.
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

/** One run of a server, from start to exit. */
export interface Life {
  readonly isPaused: boolean;
  /** Resolves when the dataset has been loaded. */
  readonly loaded: Promise<void>;
  /** Called when the instance has stopped, for any reason. */
  onEnd: () => void;
  /** Executes a command and resolves with the undecoded reply. */
  say(words: readonly Word[]): Promise<RawReply>;
  /** Resolves once MONITOR is active. */
  monitor(hear: (line: string) => void): Promise<unknown>;
  disturb(command: string, how: Disturbance): void;
  /** Cancels pending `disturb` calls. */
  calm(): void;
  pause(): void;
  resume(): void;
  /** Stops the instance immediately, without saving. */
  end(): void;
}

const KEY_TYPES: readonly KeyType[] = Object.values(TYPE_NAMES);
const SCANNED_AT_ONCE = 10_000;
const TRIES = 5;
const TRIED_AGAIN_MS = 50;
/** Matches the timestamp, database and client address at the start of a MONITOR line. */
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

  /** Resolves with a new instance once it listens, or rejects with the reason it cannot start. */
  protected abstract begin(conf: string): Promise<L>;

  abstract advance(ms: number): Promise<void>;

  get url(): string {
    return `redis://${this.host}:${this.port}`;
  }

  /** Extra redis.conf lines. They precede the user's, which can therefore override them. */
  protected get lines(): readonly string[] {
    return [];
  }

  get isRunning(): boolean {
    return this.life !== null;
  }

  /** True while the server is running and not paused. */
  get isAwake(): boolean {
    return this.life?.isPaused === false;
  }

  /** Retries if the port is in use: a child process that is being spawned briefly holds copies of closed sockets. */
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
      if (this.life === life) this.life = null; // a newer instance may already be running
    };
    await life.loaded.catch((error) => {
      life.onEnd();
      throw error;
    });
  }

  private get running(): L {
    if (this.life === null)
      throw new TestError(`The server at ${this.url} is not running. Call restart() to start it again.`);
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

/** Whether a server failed to start because its port is in use. */
export function isTaken(error: unknown): boolean {
  return String(error).includes('Address already in use');
}

/** Keeps the process alive until `work` settles. All other timers and sockets of an embedded server are unref'd. */
export async function awake<T>(work: Promise<T>): Promise<T> {
  const hold = setInterval(() => {}, 1000);
  try {
    return await work;
  } finally {
    clearInterval(hold);
  }
}
