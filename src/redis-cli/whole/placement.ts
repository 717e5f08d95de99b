/**
 * Decides which nodes of a deployment get a command. The server's `request_policy` and `response_policy` tips decide,
 * through the proxy's catalog and routes. The table below covers the commands for which the tips do not suffice.
 */
import { requestOf } from '../../proxy/frames.js';
import type { Catalog, CommandSpec } from '../../proxy/routing/catalog.js';
import { NO_SLOT, slotOf, slotOfKey } from '../../proxy/routing/keys.js';
import { describeRoute, route } from '../../proxy/routing/route.js';

/** Beside the `response_policy` values: `by-node`, and `same`, which prints equal replies once. */
type Policy = string;

export type Placement =
  | { readonly to: 'slot'; readonly slot: number }
  | { readonly to: 'all-primaries' | 'all-nodes'; readonly policy: Policy }
  | { readonly to: 'split' | 'set-operation'; readonly spec: CommandSpec }
  | { readonly to: 'nowhere'; readonly error: string }
  | { readonly to: 'any' | 'connection' | 'setting' | 'one-node' | 'stream' | 'scan' | 'script' };

type Row = readonly [
  to: Exclude<Placement['to'], 'slot' | 'split' | 'set-operation' | 'nowhere'>,
  Policy,
  names: string,
];

/** A row for a subcommand takes precedence over the row for its command. */
// biome-ignore format: a table
const ROWS: readonly Row[] = [
  ['connection',    '',              'auth hello select reset'],
  ['setting',       '',              'client|setname client|no-evict client|no-touch client|tracking'],
  ['stream',        '',              'monitor subscribe psubscribe ssubscribe'],
  ['scan',          '',              'scan'],
  ['all-primaries', 'keys',          'keys'],
  ['all-primaries', 'randomkey',     'randomkey'],
  ['all-primaries', 'by-node',       'info role hotkeys cluster|slot-stats cluster|getslotmigrations'],
  ['all-primaries', 'same',          'debug'],
  ['all-primaries', 'agg_min',       'wait waitaof'],
  ['all-nodes',     'pubsub',        'pubsub|channels pubsub|numsub pubsub|numpat pubsub|shardchannels'],
  ['all-nodes',     'pubsub',        'pubsub|shardnumsub'],
  ['all-nodes',     'same',          'config|get acl|list acl|users acl|getuser acl|log'],
  ['all-nodes',     'all_succeeded', 'config|resetstat acl|setuser acl|load client|pause client|unpause'],
  ['all-nodes',     'all_succeeded', 'module|load module|loadex module|unload cluster|saveconfig'],
  ['all-nodes',     'agg_max',       'acl|deluser'],
  ['all-nodes',     'agg_sum',       'client|kill'],
  ['all-nodes',     'by-node',       'client|list cluster|myid cluster|myshardid cluster|links'],
  ['one-node',      '',              'shutdown replicaof slaveof client|unblock cluster'],
  ['any',           '',              'cluster|info cluster|nodes cluster|slots cluster|shards cluster|keyslot'],
  ['any',           '',              'cluster|replicas cluster|slaves cluster|count-failure-reports'],
  ['any',           '',              'cluster|explain cluster|help debug|help script|debug'],
];

/** These replace the tips of a server that refuses COMMAND, for example while it runs a script. */
// biome-ignore format: a table
const WITHOUT_TIPS: readonly Row[] = [
  ['all-primaries', 'one_succeeded',   'script|kill function|kill'],
  ['all-primaries', 'agg_logical_and', 'script|exists'],
  ['all-primaries', 'same',            'function ping memory|purge memory|stats memory|doctor'],
  ['all-nodes',     'same',            'script slowlog latency commandlog'],
];

const tableOf = (rows: readonly Row[]): Map<string, Row> =>
  new Map(rows.flatMap((row) => row[2].split(' ').map((name) => [name, row] as const)));
const [TABLE, FALLBACKS] = [tableOf(ROWS), tableOf(WITHOUT_TIPS)];

/** `words` have one character per byte. */
export function place(catalog: Catalog, words: readonly string[], hasTips: boolean): Placement {
  const name = words[0]?.toLowerCase() ?? '';
  const fullName = `${name}|${words[1]?.slice(0, 32).toLowerCase()}`;
  const row =
    TABLE.get(fullName) ?? TABLE.get(name) ?? (hasTips ? null : (FALLBACKS.get(fullName) ?? FALLBACKS.get(name)));
  if (row) return byArguments(fullName, words) ?? { to: row[0], policy: row[1] };
  const request = requestOf(words);
  const spec = catalog.find(request);
  if (spec === null) return { to: 'any' };
  const slot = slotOf(spec, request);
  const decision = route(spec, request, slot, true);
  switch (decision.to) {
    case 'all-primaries':
    case 'all-nodes':
      return { to: decision.to, policy: /^(special)?$/.test(spec.responsePolicy) ? 'by-node' : spec.responsePolicy };
    case 'split':
    case 'set-operation':
      return { to: decision.to, spec };
    case 'nowhere':
      return { to: 'nowhere', error: describeRoute(decision, name) };
    default:
      if (slot !== NO_SLOT) return { to: 'slot', slot };
      return { to: spec.isScript ? 'script' : 'any' };
  }
}

/** The commands of the table whose arguments name a slot, a key or a client. */
function byArguments(fullName: string, [, , first = '', ...rest]: readonly string[]): Placement | null {
  if (/^cluster\|(count|get)keysinslot$/.test(fullName)) return { to: 'slot', slot: Number(first) };
  if (/^debug\|(object|sdslen|listpack|quicklist|htstats-key)$/.test(fullName))
    return { to: 'slot', slot: slotOfKey(first) };
  if (fullName !== 'client|kill') return null;
  if (rest.length === 0) return { to: 'all-nodes', policy: 'one_succeeded' };
  // Each node numbers its own clients.
  return [first, ...rest].some((word, i) => i % 2 === 0 && word.toLowerCase() === 'id') ? { to: 'one-node' } : null;
}
