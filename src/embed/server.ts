/**
 * The base class of embedded servers. Each start or restart creates a new `Instance`, which uses the same port and
 * files as the previous one.
 *
 * The subclasses are in `in-process/` and `subprocess/`.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { TYPE_NAMES } from '../keyspace/entry.js';
import type { Reply as RawReply } from '../resp/reply-reader.js';
import { fill } from './data.js';
import { SextetError } from './error.js';
import { decodeReply } from './decode-reply.js';
import { configLines } from './options.js';
import { freePorts, HOST } from './ports.js';
import type { Data, Disturbance, KeyType, Reply, Server, ServerOptions } from './public.js';

export type CommandArg = string | number | Uint8Array;

/** One run of a server, from start to exit. */
export interface Instance {
  readonly isPaused: boolean;
  /** Resolves when the dataset has been loaded. */
  readonly loaded: Promise<void>;
  /** Called when the instance has stopped, for any reason. */
  onStop: () => void;
  /** Executes a command and resolves with the undecoded reply. */
  execute(args: readonly CommandArg[]): Promise<RawReply>;
  /** Sends MONITOR and passes each line of its output to `onLine`. Resolves once monitoring is active. */
  monitor(onLine: (line: string) => void): Promise<unknown>;
  disturb(command: string, disturbance: Disturbance): void;
  /** Removes the faults that `disturb` injected. */
  clearDisturbances(): void;
  pause(): void;
  resume(): void;
  /** Stops the instance immediately, without saving. */
  stop(): void;
}

const KEY_TYPES: readonly KeyType[] = Object.values(TYPE_NAMES);
const SCAN_COUNT = 10_000;
const MAX_ATTEMPTS = 5;
const RETRY_DELAY_MS = 50;
/** Matches the timestamp, database and client address at the start of a MONITOR line. */
const MONITOR_PREFIX = /^\S+ \[.*?\] /;

export abstract class TestServer<I extends Instance = Instance> implements Server {
  readonly host = HOST;
  port: number;
  abstract readonly log: readonly string[];
  protected instance: I | null = null;

  constructor(
    private readonly random: () => number,
    private readonly options: ServerOptions,
  ) {
    this.port = options.port ?? 0;
  }

  /** Starts a new instance and resolves once it is listening. Rejects if startup fails. */
  protected abstract startInstance(conf: string): Promise<I>;

  abstract advance(ms: number): Promise<void>;

  get url(): string {
    return `redis://${this.host}:${this.port}`;
  }

  /** Extra redis.conf lines. They come before the user's configuration, so the user can override them. */
  protected get extraConfig(): readonly string[] {
    return [];
  }

  get isRunning(): boolean {
    return this.instance !== null;
  }

  /** True while the server is running and not paused. */
  get isActive(): boolean {
    return this.instance?.isPaused === false;
  }

  /**
   * Starts the server, retrying if the port is in use. A port can stay in use briefly after it is closed, because a
   * child process that is being spawned holds copies of this process's sockets.
   */
  async start(): Promise<void> {
    const isAnyPort = this.port === 0;
    for (let attempt = 1; this.instance === null; attempt++) {
      if (isAnyPort) [this.port = 0] = await freePorts(1, this.random);
      try {
        await keepAlive(this.startAndLoad());
      } catch (error) {
        if (attempt === MAX_ATTEMPTS || !isPortInUse(error)) throw error;
        await keepAlive(pause(RETRY_DELAY_MS));
      }
    }
  }

  private async startAndLoad(): Promise<void> {
    const defaults = [`port ${this.port}`, `bind ${HOST}`, 'save ""', ...this.extraConfig];
    const instance = await this.startInstance([...defaults, ...configLines(this.options)].join('\n'));
    this.instance = instance;
    instance.onStop = () => {
      if (this.instance === instance) this.instance = null; // a newer instance may already be running
    };
    await instance.loaded.catch((error) => {
      instance.onStop();
      throw error;
    });
  }

  private get running(): I {
    if (this.instance === null)
      throw new SextetError(
        'NOT_RUNNING',
        `The server at ${this.url} is not running. Call restart() to start it again.`,
      );
    return this.instance;
  }

  async command(...args: readonly CommandArg[]): Promise<Reply> {
    return decodeReply(await this.rawCommand(...args));
  }

  async rawCommand(...args: readonly CommandArg[]): Promise<RawReply> {
    return keepAlive(this.running.execute(args));
  }

  async keys(): Promise<Map<string, KeyType>> {
    const keys = new Map<string, KeyType>();
    for (const type of KEY_TYPES) {
      let cursor = '0';
      do {
        const page = (await this.command('SCAN', cursor, 'COUNT', SCAN_COUNT, 'TYPE', type)) as [string, string[]];
        cursor = page[0];
        for (const key of page[1]) keys.set(key, type);
      } while (cursor !== '0');
    }
    return keys;
  }

  async monitor(): Promise<readonly string[]> {
    const lines: string[] = [];
    await keepAlive(this.running.monitor((line) => void lines.push(line.replace(MONITOR_PREFIX, ''))));
    return lines;
  }

  fill(data: Data): Promise<void> {
    return fill(data, () => this);
  }

  clearDisturbances(): void {
    this.instance?.clearDisturbances();
  }

  async clear(): Promise<void> {
    this.clearDisturbances();
    await this.command('FLUSHALL');
    await this.command('FUNCTION', 'FLUSH');
  }

  disturb(command: string, disturbance: Disturbance): void {
    this.running.disturb(command, disturbance);
  }

  pause(): void {
    this.instance?.pause();
  }

  resume(): void {
    this.instance?.resume();
  }

  kill(): void {
    this.instance?.stop();
  }

  async restart(): Promise<void> {
    this.resume();
    if (this.instance !== null) await this.command('SAVE');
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

/** Returns true if the error says that the server's port is in use. */
export function isPortInUse(error: unknown): boolean {
  return String(error).includes('Address already in use');
}

/**
 * Keeps the process alive until `work` settles. This is needed because an embedded server unrefs all of its timers and
 * sockets.
 */
export async function keepAlive<T>(work: Promise<T>): Promise<T> {
  const timer = setInterval(() => {}, 1000);
  try {
    return await work;
  } finally {
    clearInterval(timer);
  }
}
