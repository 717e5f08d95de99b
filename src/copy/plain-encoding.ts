/**
 * Encodes a collection as a count and its elements. Every server loads that form and then picks its own compact
 * encoding, so it converts between releases whose listpack or field TTL encodings differ.
 */
import { parseDouble } from '../base/numbers.js';
import { Slice } from '../base/slice.js';
import { TYPE } from '../persistence/rdb-layout.js';
import { RdbOutput } from '../persistence/rdb-output.js';
import { canLoad, type ServerFormat } from '../client/server-format.js';
import type { Command } from './value-commands.js';

const TYPE_OF_COMMAND: Readonly<Record<string, number>> = { RPUSH: TYPE.LIST, SADD: TYPE.SET, ZADD: TYPE.ZSET_2 };
/** The latest field expiry time that Redis accepts. */
const MAX_REDIS_TIME = 2 ** 46 - 1;

/** `commands` are those of `ValueCommands.pieces` for a list, set, sorted set or hash. */
export function plainEncodingOf(commands: readonly Command[], format: ServerFormat): { type: number; bytes: Buffer } {
  const out = new RdbOutput({ compress: false, checksum: false });
  const elements = commands.flatMap(([name, , ...args]) => (name === 'HPEXPIREAT' ? [] : args));
  let type = TYPE_OF_COMMAND[commands[0]?.[0] ?? 'SADD'];
  if (type === undefined) type = writeHash(out, elements, commands, format);
  else if (type === TYPE.ZSET_2) {
    out.length(elements.length / 2);
    for (let i = 0; i < elements.length; i += 2) {
      const [score, member] = [elements[i], elements[i + 1]] as [Buffer, Buffer];
      out.slice(Slice.of(member));
      out.double(parseDouble(score, 0, score.length));
    }
  } else {
    out.length(elements.length);
    for (const element of elements) out.slice(Slice.of(element));
  }
  return { type, bytes: Buffer.from(out.take()) };
}

/** persistence/versions/field-ttls.ts shows the encodings with TTLs. Returns the type. */
function writeHash(
  out: RdbOutput,
  pairs: readonly Buffer[],
  commands: readonly Command[],
  format: ServerFormat,
): number {
  const times = new Map<string, number>();
  for (const [name, , time, , , field] of commands)
    if (name === 'HPEXPIREAT') times.set((field as Buffer).toString('latin1'), Number(String(time)));
  const isValkey = times.size > 0 && canLoad(format, TYPE.VALKEY_HASH_TTL);
  const isRedis = times.size > 0 && !isValkey;
  const earliest = [...times.values()].reduce((a, b) => Math.min(a, b), MAX_REDIS_TIME);
  if (isRedis) out.int64(earliest);
  out.length(pairs.length / 2);
  for (let i = 0; i < pairs.length; i += 2) {
    const [field, value] = [pairs[i], pairs[i + 1]] as [Buffer, Buffer];
    const at = times.get(field.toString('latin1'));
    if (isRedis) out.length(at === undefined ? 0 : Math.min(at, MAX_REDIS_TIME) - earliest + 1);
    out.slice(Slice.of(field));
    out.slice(Slice.of(value));
    if (isValkey) out.int64(at ?? -1);
  }
  return isValkey ? TYPE.VALKEY_HASH_TTL : isRedis ? TYPE.HASH_FIELDS_TTL : TYPE.HASH;
}
