/** The sections of INFO that Redis 7.0 does not have. */
import { linesOf } from '../../commands/cluster/info.js';
import type { Database } from '../../keyspace/database.js';
import { TYPE_HASH, TYPE_LIST, TYPE_SET, TYPE_STRING, TYPE_ZSET, type ValueType } from '../../keyspace/entry.js';
import { eachStoredKey } from '../../keyspace/scan.js';
import type { Node } from '../node.js';
import type { Field } from './info.js';

export function tlsFields({ host }: Node): readonly Field[] {
  return (['server', 'client', 'ca'] as const).flatMap((role): Field[] => {
    const certificate = host.certificate?.(role);
    const leftMs = certificate ? Math.max(0, certificate.expiresAt - host.wallMs()) : 0;
    return [
      [`tls_${role}_cert_serial`, certificate?.serial ?? 'none'],
      [`tls_${role}_cert_expires_in_seconds`, Math.floor(leftMs / 1000)],
    ];
  });
}

export function threadFields({ clients, requestHandler, replyQueue }: Node): readonly Field[] {
  return [['io_thread_0', `clients=${clients.size},reads=${requestHandler.reads},writes=${replyQueue.writes}`]];
}

export function clusterInfoFields({ clusterApi, profile }: Node): readonly Field[] {
  return clusterApi === null ? [] : linesOf(clusterApi.describe(), profile);
}

export function engineFields({ scripting }: Node): readonly Field[] {
  const bytes = scripting.usage.lua + scripting.functions.usedBytes;
  return [
    ['engines_count', 1],
    ['engines_total_used_memory', bytes],
    ['engine_0', `name=LUA,module=built-in,used_memory=${bytes}`],
  ];
}

const HISTOGRAMS: ReadonlyMap<ValueType, string> = new Map([
  [TYPE_STRING, 'strings_sizes'],
  [TYPE_LIST, 'lists_items'],
  [TYPE_SET, 'sets_items'],
  [TYPE_ZSET, 'zsets_items'],
  [TYPE_HASH, 'hashes_items'],
]);

/** Visits every key. Redis updates the histograms on each write instead, which would slow down all profiles here. */
export function keySizeFields({ engine }: Node): readonly Field[] {
  return Array.from({ length: engine.databaseCount }, (_, index) => histogramsOf(engine.database(index))).flat();
}

function histogramsOf(db: Database): Field[] {
  if (db.size === 0) return [];
  // Bin 0 counts empty strings, and bin n counts the sizes from 2^(n-1) to 2^n - 1.
  const bins = new Map([...HISTOGRAMS.keys()].map((type) => [type, new Array<number>(33).fill(0)]));
  eachStoredKey(db, (e) => {
    const type = db.type(e);
    const counts = bins.get(type);
    if (counts === undefined) return;
    const size = type === TYPE_STRING ? db.valueLength(e) : db.engine.values.count(db.kind(e), db.record(e));
    counts[32 - Math.clz32(size)]!++;
  });
  return [...bins].flatMap(([type, counts]): Field[] => {
    const text = counts.flatMap((count, bin) => (count === 0 ? [] : [`${labelOf(bin)}=${count}`])).join();
    return text === '' ? [] : [[`db${db.index}_distrib_${HISTOGRAMS.get(type)}`, text]];
  });
}

function labelOf(bin: number): string {
  if (bin === 0) return '0';
  return `${2 ** ((bin - 1) % 10)}${['', 'K', 'M', 'G'][Math.floor((bin - 1) / 10)]}`;
}
