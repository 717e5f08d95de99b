/**
 * How the profiles change the rows of commands that they share. The command table applies these changes when it reads a
 * row, so they affect both the dispatcher and COMMAND.
 */
import type { ProfileName } from '../base/profiles.js';
import type { DocRow } from './docs-syntax.js';
import type { Row } from './row.js';

interface Change {
  readonly arity?: number;
  /** Flags to add (`+name`) and to remove (`-name`). */
  readonly flags?: string;
  readonly keys?: string;
  readonly since?: string;
  readonly tips?: string;
  /** Replaces the first text with the second in the syntax. An empty first text appends the second. */
  readonly syntax?: readonly [string, string];
}

export type ProfileChange = readonly [profiles: readonly ProfileName[], names: string, change: Change];

export const VALKEY = ['valkey-9'] as const;
export const REDIS = ['redis-8'] as const;
export const BOTH = ['valkey-9', 'redis-8'] as const;
const ALL_NODES = 'request_policy:all_nodes response_policy:all_succeeded';
const POLYGON = 'BYPOLYGON=polygon{num-vertices:integer vertices{longitude:double latitude:double}*}@9.0.0';
const FILTERS = 'NAME=name? FLAGS=flags? LIB-NAME=lib-name? LIB-VER=lib-ver? DB=db:integer? CAPA=capa? IP=ip?'.split(
  ' ',
);
const SHARED_FILTERS = ['ID=client-id:integer?*', 'TYPE=type?', 'USER=username?', 'ADDR=ip:port?', 'LADDR=ip:port?'];
/** The filters that Valkey adds to both CLIENT KILL and CLIENT LIST. */
const VALKEY_FILTERS = [
  'IDLE=idle:integer?',
  ...FILTERS,
  ...[...SHARED_FILTERS, ...FILTERS].map((each) => `NOT-${each}`),
];
const LIST_FILTERS = [...SHARED_FILTERS.slice(2), 'SKIPME=yes/no?', 'MAXAGE=maxage:integer?', ...VALKEY_FILTERS];
const REFERENCES = 'condition(KEEPREF | DELREF | ACKED)?@8.2.0';
const IDMP = 'idmp(IDMPAUTO=pid | IDMP=idmp{pid iid})?@8.6.0';

/** Prefixes each of the names, which are separated by spaces: `family('json', 'get set')`. */
export function family(prefix: string, names: string): string {
  return `${prefix}.${names.replaceAll(' ', ` ${prefix}.`)}`;
}

// biome-ignore format: a table
const CHANGES: readonly ProfileChange[] = [
  [BOTH,   'blmove blpop brpop brpoplpush bzpopmax bzpopmin',      { flags: '-noscript' }],
  [BOTH,   'wait',                                                 { flags: '-noscript +blocking' }],
  [BOTH,   'zrank zrevrank',                                       { arity: -3, syntax: ['', 'WITHSCORE?@7.2.0'] }],
  [BOTH,   'command|getkeys command|getkeysandflags',              { arity: -3, syntax: ['', 'command arg?*'] }],
  [BOTH,   'sinterstore',                                          { keys: 'OW update @1; RO access @2..-1' }],
  [BOTH,   'cluster|info cluster|myid cluster|nodes cluster|shards cluster|slots', { flags: '+loading' }],
  [BOTH,   'acl|deluser acl|save acl|setuser client|setname client|setinfo config|resetstat config|rewrite', { tips: ALL_NODES }],
  [BOTH,   'latency|reset', { tips: 'request_policy:all_nodes response_policy:agg_sum' }],
  [BOTH,   'msetnx',                                               { tips: '' }],
  [BOTH,   'randomkey',                                            { tips: 'request_policy:all_shards response_policy:special nondeterministic_output' }],
  [BOTH,   'scan',                                                 { tips: 'nondeterministic_output request_policy:special response_policy:special' }],
  [BOTH,   'bitop',                                                { syntax: ['operation', 'operation(AND | OR | XOR | NOT)'] }],
  [BOTH,   'client|kill',                                          { syntax: ['yes/no?', 'yes/no? | MAXAGE=maxage:integer?'] }],
  [BOTH,   'client|pause',                                         { since: '3.0.0' }],
  [BOTH,   'geohash geopos',                                       { syntax: ['member*', 'member?*'] }],
  [BOTH,   'georadius georadiusbymember',
           { syntax: ['STORE=key#1? STOREDIST=key#2?', 'store(STORE=key#1 | STOREDIST=key#2)?'] }],
  [BOTH,   'hscan',                                                { syntax: ['', 'NOVALUES?'] }],
  [BOTH,   'migrate',                                              { syntax: ['password?@4', 'password@4'] }],
  [BOTH,   'migrate',                                              { syntax: ['password}?@6', 'password}@6'] }],
  [BOTH,   'pfmerge',                                              { syntax: ['#1*', '#1?*'] }],

  [VALKEY, 'client|caching client|getname client|getredir client|id client|no-evict client|no-touch client|setinfo client|setname select', { flags: '+allow_busy' }],
  [VALKEY, 'client|reply',                                         { flags: '+no_multi +allow_busy' }],
  [VALKEY, 'multi watch',                                          { flags: '+no_multi' }],
  [VALKEY, 'memory|malloc-stats memory|purge',                     { flags: '+loading' }],
  [VALKEY, 'script|exists script|flush',                           { flags: '+stale' }],
  [VALKEY, 'script|debug',                                         { arity: -3 }],
  [VALKEY, 'set',                                                  { syntax: ['NX | XX', 'NX | XX | IFEQ=comparison-value@8.1.0'] }],
  [VALKEY, 'zscan',                                                { syntax: ['', 'NOSCORES?@8.0.0'] }],
  [VALKEY, 'geosearch geosearchstore',                             { syntax: [')}) ', `)} | ${POLYGON}) `] }],
  [VALKEY, 'bgsave',                                               { syntax: ['SCHEDULE?@3.2.2', 'operation(SCHEDULE@3.2.2 | CANCEL@8.1.0)?'] }],
  [VALKEY, 'bitcount',                                             { syntax: ['end:integer index_unit(BYTE | BIT)?@7.0.0', 'rest{end:integer index_unit(BYTE | BIT)?@7.0.0}?'] }],
  [VALKEY, 'client|kill',                                          { syntax: ['maxage:integer?', `maxage:integer? | ${VALKEY_FILTERS.join(' | ')}`] }],
  [VALKEY, 'client|kill',                                          { syntax: ['SLAVE', 'PRIMARY@8.0.0 | SLAVE'] }],
  [VALKEY, 'client|list',                                          { syntax: ['', LIST_FILTERS.join(' ')] }],
  [VALKEY, 'cluster|replicate', { syntax: ['node-id', 'args(node-id | no-one{NO ONE}@9.0.0)'] }],
  [VALKEY, 'cluster|setslot',                                      { syntax: ['', 'TIMEOUT=timeout:integer?@8.0.0'] }],
  [VALKEY, 'commandlog|get commandlog|len commandlog|reset',
           { syntax: ['type', 'type(SLOW | LARGE-REQUEST | LARGE-REPLY)'] }],
  [VALKEY, 'hexpire hexpireat hexpiretime hpersist hpexpire hpexpireat hpexpiretime', { since: '9.0.0' }],
  [VALKEY, 'hpttl httl',                                           { since: '9.0.0', tips: '' }],
  [VALKEY, 'hgetdel msetex',                                       { since: '9.1.0' }],
  [VALKEY, 'hsetex',                                               { syntax: ['key#0', 'key#0 key-condition(NX | XX)?'] }],
  [VALKEY, 'script|debug',                                         { syntax: ['', 'engine-name?'] }],
  [VALKEY, 'shutdown',                                             { syntax: ['ABORT', 'SAFE?@9.0.0 FAILOVER?@9.0.0 ABORT'] }],

  [REDIS,  'psubscribe ssubscribe subscribe',                      { flags: '+denyoom' }],
  [REDIS,  'cluster|count-failure-reports cluster|keyslot cluster|links cluster|replicas cluster|slaves', { flags: '+loading' }],
  [REDIS,  'set',                                                  { syntax: ['NX | XX', 'NX | XX | IFEQ=ifeq-value@8.4.0 | IFNE=ifne-value@8.4.0 | IFDEQ=ifdeq-digest:integer@8.4.0 | IFDNE=ifdne-digest:integer@8.4.0'] }],
  [REDIS,  'zinter zinterstore zunion zunionstore', { syntax: ['MIN | MAX', 'MIN | MAX | COUNT@8.8.0'] }],
  [REDIS,  'bitop',                                                { syntax: ['NOT', 'NOT | DIFF | DIFF1 | ANDOR | ONE'] }],
  [REDIS,  'cluster|slot-stats',                                   { since: '8.2.0' }],
  [REDIS,  'cluster|syncslots',                                    { since: '8.4.0', tips: 'nondeterministic_output' }],
  [REDIS,  'xadd',                                                 { syntax: ['trim{', `${REFERENCES} ${IDMP} trim{`] }],
  [REDIS,  'xreadgroup',                                           { syntax: ['NOACK', 'CLAIM=min-idle-time:integer?@8.4.0 NOACK'] }],
  [REDIS,  'xtrim',                                                { syntax: ['', REFERENCES] }],
];

/** The changes of one profile. */
export class RowChanges {
  private readonly byName = new Map<string, Change[]>();

  constructor(profile: ProfileName, groups: readonly { readonly changes?: readonly ProfileChange[] }[]) {
    for (const [profiles, names, change] of CHANGES.concat(groups.flatMap(({ changes = [] }) => changes)))
      if (profiles.includes(profile))
        for (const name of names.split(' ')) this.byName.set(name, [...(this.byName.get(name) ?? []), change]);
  }

  applyTo<H>(row: Row<H>): Row<H> {
    return this.byName.get(row[0])?.reduce(changeRow<H>, row) ?? row;
  }

  applyToDocs(row: DocRow): DocRow {
    return this.byName.get(row[0])?.reduce(changeDocs, row) ?? row;
  }
}

function changeRow<H>([name, arity, flags, keys, since, ...rest]: Row<H>, change: Change): Row<H> {
  const edits = change.flags?.split(' ') ?? [];
  const kept = flags.split(' ').filter((flag) => flag !== '' && !edits.includes(`-${flag}`));
  const added = edits.filter((edit) => edit.startsWith('+')).map((edit) => edit.slice(1));
  return [
    name,
    change.arity ?? arity,
    [...kept, ...added].join(' '),
    change.keys ?? keys,
    change.since ?? since,
    ...rest,
  ];
}

function changeDocs([name, complexity, syntax, extras]: DocRow, { tips, syntax: edit }: Change): DocRow {
  const changed =
    edit === undefined ? syntax : edit[0] === '' ? `${syntax} ${edit[1]}`.trim() : syntax.replace(...edit);
  return [name, complexity, changed, tips === undefined ? { ...extras } : { ...extras, tips }];
}
