/**
 * The types of the configuration fields, such as `config.maxmemory` and `config.appendfsync`.
 *
 * Names and types are derived from the directive table: the row ['hz', 'signed', …] yields `hz: number`, and an enum
 * row yields a union of its values. Only the types of the special directives are written by hand.
 */
import type { PROFILE_CHANGES } from './profile-rows.js';
import type { DIRECTIVES } from './table.js';

type Row = (typeof DIRECTIVES)[number];

/** Converts `hash-max-listpack-entries` to `hashMaxListpackEntries`. */
type Camel<S extends string> = S extends `${infer Head}-${infer Tail}`
  ? `${Head}${Capitalize<Camel<Tail>>}`
  : S extends `${infer Head}_${infer Tail}`
    ? `${Head}${Capitalize<Camel<Tail>>}`
    : S;

/** A snapshot is due when at least `changes` writes have occurred and `seconds` have passed since the last save. */
export interface SavePoint {
  readonly seconds: number;
  readonly changes: number;
}

/**
 * A client is disconnected when its pending output exceeds `hard` bytes, or stays above `soft` bytes for `softSeconds`.
 * A value of 0 disables that limit.
 */
export interface OutputLimit {
  readonly hard: number;
  readonly soft: number;
  readonly softSeconds: number;
}

export type ClientClass = 'normal' | 'replica' | 'pubsub';

export type SlotMetric = 'cpu' | 'net' | 'mem';

export interface SpecialFields {
  readonly bind: readonly string[];
  readonly 'client-output-buffer-limit': Readonly<Record<ClientClass, OutputLimit>>;
  readonly 'cluster-slot-stats-enabled': readonly SlotMetric[];
  readonly dir: string;
  readonly 'latency-tracking-info-percentiles': readonly number[];
  /** A bitmask of `NOTIFY_BITS` values. 0 disables notifications. */
  readonly 'notify-keyspace-events': number;
  readonly 'oom-score-adj-values': readonly number[];
  readonly replicaof: { readonly host: string; readonly port: number } | null;
  readonly save: readonly SavePoint[];
}

/** The values that the profiles add to an enum directive. */
type AddedWord<Name, Change = (typeof PROFILE_CHANGES)[number]> = Change extends readonly [
  unknown,
  Name,
  { readonly range: readonly (infer Word)[] },
]
  ? Word
  : never;

type Field<R extends Row> = R[1] extends 'yes/no'
  ? boolean
  : R[1] extends 'one of'
    ? R[3] extends readonly (infer Word)[]
      ? Word | AddedWord<R[0]>
      : never
    : R[1] extends 'some of'
      ? readonly string[]
      : R[1] extends 'special' | 'special list'
        ? R[0] extends keyof SpecialFields
          ? SpecialFields[R[0]]
          : never
        : R[1] extends 'text' | 'text or none' | 'bytes or none'
          ? string
          : number;

export type ConfigFields = { readonly [R in Row as Camel<R[0]>]: Field<R> };
