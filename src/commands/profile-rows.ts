/**
 * How the profiles change the rows of commands that Redis 7.0 already has. The command table applies these changes when
 * it reads a row, so they affect both the dispatcher and COMMAND.
 */
import type { ProfileName } from '../base/profiles.js';
import type { DocRow } from './docs-syntax.js';
import type { Row } from './row.js';

interface Change {
  readonly arity?: number;
  /** Flags to add (`+name`) and to remove (`-name`). */
  readonly flags?: string;
  readonly keys?: string;
  readonly tips?: string;
  /** Replaces the first text with the second in the syntax. An empty first text appends the second. */
  readonly syntax?: readonly [string, string];
}

const VALKEY = ['valkey-9'] as const;
const REDIS = ['redis-8'] as const;
const BOTH = ['valkey-9', 'redis-8'] as const;
const ALL_NODES = 'request_policy:all_nodes response_policy:all_succeeded';
const POLYGON = 'BYPOLYGON=polygon{num-vertices:integer vertices{longitude:double latitude:double}*}@9.0.0';

// biome-ignore format: a table
const CHANGES: readonly (readonly [profiles: readonly ProfileName[], names: string, change: Change])[] = [
  [BOTH,   'blmove blpop brpop brpoplpush bzpopmax bzpopmin',      { flags: '-noscript' }],
  [BOTH,   'wait',                                                 { flags: '-noscript +blocking' }],
  [BOTH,   'zrank zrevrank',                                       { arity: -3, syntax: ['', 'WITHSCORE?@7.2.0'] }],
  [BOTH,   'command|getkeys command|getkeysandflags',              { arity: -3 }],
  [BOTH,   'sinterstore',                                          { keys: 'OW update @1; RO access @2..-1' }],
  [BOTH,   'cluster|info cluster|myid cluster|nodes cluster|shards cluster|slots', { flags: '+loading' }],
  [BOTH,   'acl|deluser acl|save acl|setuser client|setname client|setinfo config|resetstat config|rewrite', { tips: ALL_NODES }],
  [BOTH,   'latency|reset', { tips: 'request_policy:all_nodes response_policy:agg_sum' }],
  [BOTH,   'msetnx',                                               { tips: '' }],
  [BOTH,   'randomkey',                                            { tips: 'request_policy:all_shards response_policy:special nondeterministic_output' }],
  [BOTH,   'scan',                                                 { tips: 'nondeterministic_output request_policy:special response_policy:special' }],

  [VALKEY, 'client|caching client|getname client|getredir client|id client|no-evict client|no-touch client|setinfo client|setname select', { flags: '+allow_busy' }],
  [VALKEY, 'client|reply',                                         { flags: '+no_multi +allow_busy' }],
  [VALKEY, 'multi watch',                                          { flags: '+no_multi' }],
  [VALKEY, 'memory|malloc-stats memory|purge',                     { flags: '+loading' }],
  [VALKEY, 'script|exists script|flush',                           { flags: '+stale' }],
  [VALKEY, 'script|debug',                                         { arity: -3 }],
  [VALKEY, 'set',                                                  { syntax: ['NX | XX', 'NX | XX | IFEQ=comparison-value@8.1.0'] }],
  [VALKEY, 'zscan',                                                { syntax: ['', 'NOSCORES?@8.0.0'] }],
  [VALKEY, 'geosearch geosearchstore',                             { syntax: ['by(', `by(${POLYGON} | `] }],

  [REDIS,  'psubscribe ssubscribe subscribe',                      { flags: '+denyoom' }],
  [REDIS,  'cluster|count-failure-reports cluster|keyslot cluster|links cluster|replicas cluster|slaves', { flags: '+loading' }],
  [REDIS,  'set',                                                  { syntax: ['NX | XX', 'NX | XX | IFEQ=ifeq-value@8.4.0 | IFNE=ifne-value@8.4.0 | IFDEQ=ifdeq-digest:integer@8.4.0 | IFDNE=ifdne-digest:integer@8.4.0'] }],
  [REDIS,  'zinter zinterstore zunion zunionstore', { syntax: ['MIN | MAX', 'MIN | MAX | COUNT@8.8.0'] }],
];

/** The changes of one profile. */
export class RowChanges {
  private readonly byName = new Map<string, Change[]>();

  constructor(profile: ProfileName) {
    for (const [profiles, names, change] of CHANGES)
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

function changeRow<H>([name, arity, flags, keys, ...rest]: Row<H>, change: Change): Row<H> {
  const edits = change.flags?.split(' ') ?? [];
  const kept = flags.split(' ').filter((flag) => flag !== '' && !edits.includes(`-${flag}`));
  const added = edits.filter((edit) => edit.startsWith('+')).map((edit) => edit.slice(1));
  return [name, change.arity ?? arity, [...kept, ...added].join(' '), change.keys ?? keys, ...rest];
}

function changeDocs([name, complexity, syntax, extras]: DocRow, { tips, syntax: edit }: Change): DocRow {
  const changed =
    edit === undefined ? syntax : edit[0] === '' ? `${syntax} ${edit[1]}`.trim() : syntax.replace(...edit);
  return [name, complexity, changed, tips === undefined ? { ...extras } : { ...extras, tips }];
}
