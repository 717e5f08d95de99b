/** The kinds of finding of the cluster check. Their names appear in users' accept rules and in the JSON report. */
export type Severity = 'error' | 'note';

export const KINDS = {
  'cross-slot': {
    severity: 'error',
    problem: 'The keys of one command are in different slots.',
    advice: ['tag'],
  },
  transaction: {
    severity: 'error',
    problem: 'The keys that a transaction uses or watches are in different slots.',
    advice: ['tag'],
  },
  'script-key': {
    severity: 'error',
    problem: 'A script uses an undeclared key that may be on another node.',
    advice: ['declare', 'tag'],
  },
  'sort-pattern': {
    severity: 'error',
    problem: 'A cluster refuses this BY or GET pattern.',
    advice: ['sort-in-client', 'sort-tag'],
  },
  database: {
    severity: 'error',
    problem: 'A cluster does not have this database.',
    advice: ['key-prefix', 'cluster-databases'],
  },
  unsupported: {
    severity: 'error',
    problem: 'A cluster refuses SWAPDB, REPLICAOF, FAILOVER and scripts with the no-cluster flag.',
    advice: ['standalone'],
  },
  service: {
    severity: 'error',
    problem: 'The managed service refuses the command.',
    advice: [],
  },
  'service-note': {
    severity: 'note',
    problem: 'The managed service may refuse the command.',
    advice: [],
  },
  'one-node': {
    severity: 'note',
    problem: 'The command reaches only one node of a cluster.',
    advice: ['every-primary'],
  },
  'undeclared-key': {
    severity: 'note',
    problem: 'A script uses an undeclared key in its own slot. This can fail while the slot migrates.',
    advice: ['declare'],
  },
  pipeline: {
    severity: 'note',
    problem: "Commands for different slots arrived together. ioredis' Cluster refuses a pipeline that spans nodes.",
    advice: ['concurrent'],
  },
} as const satisfies Record<string, { severity: Severity; problem: string; advice: readonly string[] }>;

export type Kind = keyof typeof KINDS;

/** A key or shard channel. `name` is a byte string, and may be truncated. */
export interface Key {
  readonly name: string;
  /** Null for a SORT pattern that matches keys of any slot. */
  readonly slot: number | null;
}

export interface ServiceRule {
  readonly name: string;
  readonly problem: string;
  readonly cure: string;
}

/** One occurrence of a finding. It has no argument other than keys and a script, so a report has no values. */
export interface Occurrence {
  readonly kind: Kind;
  /** Such as `MGET` or `SCRIPT|LOAD`. */
  readonly command: string;
  readonly keys: readonly Key[];
  /** The distinct commands of a transaction, including WATCH. */
  readonly queued?: readonly string[];
  /** A script with its SHA-1 digest as the name, or a function, which has no code of its own. */
  readonly script?: { readonly name: string; readonly code?: Buffer } | null;
  /** Keys that do not route the command, such as a script's undeclared keys. They need the same tag. */
  readonly usedKeys?: readonly Key[];
  /** The broken rule of a managed service. Its texts replace those of the kind. */
  readonly serviceRule?: ServiceRule;
}

/** EVALSHA is reported as EVAL, because clients choose between them by the state of the script cache. */
export function reportedName(command: string): string {
  return command.toUpperCase().replace('EVALSHA', 'EVAL');
}
