/** Reads everything that a client can read from a server, in a form that two servers with the same data share. */
import type { TestConnection } from '../../support/test-node.js';

export const DATABASES = 3;

const numbered = (prefix: string, count: number): string[] => Array.from({ length: count }, (_, i) => `${prefix}${i}`);
export const MEMBERS = numbered('m', 4);

/** The commands that read a whole value, by the reply of TYPE. `k` is the key. */
// biome-ignore format: a table
const READS: Readonly<Record<string, readonly string[]>> = {
  string:      ['GET k'],
  list:        ['LRANGE k 0 -1'],
  set:         ['SMEMBERS k'],
  zset:        ['ZRANGE k 0 -1 WITHSCORES'],
  hash:        ['HGETALL k', `HPEXPIRETIME k FIELDS 7 a b c ${MEMBERS.join(' ')}`],
  stream:      ['XINFO STREAM k FULL COUNT 0'],
  array:       ['ARSCAN k 0 9999', 'ARNEXT k', 'ARLEN k'],
  vectorset:   ['VRANGE k - +', ...MEMBERS.flatMap((member) => [`VEMB k ${member}`, `VGETATTR k ${member}`])],
  'ReJSON-RL': ['JSON.GET k'],
  'MBbloom--': ['BF.DEBUG k', 'BF.SCANDUMP k 1'],
  MBbloomCF:   ['CF.DEBUG k', 'CF.SCANDUMP k 1'],
  'CMSk-TYPE': ['CMS.INFO k', `CMS.QUERY k ${MEMBERS.join(' ')}`],
  'TopK-TYPE': ['TOPK.INFO k', 'TOPK.LIST k WITHCOUNT', `TOPK.COUNT k ${MEMBERS.join(' ')}`],
  // As in RedisBloom, a read merges the buffered values, so the estimates depend on when each server was read.
  'TDIS-TYPE': ['TDIGEST.MIN k', 'TDIGEST.MAX k', 'TDIGEST.RANK k 9999'],
  'TSDB-TYPE': ['TS.RANGE k - +', 'TS.GET k LATEST', 'TS.INFO k'],
  trietype0:   ['FT.SUGGET k m WITHSCORES WITHPAYLOADS'],
  none:        [],
};

/** The data outside keys. A server without the command replies with the same error as its copies. */
const GLOBAL_READS = [
  'FUNCTION LIST WITHCODE',
  'FT._LIST',
  'FT.SYNDUMP idx',
  'FT.DICTDUMP dict',
  'FT.SEARCH idx * NOCONTENT LIMIT 0 999',
  'FT.SEARCH alias * LIMIT 0 0',
];

const UNORDERED = /^(HGETALL|HKEYS|HVALS|SMEMBERS|SDIFF|SINTER|SUNION|FT\.SEARCH|FT\.SYNDUMP) /;
/** These describe the memory of one server. */
const LAYOUT = /(radix-tree-keys|radix-tree-nodes|memoryUsage|chunkCount)\r\n:\d+/g;
/**
 * No command that a real replica accepts can set these, so only an RDB file has them. See
 * docs/reference/DIFFERENCES.md.
 */
const ACTIVITY = /(seen-time|active-time|iids-added|iids-duplicates)\r\n:-?\d+/g;
/** PFCOUNT on a replica caches its result in these bytes of the value. */
const CACHED_CARDINALITY = /(HYLL.{4}).{8}/s;

export function read(client: TestConnection, args: readonly string[], withActivity = false): string {
  return canonical(args, client.run(...args), withActivity);
}

export function canonical(args: readonly string[], reply: string, withActivity = false): string {
  const masked = (withActivity ? reply : reply.replace(ACTIVITY, '$1')).replace(LAYOUT, '$1');
  const lines = masked
    .replace(CACHED_CARDINALITY, '$1')
    .split('\r\n')
    .filter((line) => !/^\$\d+$/.test(line));
  if (!UNORDERED.test(args.join(' '))) return lines.join(' ');
  const items = args[0] === 'HGETALL' ? lines.flatMap((line, i) => (i % 2 ? `${line}=${lines[i + 1]}` : [])) : lines;
  return items.sort().join(' ');
}

export function readsOf(client: TestConnection, key: string): string[][] {
  const type = client.run('TYPE', key).slice(1, -2);
  const reads = READS[type];
  if (reads === undefined) throw new Error(`READS has no row for the type ${type}`);
  return [...reads, 'PEXPIRETIME k'].map((line) => line.split(' ').map((word) => (word === 'k' ? key : word)));
}

/** Maps each read to its reply. */
export function everything(client: TestConnection, withActivity: boolean): Record<string, string> {
  const replies: Record<string, string> = {};
  client.cmd('READONLY');
  for (let db = DATABASES - 1; db >= 0; db--) {
    client.cmd(`SELECT ${db}`);
    for (const key of client.cmd('KEYS *').match(/^\{.*/gm) ?? []) {
      // Active expiry decides when a key goes in its last millisecond, or a hash whose fields have all expired.
      if (client.run('PTTL', key) === ':0\r\n' || client.run('HGETALL', key) === '*0\r\n') continue;
      for (const args of readsOf(client, key)) replies[`${db} ${args.join(' ')}`] = read(client, args, withActivity);
    }
  }
  for (const line of GLOBAL_READS) replies[line] = read(client, line.split(' '));
  return replies;
}
