/**
 * A key of an RDB file with all that people ask of it: type and encoding, how long it is, and its memory, here and in
 * redis-server.
 */
import { encodingOf } from '../../commands/keys/object.js';
import { bytesOf } from '../../commands/server/memory.js';
import { STRING_EMBSTR, TYPE_NAMES } from '../../keyspace/entry.js';
import type { Database } from '../../keyspace/database.js';
import type { UnsupportedValueInfo, FoundKey } from '../../persistence/inspect/inspector.js';
import { RDB_TYPE_NAMES } from '../../persistence/rdb-layout.js';
import { keySlot } from '../../slots/key-slot.js';
import { RedisMemory } from './redis-memory.js';

/** A key, and what is known of its value. The bytes of the key are good until the listener returns. */
export interface RdbKey extends FoundKey {
  readonly slot: number;
  readonly type: string;
  /** OBJECT ENCODING after loading; null for what cannot be loaded here. */
  readonly encoding: string | null;
  /** Name of the value's form in the file, as redis-check-rdb says it. */
  readonly form: string;
  /** Bytes of a string, elements of everything else; null where that is not known. */
  readonly length: number | null;
  /** MEMORY USAGE after loading; null for what cannot be loaded here. */
  readonly memory: number | null;
  /** MEMORY USAGE of redis-server 7.0 after loading. */
  readonly redisMemory: number;
  /** True if `redisMemory` is only an estimate: for a module's value, a hash whose fields expire. */
  readonly isEstimate: boolean;
}

type Value = Pick<RdbKey, 'type' | 'encoding' | 'length' | 'memory' | 'redisMemory' | 'isEstimate'>;

export function formName(rdbType: number): string {
  return RDB_TYPE_NAMES.get(rdbType) ?? 'unknown';
}

export class KeyDescriber {
  private readonly inRedis = new RedisMemory();

  known(found: FoundKey, db: Database, e: number): RdbKey {
    const kind = db.kind(e);
    return withValue(found, {
      type: TYPE_NAMES[db.type(e)],
      encoding: encodingOf(db, e),
      length: kind <= STRING_EMBSTR ? db.valueLength(e) : db.engine.values.count(kind, db.record(e)),
      memory: bytesOf(db, e),
      redisMemory: this.inRedis.of(db, e),
      isEstimate: false,
    });
  }

  foreign(found: FoundKey, { type, entries, content }: UnsupportedValueInfo): RdbKey {
    const redisMemory = this.inRedis.estimate(found.key.length, content);
    return withValue(found, { type, encoding: null, length: entries, memory: null, redisMemory, isEstimate: true });
  }
}

/** Written out: to spread one object into another took half of all the time. */
function withValue(found: FoundKey, value: Value): RdbKey {
  const { key, rdbType } = found;
  return {
    database: found.database,
    key,
    rdbType,
    offset: found.offset,
    bytes: found.bytes,
    expireAt: found.expireAt,
    idleSeconds: found.idleSeconds,
    frequency: found.frequency,
    slot: keySlot(key, 0, key.length),
    form: formName(rdbType),
    type: value.type,
    encoding: value.encoding,
    length: value.length,
    memory: value.memory,
    redisMemory: value.redisMemory,
    isEstimate: value.isEstimate,
  };
}
