/** Describes a key in an RDB file: type, encoding, length, and memory usage in sextet and in redis-server. */
import { encodingOf } from '../commands/keys/object.js';
import { bytesOf } from '../commands/server/memory.js';
import { MODULE, STRING_EMBSTR } from '../keyspace/entry.js';
import type { Database } from '../keyspace/database.js';
import type { UnsupportedValueInfo, FoundKey } from '../persistence/inspect/inspector.js';
import { RDB_TYPE_NAMES } from '../persistence/rdb-layout.js';
import { keySlot } from '../slots/key-slot.js';
import { RedisMemory } from './redis-memory.js';

/** A key and its value's metadata. The key bytes are valid only during the listener call. */
export interface RdbKey extends FoundKey {
  readonly slot: number;
  readonly type: string;
  /** The OBJECT ENCODING that sextet would report after loading the key; null if sextet cannot load the value. */
  readonly encoding: string | null;
  /** The name of the RDB value type, as redis-check-rdb prints it. */
  readonly form: string;
  /** The byte length of a string or the element count of other types; null if unknown. */
  readonly length: number | null;
  /** The MEMORY USAGE that sextet would report after loading the key; null if sextet cannot load the value. */
  readonly memory: number | null;
  /** The MEMORY USAGE that redis-server 7.0 would report after loading the key. */
  readonly redisMemory: number;
  /** True if `redisMemory` is only an estimate, as for module values and hashes with field TTLs. */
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
    const count = kind === MODULE ? null : db.engine.values.count(kind, db.record(e));
    return withValue(found, {
      type: db.typeName(e),
      encoding: encodingOf(db, e),
      length: kind <= STRING_EMBSTR ? db.valueLength(e) : count,
      memory: bytesOf(db, e),
      redisMemory: this.inRedis.of(db, e),
      isEstimate: kind === MODULE,
    });
  }

  foreign(found: FoundKey, { type, entries, content }: UnsupportedValueInfo): RdbKey {
    const redisMemory = this.inRedis.estimate(found.key.length, content);
    return withValue(found, { type, encoding: null, length: entries, memory: null, redisMemory, isEstimate: true });
  }
}

/**
 * Builds an `RdbKey`. The fields are copied one by one because object spread accounted for half of the total run time.
 */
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
