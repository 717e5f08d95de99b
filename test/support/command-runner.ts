/**
 * Runs command handlers directly on a keyspace, without a node or a network, and returns the raw reply.
 *
 *   const server = new CommandRunner();
 *   server.run('SET', 'k', 'v')        → '+OK\r\n'
 *   server.now += 1000                 the only way to advance the clock
 *   server.events                      → ['set 0 k']: the keyspace events of the last command
 *
 * Only the command name and arity are checked. Redirects, ACLs and maxmemory belong to the dispatcher.
 */
import { ERRORS, wrongArity } from '../../src/base/errors.js';
import { DEFAULT_PROFILE } from '../../src/base/profiles.js';
import type { ServerApi } from '../../src/commands/server/api.js';
import type { DebugApi } from '../../src/commands/server/debug/switches.js';
import type { SavingApi } from '../../src/commands/server/saving.js';
import type { NodeApi, Session } from '../../src/commands/handler.js';
import { CommandTable } from '../../src/commands/table.js';
import { Engine } from '../../src/keyspace/engine.js';
import { EVENT_NAME, type KeyObserver } from '../../src/keyspace/events.js';
import { ALL_GROUPS, BUILTIN_MODULES } from '../../src/modules/builtin.js';
import { Dumps } from '../../src/persistence/dump.js';
import { Request } from '../../src/resp/request.js';
import { ReplyWriter } from '../../src/resp/writer.js';
import { seeded } from '../golden/seeded.mjs';

const TABLE = new CommandTable(ALL_GROUPS);
/** An arbitrary time on a whole second, late enough that tests can use timestamps in the past. */
export const START_MS = 1_700_000_000_000;

export class CommandRunner implements KeyObserver {
  readonly engine: Engine;
  readonly reply: ReplyWriter;
  readonly session: Session;
  events: string[] = [];
  readonly settings = { rdbcompression: true, sanitizeDumpPayload: 'no' as const };
  private readonly random = seeded(1);

  constructor(databaseCount = 16, overrides: Partial<NodeApi> = {}) {
    const { profile = DEFAULT_PROFILE } = overrides;
    this.reply = new ReplyWriter(profile);
    this.engine = new Engine({
      databaseCount,
      hashKey: [0x1234_5678, 0x0fed_cba9],
      random: this.random,
      profile,
      modules: BUILTIN_MODULES,
    });
    this.engine.setClock(START_MS);
    this.engine.observer = this;
    const dumps = new Dumps(this.engine, this.settings);
    const debug = stubOf<DebugApi>('DEBUG', { switches: new Map() });
    const api = {
      engine: this.engine,
      dumps,
      profile,
      table: profile === DEFAULT_PROFILE ? TABLE : new CommandTable(ALL_GROUPS, profile),
      modules: [],
      isCluster: false,
      hasUpstashSyntax: false,
      isReplica: false,
      log: () => {},
      server: stubOf<ServerApi>('the server', { saving: NO_FILE, debug }),
      ...overrides,
    };
    this.session = sessionOn(stubOf<NodeApi>('the node', api));
  }

  get now(): number {
    return this.engine.now;
  }

  set now(ms: number) {
    this.engine.setClock(ms);
  }

  get db() {
    return this.engine.database(this.session.database);
  }

  /** Runs a command and returns the reply as a latin1 string. */
  run(...args: readonly (string | Uint8Array)[]): string {
    return this.runBytes(args).toString('latin1');
  }

  runBytes(args: readonly (string | Uint8Array)[]): Buffer {
    const { reply, session } = this;
    const request = Request.of(...args);
    this.events = [];
    reply.pos = reply.from = 0;
    reply.resp = session.resp;
    this.dispatch(request);
    if (process.env.SEXTET_FORCE_COMPACTION === '1') this.engine.compactor.forceStep();
    return Buffer.from(reply.buf.subarray(0, reply.pos));
  }

  private dispatch(request: Request): void {
    const { reply, session } = this;
    const table = session.node.table as typeof TABLE;
    const command = table.commands[(request.command = table.find(request))];
    if (command === undefined) {
      if (!this.runFallback(request)) reply.error(`ERR unknown command '${request.text(0)}'`);
      return;
    }
    const { arity } = command;
    if (arity > 0 ? request.argc !== arity : request.argc < -arity) return reply.error(wrongArity(command.name));
    command.run(request, reply, this.db, session);
  }

  /** Fallbacks for SELECT and FLUSHALL, in case the command table does not have them. */
  private runFallback(request: Request): boolean {
    if (request.is(0, 'select')) {
      const index = Number(request.text(1));
      if (index >= this.engine.databaseCount) this.reply.error(ERRORS.DB_OUT_OF_RANGE);
      else this.session.database = index;
    } else if (request.is(0, 'flushall')) this.engine.flushAll();
    else return false;
    this.reply.ok();
    return true;
  }

  keyChanged(database: number, bytes: Uint8Array, offset: number, length: number, event: number): void {
    this.events.push(`${EVENT_NAME[event]} ${database} ${keyText(bytes, offset, length)}`);
  }

  keyExpired(database: number, bytes: Uint8Array, offset: number, length: number): void {
    this.events.push(`expired ${database} ${keyText(bytes, offset, length)}`);
  }

  keyMissed(database: number, bytes: Uint8Array, offset: number, length: number): void {
    this.events.push(`keymiss ${database} ${keyText(bytes, offset, length)}`);
  }

  replacing(database: number, other: number | null): void {
    this.events.push(`replacing ${database} ${other}`);
  }
}

function keyText(bytes: Uint8Array, offset: number, length: number): string {
  return Buffer.from(bytes.subarray(offset, offset + length)).toString('latin1');
}

/** FLUSHALL calls `flushed`. */
const NO_FILE = stubOf<SavingApi>('the file', { flushed: () => {} });

/** Creates a stub that throws when a test reads a property that was not provided. */
export function stubOf<T extends object>(name: string, parts: Partial<T>): T {
  return new Proxy(parts, {
    get(target, property) {
      if (!(property in target)) throw new Error(`the stub of ${name} has no ${String(property)}`);
      return Reflect.get(target, property);
    },
  }) as T;
}

function sessionOn(node: NodeApi): Session {
  return stubOf<Session>('the session', {
    id: 1,
    node,
    name: '',
    database: 0,
    resp: 2,
    transaction: null,
    isSubscribed: false,
    noTouch: false,
    fromPrimary: false,
    mayReadAllKeys: () => true,
  });
}
