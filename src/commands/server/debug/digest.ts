/**
 * DEBUG DIGEST and DIGEST-VALUE: a SHA-1 digest that depends only on the data, not on its encoding.
 *
 *   ordered data       digest = SHA1(digest xor SHA1(bytes))       mix (Redis' mixDigest)
 *   unordered data     digest = digest xor SHA1(bytes)             xor (Redis' xorDigest)
 *
 * The dataset digest is the XOR of all key digests. A key digest covers the key's name, type and value, plus the marker
 * "!!expire!!" if the key has a TTL.
 */
import type { Profile } from '../../../base/profiles.js';
import { sha1 } from '../../../base/sha1.js';
import { formatDouble, formatGrisu } from '../../../base/double-text.js';
import { Slice } from '../../../base/slice.js';
import {
  NONE,
  TYPE_HASH,
  TYPE_LIST,
  TYPE_MODULE,
  TYPE_SET,
  TYPE_STREAM,
  TYPE_STRING,
  TYPE_ZSET,
  type ValueType,
} from '../../../keyspace/entry.js';
import type { Database } from '../../../keyspace/database.js';
import { eachKey } from '../../../keyspace/scan.js';
import { RIGHT } from '../../../keyspace/types/common.js';
import { HashCursor } from '../../../keyspace/types/hash.js';
import { SetCursor } from '../../../keyspace/types/set.js';
import { ScoreCursor } from '../../../keyspace/types/sorted-set.js';
import { StreamCursor } from '../../../keyspace/types/stream.js';
import { StreamId } from '../../../keyspace/types/stream-id.js';
import { ListCursor } from '../../../keyspace/types/structures/quicklist.js';
import { withExpiredKeys } from './expired-keys.js';

const EXPIRE_MARKER = Buffer.from('!!expire!!');

class Digest {
  readonly bytes = Buffer.alloc(20);

  xor(data: Uint8Array): void {
    const hash = sha1(data);
    for (let i = 0; i < 20; i++) this.bytes[i] ^= hash[i];
  }

  mix(data: Uint8Array): void {
    this.xor(data);
    this.bytes.set(sha1(this.bytes));
  }

  number(n: number): void {
    const word = Buffer.alloc(4);
    word.writeUInt32BE(n);
    this.mix(word);
  }

  toString(): string {
    return this.bytes.toString('hex');
  }
}

function mixed(...parts: readonly Uint8Array[]): Buffer {
  const digest = new Digest();
  for (const part of parts) digest.mix(part);
  return digest.bytes;
}

const ADD_VALUE: Record<ValueType, (digest: Digest, db: Database, e: number) => void> = {
  [TYPE_STRING]: (digest, db, e) => digest.mix(stringOf(db, e)),
  [TYPE_LIST]: addList,
  [TYPE_SET]: addSet,
  [TYPE_ZSET]: addSortedSet,
  [TYPE_HASH]: addHash,
  [TYPE_MODULE]: addModuleValue,
  [TYPE_STREAM]: addStream,
};

function addValue(digest: Digest, db: Database, e: number): void {
  const type = db.type(e);
  digest.number(type);
  ADD_VALUE[type](digest, db, e);
  if (db.expireAt(e) !== Number.POSITIVE_INFINITY) digest.xor(EXPIRE_MARKER);
}

/** Most real module types add nothing, and digests are compared with theirs. */
function addModuleValue(digest: Digest, db: Database, e: number): void {
  const type = db.engine.values.modules.typeAt(db.record(e));
  if (type.digest === undefined) return;
  const sequences = new Digest();
  type.digest(db.record(e), (...sequence) => sequences.xor(mixed(...sequence)));
  digest.xor(sequences.bytes);
}

function stringOf(db: Database, e: number): Uint8Array {
  const from = db.valueOffset(e);
  return db.bytes(e).subarray(from, from + db.valueLength(e));
}

function addList(digest: Digest, db: Database, e: number): void {
  const { lists } = db.engine.values;
  const cursor = new ListCursor();
  const element = new Slice();
  for (let more = lists.seek(e, 0, cursor); more; more = lists.step(cursor, RIGHT)) {
    lists.read(cursor, element);
    digest.mix(element.copy());
  }
}

function addSet(digest: Digest, db: Database, e: number): void {
  const { sets } = db.engine.values;
  const cursor = new SetCursor();
  sets.start(e, cursor);
  while (sets.next(cursor)) digest.xor(cursor.member.copy());
}

function addSortedSet(digest: Digest, db: Database, e: number): void {
  const { sortedSets } = db.engine.values;
  const cursor = new ScoreCursor();
  for (let more = sortedSets.seek(e, 0, cursor); more; more = sortedSets.step(cursor, RIGHT))
    digest.xor(mixed(cursor.member.copy(), Buffer.from(formatDigestScore(cursor.score, db.engine.profile))));
}

function addHash(digest: Digest, db: Database, e: number): void {
  const { hashes } = db.engine.values;
  const cursor = new HashCursor();
  hashes.start(e, cursor);
  const marksTtls = db.engine.profile.fieldTtlDialect === 'redis';
  while (hashes.next(cursor)) {
    const element = new Digest();
    element.mix(cursor.field.copy());
    element.mix(cursor.value.copy());
    if (marksTtls && cursor.expireAt !== Number.POSITIVE_INFINITY) element.xor(Buffer.from('!!hexpire!!'));
    digest.xor(element.bytes);
  }
}

/** Adds a stream's entries to the digest. Consumer groups and deleted entries do not affect the digest. */
function addStream(digest: Digest, db: Database, e: number): void {
  const { streams } = db.engine.values;
  const cursor = new StreamCursor();
  const [name, value] = [new Slice(), new Slice()];
  streams.seek(e, new StreamId().min(), new StreamId().max(), RIGHT, cursor);
  while (streams.next(cursor)) {
    digest.mix(Buffer.from(cursor.id.toString().replace('-', '.')));
    for (let n = cursor.fieldCount; n > 0; n--) {
      streams.field(cursor, name, value);
      digest.mix(name.copy());
      digest.mix(value.copy());
    }
  }
}

export const debugDigest = withExpiredKeys((_request, reply, db) => {
  const { engine } = db;
  const all = new Digest();
  for (let i = 0; i < engine.databaseCount; i++) {
    const each = engine.database(i);
    if (each.size === 0) continue;
    all.number(i);
    eachKey(each, (e) => {
      const one = new Digest();
      one.mix(each.keyBytes(e));
      addValue(one, each, e);
      all.xor(one.bytes);
    });
  }
  reply.simple(all.toString());
});

export const debugDigestValue = withExpiredKeys((request, reply, db) => {
  reply.arrayHeader(request.argc - 2);
  for (let i = 2; i < request.argc; i++) {
    const digest = new Digest();
    const e = db.peek(request, i);
    if (e !== NONE) addValue(digest, db, e);
    reply.simple(digest.toString());
  }
});

/** Since 7.2, the digest has no special case for whole numbers, so 10^8 is hashed as `1e+8`. */
function formatDigestScore(score: number, profile: Profile): string {
  const isGrisu = profile.shortestDoubles && Number.isFinite(score) && score !== 0;
  return isGrisu ? formatGrisu(score) : formatDouble(score, profile);
}
