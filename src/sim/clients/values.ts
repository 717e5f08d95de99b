/**
 * How each kind of key in the ledger is written and read. Every value is reduced to the text that the ledger judges:
 * one token, or the tokens in the order of their writes, separated by semicolons.
 */
import { viewOf } from '../../base/bytes.js';
import { Slice } from '../../base/slice.js';
import type { Database } from '../../keyspace/database.js';
import { NONE } from '../../keyspace/entry.js';
import { HashCursor } from '../../keyspace/types/hash.js';
import { recordOf } from '../../keyspace/types/record.js';
import { BLOOM_TYPE } from '../../modules/bloom/type-numbers.js';
import { JSON_TYPE } from '../../modules/json/type-numbers.js';
import type { Node } from '../../node/node.js';
import type { Reply } from '../../resp/reply-reader.js';
import { isShortLived, type Key, type KeyKind, TTL_MS } from './ledger.js';

interface ValueFormat {
  write(key: Key, token: string): string[];
  read(key: Key): string[];
  /** Converts a reply to `read` that is not null. */
  parse(reply: Reply): string;
  stored(db: Database, e: number, key: Key): string;
}

/** A time in the year 2033, beyond every simulated clock. */
const DISTANT_MS = 2_000_000_000_000;
/**
 * A filter's items are the positions of its writes, because arbitrary items would cause false positives. Among this
 * many positions there is none (test/sim/values.test.ts).
 */
export const MAX_FILTER_ITEMS = 32;
const FILTER = ['CAPACITY', String(MAX_FILTER_ITEMS), 'ERROR', '1e-6'];
const NEVER_ADDED = 'never-added';

const STRING: ValueFormat = {
  write: ({ name }, token) => ['SET', name, token],
  read: ({ name }) => ['GET', name],
  parse: String,
  stored(db, e) {
    const from = db.valueOffset(e);
    return Buffer.from(db.bytes(e).subarray(from, from + db.valueLength(e))).toString('latin1');
  },
};

export const FORMATS: Readonly<Record<KeyKind, ValueFormat>> = {
  register: STRING,
  deleted: STRING,
  list: { ...STRING, write: ({ name }, token) => ['APPEND', name, `;${token}`] },
  volatile: { ...STRING, write: ({ name }, token) => ['SET', name, token, 'PX', String(TTL_MS)] },
  hash: {
    write({ name }, token) {
      const ttl = isShortLived(token) ? ['PX', String(TTL_MS)] : ['PXAT', String(expiryOf(token))];
      return ['HSETEX', name, ...ttl, 'FIELDS', '1', token, '1'];
    },
    read: ({ name }) => ['HKEYS', name],
    parse: (reply) => joinInOrder((reply as Reply[]).map(String)),
    stored: storedFields,
  },
  json: {
    write: ({ name, writes }, token) =>
      writes.some(({ state }) => state === 'acknowledged')
        ? ['JSON.ARRAPPEND', name, '$', `"${token}"`]
        : ['JSON.SET', name, '$', `["${token}"]`],
    read: ({ name }) => ['JSON.GET', name],
    parse: (reply) => elementsOf(String(reply)),
    stored: storedElements,
  },
  bloom: {
    write: ({ name, writes }) => ['BF.INSERT', name, ...FILTER, 'ITEMS', String(writes.length - 1)],
    read: ({ name }) => ['BF.EXISTS', name, NEVER_ADDED],
    parse: (reply) => (reply === 0 ? '' : NEVER_ADDED),
    stored: storedItems,
  },
};

/** Reads a key from a node's keyspace, even if the node would redirect a client. Returns null if there is no key. */
export function storedValue({ engine }: Node, key: Key): string | null {
  const bytes = Buffer.from(key.name);
  const db = engine.database(0);
  const { mayExpire } = engine;
  engine.mayExpire = false; // a check must not delete an expired key for the node
  const e = db.peekBytes(bytes, viewOf(bytes), 0, bytes.length);
  engine.mayExpire = mayExpire;
  return e === NONE ? null : FORMATS[key.kind].stored(db, e, key);
}

/** A field with a wrong expiry time becomes a token that no client wrote. Expired fields are included. */
function storedFields({ engine }: Database, e: number): string {
  const { hashes } = engine.values;
  const cursor = new HashCursor();
  const tokens: string[] = [];
  for (hashes.start(e, cursor); hashes.next(cursor); ) {
    const token = cursor.field.toString();
    const isRight = isShortLived(token) ? cursor.expireAt < DISTANT_MS : cursor.expireAt === expiryOf(token);
    tokens.push(isRight ? token : `${token} with the expiry time ${cursor.expireAt}`);
  }
  return joinInOrder(tokens);
}

function storedElements({ engine }: Database, e: number): string {
  return elementsOf(engine.values.modules.get(JSON_TYPE).compactText(recordOf(engine.arena, e)).toString());
}

function storedItems({ engine }: Database, e: number, { writes }: Key): string {
  const filters = engine.values.modules.get(BLOOM_TYPE);
  const r = recordOf(engine.arena, e);
  const item = new Slice();
  const tokens = writes.filter((_, i) => filters.has(r, item.integer(i))).map(({ token }) => token);
  if (filters.items(r) !== tokens.length) tokens.push(`a count of ${filters.items(r)} items`);
  return tokens.join(';');
}

function elementsOf(json: string): string {
  return (JSON.parse(json) as string[]).join(';');
}

function expiryOf(token: string): number {
  return DISTANT_MS + numberOf(token);
}

function numberOf(token: string): number {
  return Number.parseInt(token.slice(1), 10);
}

function joinInOrder(tokens: string[]): string {
  return tokens.sort((a, b) => numberOf(a) - numberOf(b)).join(';');
}
