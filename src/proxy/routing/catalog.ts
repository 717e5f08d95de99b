/**
 * The commands that the cluster knows, learned from its COMMAND reply. The proxy therefore routes the commands of
 * modules and of newer servers too.
 *
 * HOT path (benchmark: proxy): `Catalog.find`.
 */
import type { Reply } from '../../resp/reply-parser.js';
import type { Request } from '../../resp/request.js';
import { fieldsOf, listOf, textOf } from '../frames.js';

/** A key specification, as described in Redis' documentation of COMMAND. */
export interface KeySpec {
  /** The index of the first key, or the index at which the search for `keyword` starts. */
  readonly index: number;
  readonly keyword: string;
  /** The position of the key count relative to the start, or -1 if the keys are a range. */
  readonly countAt: number;
  readonly firstKey: number;
  readonly lastKey: number;
  readonly step: number;
  readonly limit: number;
}

export interface CommandSpec {
  /** The lower-case name, such as `get` or `script|load`. */
  readonly name: string;
  readonly arity: number;
  readonly isReadOnly: boolean;
  /** True if the command may change data. A command such as PUBLISH is neither a write nor read-only. */
  readonly isWrite: boolean;
  readonly isBlocking: boolean;
  readonly isOfModule: boolean;
  readonly isAllowedInMulti: boolean;
  /** True for EVAL, FCALL and their variants, which can access keys that they do not declare. */
  readonly isScript: boolean;
  readonly keySpecs: readonly KeySpec[];
  /** True if only the server can find all keys, as for SORT with STORE. */
  readonly hasHiddenKeys: boolean;
  /** The first key, last key and step of the COMMAND reply. */
  readonly keyRange: readonly number[];
  readonly requestPolicy: string;
  readonly responsePolicy: string;
  readonly subcommands: ReadonlyMap<string, CommandSpec>;
  /** True if the proxy implements or refuses the command. */
  readonly isLocal: boolean;
}

/** Policies that replace the server's tips. Redis 6 has no tips, and Redis 7.0 lacks some. */
// biome-ignore format: a table
const POLICIES = [
  ['multi_shard', '',              'mget'],
  ['multi_shard', 'all_succeeded', 'mset'],
  ['multi_shard', 'agg_sum',       'del unlink exists touch'],
  ['',            '',              'msetnx msetex'], // their condition applies to all keys at once
  ['all_shards',  '',              'keys'],
  ['all_shards',  'agg_sum',       'dbsize'],
  ['all_shards',  'all_succeeded', 'flushall flushdb save bgsave bgrewriteaof'],
  ['all_shards',  'agg_min',       'lastsave'],
  ['all_nodes',   'all_succeeded', 'acl|save config|rewrite'],
  ['all_nodes',   'agg_max',       'latency|reset'], // the nodes record the same kinds of events
  ['all_nodes',   'all_succeeded', 'acl config'], // Redis 6 does not list subcommands
];
const BLOCKING_IN_REDIS_6 = 'blpop brpop brpoplpush blmove bzpopmin bzpopmax xread xreadgroup'.split(' ');

export class Catalog {
  private readonly byHash = new Map<number, CommandSpec[]>();

  constructor(private readonly isLocal: (name: string) => boolean) {}

  get all(): CommandSpec[] {
    return [...this.byHash.values()].flat();
  }

  /** Adds the commands of a COMMAND or COMMAND INFO reply. */
  learn(reply: Reply): void {
    for (const row of listOf(reply)) {
      if (listOf(row).length < 6) continue;
      const spec = this.parse(listOf(row));
      const hash = hashOf(Buffer.from(spec.name, 'latin1'), 0, spec.name.length);
      const others = this.byHash.get(hash)?.filter(({ name }) => name !== spec.name) ?? [];
      this.byHash.set(hash, [...others, spec]);
    }
  }

  /** Returns the request's subcommand if it is known, or else its command. */
  find(request: Request): CommandSpec | null {
    const candidates = this.byHash.get(hashOf(request.buf, request.off[0], request.len[0]));
    if (candidates === undefined) return null;
    for (let i = 0; i < candidates.length; i++) {
      const spec = candidates[i];
      if (!request.is(0, spec.name)) continue;
      if (spec.subcommands.size === 0 || request.argc < 2) return spec;
      return spec.subcommands.get(request.text(1).toLowerCase()) ?? spec;
    }
    return null;
  }

  private parse(row: readonly Reply[]): CommandSpec {
    const name = textOf(row[0]).toLowerCase();
    const flags = listOf(row[2]).map(textOf);
    const tips = listOf(row[7]).map(textOf);
    const tip = (prefix: string): string => tips.find((text) => text.startsWith(prefix))?.slice(prefix.length) ?? '';
    const policies = POLICIES.find(([, , names]) => names.split(' ').includes(name));
    // JSON.MGET declares only its first key, and a node answers null for the keys that it does not have.
    const isJsonMget = name === 'json.mget';
    const keyRange = isJsonMget ? [1, -2, 1] : row.slice(3, 6).map(Number);
    const declared = isJsonMget ? [] : listOf(row[8]).map(parseKeySpec);
    const isScript = /^(eval|evalsha|fcall)(_ro)?$/.test(name);
    const subcommands = listOf(row[9]).map((sub) => this.parse(listOf(sub)));
    return {
      name,
      arity: Number(row[1]),
      isReadOnly: flags.includes('readonly'),
      isWrite: flags.includes('write') || (isScript && !name.endsWith('_ro')),
      isBlocking: flags.includes('blocking') || BLOCKING_IN_REDIS_6.includes(name),
      isOfModule: flags.includes('module'),
      isAllowedInMulti: !flags.includes('no_multi'),
      isScript,
      keySpecs: declared.length > 0 ? declared.filter((spec) => spec !== null) : legacyKeySpecs(keyRange, isScript),
      hasHiddenKeys: declared.length > 0 ? declared.includes(null) : flags.includes('movablekeys') && !isScript,
      keyRange,
      requestPolicy: policies?.[0] ?? tip('request_policy:'),
      responsePolicy: policies?.[1] ?? tip('response_policy:'),
      subcommands: new Map(subcommands.map((sub) => [sub.name.slice(name.length + 1), sub])),
      isLocal: this.isLocal(name),
    };
  }
}

/** A case-insensitive hash of a command name. It reads at most 32 bytes, however long the client's argument is. */
function hashOf(bytes: Uint8Array, at: number, length: number): number {
  let hash = 0;
  for (let i = Math.min(length, 32) - 1; i >= 0; i--) hash = (hash * 31 + (bytes[at + i] | 32)) & 0xffffff;
  return hash;
}

/** Returns null if the specification cannot be used to find keys. */
function parseKeySpec(reply: Reply): KeySpec | null {
  const fields = fieldsOf(reply);
  const [search, find] = [fieldsOf(fields.get('begin_search')), fieldsOf(fields.get('find_keys'))];
  const [from, how] = [fieldsOf(search.get('spec')), fieldsOf(find.get('spec'))];
  if (from.size === 0 || how.size === 0 || listOf(fields.get('flags')).map(textOf).includes('incomplete')) return null;
  return {
    index: Number(from.get('index') ?? from.get('startfrom')),
    keyword: textOf(from.get('keyword')).toLowerCase(),
    countAt: Number(how.get('keynumidx') ?? -1),
    firstKey: Number(how.get('firstkey') ?? 0),
    lastKey: Number(how.get('lastkey') ?? 0),
    step: Math.max(1, Number(how.get('keystep') ?? 1)),
    limit: Number(how.get('limit') ?? 0),
  };
}

function legacyKeySpecs([first, last, step]: readonly number[], isScript: boolean): KeySpec[] {
  if (isScript) return [{ index: 2, keyword: '', countAt: 0, firstKey: 1, lastKey: 0, step: 1, limit: 0 }];
  if (first <= 0) return [];
  const lastKey = last < 0 ? last : last - first;
  return [{ index: first, keyword: '', countAt: -1, firstKey: 0, lastKey, step: Math.max(1, step), limit: 0 }];
}
