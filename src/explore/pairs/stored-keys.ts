/**
 * Reads the keys of every database once, and after that only those that a run has written. The cost of a run therefore
 * does not grow with the seeded data.
 */
import { isUtf8 } from 'node:buffer';
import { latin1Of } from '../../base/bytes.js';
import { keyCountsOf, parseInfo } from '../../parsers/info.js';
import type { Database } from '../../keyspace/database.js';
import { replaceListener } from '../../keyspace/key-feed.js';
import type { Reply } from '../../resp/reply-reader.js';
import { isIdentifier } from '../../embed/check/key-patterns.js';
import { bytesOf, type CommandArgs, type CommandRunner, executeAll, listOf } from '../../embed/connection.js';
import type { EmbeddedServer } from '../../embed/in-process/server.js';
import { LENGTH_COMMANDS } from '../length-commands.js';
import { type Change, MAX_PARTS, type Part } from './contents.js';
import { parseBody } from './pattern.js';
import type { Stored } from './stores.js';

interface Key extends Stored {
  /** Undefined if the type is unknown or the key is too large. */
  readonly reply: Reply | undefined;
}

/** By `database:name`. */
type Keys = Map<string, Key>;

const MAX_STRING_BYTES = 1 << 20;
/** What Bull and BullMQ keep here depends on when a worker was idle. The key `id` identifies such a queue. */
const QUEUE_BOOKKEEPING = /:(events|marker|meta|stalled|stalled-check|pc)$/;

const whole = (reply: Reply): Part[] => [['', valueIn(reply)]];
const READERS: Readonly<Record<string, readonly [command: CommandArgs, parts: (reply: Reply) => Part[]]>> = {
  string: [['GET'], whole],
  'ReJSON-RL': [['JSON.GET'], whole],
  list: [['LRANGE', 0, -1], whole],
  hash: [['HGETALL'], fieldsIn],
  set: [['SMEMBERS'], (reply) => listOf(reply).map((member) => [textIn(member), valueIn(member)])],
  zset: [
    ['ZRANGE', 0, -1, 'WITHSCORES'],
    (reply) => fieldsIn(reply).map(([member, score]) => [member, { member: parseBody(member!), score }]),
  ],
  // The ID of an entry is a time.
  stream: [
    ['XRANGE', '-', '+'],
    (reply) => listOf(reply).map((entry) => [null, Object.fromEntries(fieldsIn(listOf(entry)[1]!))]),
  ],
};

export class StoredKeys {
  private initial: Keys = new Map();
  /** The initial keys without a TTL, added up by the names that `compareCounts` cannot tell apart. */
  private initialCounts: Stored[] = [];
  /** Null once a command has changed keys without naming them, as FLUSHALL does. */
  private written: Set<string> | null = new Set();
  private readonly note = (db: Database, e: number): void =>
    void this.written?.add(`${db.index}:${latin1Of(db.bytes(e), db.keyOffset(e), db.keyLength(e))}`);
  private readonly noteAll = (): void => void (this.written = null);
  private readonly listener = {
    ...{ changed: this.note, willChange: this.note, removed: this.note },
    ...{ flushed: this.noteAll, swapped: this.noteAll, slotDropped: this.noteAll },
  };

  constructor(
    private readonly server: EmbeddedServer,
    private readonly isIgnored: (name: string) => boolean,
    private readonly isStrict: boolean,
  ) {}

  async load(): Promise<void> {
    this.initial = await this.read(null);
    const totals = new Map<string, Stored>();
    for (const [id, { name, type, size, hasTtl }] of this.initial) {
      if (hasTtl || this.isBookkeeping(id, this.initial)) continue;
      const pattern = name.replace(/[^:]+/g, (word) => (isIdentifier(word) ? '*' : word));
      totals.set(type + pattern, { name: pattern, type, size: size + (totals.get(type + pattern)?.size ?? 0) });
    }
    this.initialCounts = [...totals.values()];
  }

  /** Begins a run. `stop` must follow, because the server outlives the search. */
  start(): void {
    this.written = new Set();
    if (this.server.instance) replaceListener(this.server.instance.node.engine, this.listener, this.listener);
  }

  stop(): void {
    if (this.server.instance) replaceListener(this.server.instance.node.engine, this.listener, null);
  }

  /** A written key counts with its present size, less its initial one. */
  async counts(): Promise<Stored[]> {
    const written = (await this.readWritten()).filter(({ isBookkeeping }) => !isBookkeeping);
    const counted = (key: Key | undefined, sign: number): Stored[] =>
      key === undefined || key.hasTtl ? [] : [{ name: key.name, type: key.type, size: sign * key.size }];
    return this.initialCounts.concat(written.flatMap((it) => [...counted(it.before, -1), ...counted(it.after, 1)]));
  }

  async changes(): Promise<Change[]> {
    return (await this.readWritten()).map(({ id, before, after, isBookkeeping }) => {
      const { name, type, hasTtl = false } = (after ?? before)!;
      const kind = id.startsWith('0:') ? 'key' : `database ${Number.parseInt(id, 10)}, key`;
      if (isBookkeeping) return { kind, name, leftOut: "a queue's bookkeeping", isHarmless: true };
      if ([before, after].some((key) => key !== undefined && key.reply === undefined))
        return { kind, name, leftOut: type in READERS ? 'too large' : `type ${type}` };
      return { kind, name, hasTtl, before: partsOf(before), after: partsOf(after) };
    });
  }

  private async readWritten() {
    const ids = this.written && [...this.written];
    const keys = await this.read(ids);
    return (ids ?? [...new Set([...this.initial.keys(), ...keys.keys()])])
      .map((id) => ({
        id,
        before: this.initial.get(id),
        after: keys.get(id),
        isBookkeeping: this.isBookkeeping(id, keys),
      }))
      .filter(({ before, after }) => before ?? after);
  }

  private isBookkeeping(id: string, keys: Keys): boolean {
    const counter = id.replace(QUEUE_BOOKKEEPING, ':id');
    return !this.isStrict && counter !== id && (keys.has(counter) || this.initial.has(counter));
  }

  /** Null reads all keys. */
  private read(ids: readonly string[] | null): Promise<Keys> {
    return this.server.withAdminConnection(async (runner) => {
      const keys: Keys = new Map();
      for (const index of keyCountsOf(parseInfo(bytesOf(await runner.execute(['INFO', 'keyspace'])))).keys()) {
        await runner.execute(['SELECT', index]);
        const prefix = `${index}:`;
        const names =
          ids?.flatMap((id) => (id.startsWith(prefix) ? [Buffer.from(id.slice(prefix.length), 'latin1')] : [])) ??
          (await allKeys(runner));
        for (const name of names) {
          const key = this.isIgnored(String(name)) ? null : await readKey(runner, name);
          if (key !== null) keys.set(prefix + bytesOf(name), key);
        }
      }
      return keys;
    });
  }
}

/** A configuration may disable KEYS. */
async function allKeys(runner: CommandRunner): Promise<Buffer[]> {
  const keys: Buffer[] = [];
  let cursor = '0';
  do {
    const [next, page] = listOf(await runner.execute(['SCAN', cursor, 'COUNT', 1000]));
    cursor = bytesOf(next);
    keys.push(...(page as Buffer[]));
  } while (cursor !== '0');
  return keys;
}

async function readKey(runner: CommandRunner, key: Buffer): Promise<Key | null> {
  const [typeReply, ttl] = await executeAll(runner, [
    ['TYPE', key],
    ['PTTL', key],
  ]);
  const type = bytesOf(typeReply);
  // The application may replace the key between these commands.
  const ask = ([name, ...args]: CommandArgs = []): Promise<Reply | undefined> | undefined =>
    name === undefined ? undefined : runner.execute([name, key, ...args]).catch(() => null);
  const size = type in LENGTH_COMMANDS ? Number(await ask([LENGTH_COMMANDS[type]!])) : 1;
  const reply = size > MAX_PARTS ? undefined : await ask(READERS[type]?.[0]);
  if (type === 'none' || reply === null) return null;
  const isTooLarge = Buffer.isBuffer(reply) && reply.length > MAX_STRING_BYTES;
  return { name: String(key), type, size, hasTtl: Number(ttl) !== -1, reply: isTooLarge ? undefined : reply };
}

function partsOf(key: Key | undefined): Part[] {
  return key === undefined ? [] : READERS[key.type]![1](key.reply!);
}

function fieldsIn(reply: Reply): Part[] {
  return listOf(reply).flatMap((each, i, all): Part[] => (i % 2 === 0 ? [[textIn(each), valueIn(all[i + 1]!)]] : []));
}

function valueIn(reply: Reply): unknown {
  return Array.isArray(reply) ? reply.map(valueIn) : parseBody(textIn(reply));
}

/** Random bytes would split into a varying number of words. */
function textIn(reply: Reply): string {
  return (reply as Buffer).toString(isUtf8(reply as Buffer) ? 'utf8' : 'hex');
}
