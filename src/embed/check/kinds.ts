/** The kinds of finding of the cluster check. Their names appear in users' accept rules and in the JSON report. */
export type Severity = 'error' | 'note';

export const KINDS = {
  'cross-slot': {
    severity: 'error',
    problem: 'The keys of one command are in different slots.',
    fix: 'Give the keys the same hash tag.',
  },
  transaction: {
    severity: 'error',
    problem: 'The keys that a transaction uses or watches are in different slots.',
    fix: 'Give the keys the same hash tag, or use a pipeline without MULTI.',
  },
  'script-key': {
    severity: 'error',
    problem: 'A script uses an undeclared key that may be on another node.',
    fix: 'Pass every key in KEYS, and give them the same hash tag.',
  },
  'sort-pattern': {
    severity: 'error',
    problem: 'A cluster refuses this BY or GET pattern.',
    fix: "Sort in the client. Valkey 9 and Redis 8 also accept a pattern with the key's hash tag.",
  },
  database: {
    severity: 'error',
    problem: 'A cluster does not have this database.',
    fix: 'Use database 0 with a key prefix. On Valkey 9, you can raise cluster-databases instead.',
  },
  unsupported: {
    severity: 'error',
    problem: 'A cluster refuses SWAPDB, REPLICAOF, FAILOVER and scripts with the no-cluster flag.',
    fix: 'Remove the call, or send it to a standalone server.',
  },
  'one-node': {
    severity: 'note',
    problem: 'The command reaches only one node of a cluster.',
    fix: 'Send it to every primary, unless your cluster client does that.',
  },
  'undeclared-key': {
    severity: 'note',
    problem: 'A script uses an undeclared key in its own slot. This can fail while the slot migrates.',
    fix: 'Pass every key in KEYS.',
  },
} as const satisfies Record<string, { severity: Severity; problem: string; fix: string }>;

export type Kind = keyof typeof KINDS;

/** Commands that treat each key or channel separately. RENAME or SINTER, for example, cannot be split. */
const SPLITTABLE = /^(?:MGET|MSET|DEL|UNLINK|EXISTS|TOUCH|S(?:UN)?SUBSCRIBE|JSON\.M[GS]ET|TS\.MADD)$/;

export function fixOf({ kind, command }: Occurrence): string {
  if (kind === 'cross-slot' && SPLITTABLE.test(command))
    return 'Give the keys the same hash tag, or send one command per slot.';
  return KINDS[kind].fix;
}

/** A key or shard channel. `name` is a byte string, and may be truncated. */
export interface Key {
  readonly name: string;
  /** Null for a SORT pattern that matches keys of any slot. */
  readonly slot: number | null;
}

/** One occurrence of a finding. It has no argument other than keys, so no value can reach a report. */
export interface Occurrence {
  readonly kind: Kind;
  /** Such as `MGET` or `SCRIPT|LOAD`. */
  readonly command: string;
  readonly keys: readonly Key[];
}

/** EVALSHA is reported as EVAL, because clients choose between them by the state of the script cache. */
export function reportedName(command: string): string {
  return command.toUpperCase().replace('EVALSHA', 'EVAL');
}
