/** What a copy selects, and what it reports. */
import type { Glob } from '../base/glob.js';
import type { TargetLoss } from './core/lineage.js';
import type { Plan, SizeLimits } from './core/plan.js';
import { KEY_TYPE_NAMES } from '../keyspace/types/modules/module-type.js';
import type { IsNeeded } from '../client/databases.js';
import type { Deployment } from '../client/deployment.js';
import { Progress } from './progress.js';
import { type Entry, typeNameOf } from './value.js';

export interface Selection {
  /** Returns the database of the target for one of the source, or null if the database is not selected. */
  databaseFor(source: number): number | null;
  /** The inverse of `databaseFor`. */
  sourceOf(target: number): number | null;
  hasKey(key: Buffer): boolean;
  /** Tests a name that TYPE returns. Null if all types are selected. */
  readonly hasType: ((name: string) => boolean) | null;
  /** Function libraries belong to no key, so a filter on keys or types leaves them out. */
  readonly hasFunctions: boolean;
  /** True if no key is read and written under one name in one database, so that both sides may be one server. */
  readonly isDisjoint: boolean;
}

export interface Filters {
  readonly match: readonly Glob[];
  readonly exclude: readonly Glob[];
  readonly types: readonly string[];
  /** Maps each selected database to its target. An empty map selects all databases. */
  readonly databases: ReadonlyMap<number, number>;
}

/** The type of any module has a name of nine characters. */
export function isTypeName(name: string): boolean {
  return name.length === 9 || KEY_TYPE_NAMES.some((known) => known === name.toLowerCase());
}

export function includesType(types: readonly string[], name: string): boolean {
  return types.some((type) => type.toLowerCase() === name.toLowerCase());
}

export function selectionOf({ match, exclude, types, databases }: Filters): Selection {
  return {
    databaseFor: (source) => (databases.size === 0 ? source : (databases.get(source) ?? null)),
    sourceOf: (target) =>
      databases.size === 0 ? target : ([...databases].find(([, to]) => to === target)?.[0] ?? null),
    hasKey: (key) =>
      (match.length === 0 || match.some((glob) => glob.matches(key))) && !exclude.some((glob) => glob.matches(key)),
    hasType: types.length === 0 ? null : (name) => includesType(types, name),
    hasFunctions: match.length === 0 && types.length === 0,
    isDisjoint: databases.size > 0 && [...databases.values()].every((to) => !databases.has(to)),
  };
}

/** The tests for the selected databases, by their numbers on each side. */
export function databasesOf({ databaseFor, sourceOf }: Selection): Record<'source' | 'target', IsNeeded> {
  return { source: (database) => databaseFor(database) !== null, target: (database) => sourceOf(database) !== null };
}

export function isSelected(selection: Selection, { database, key, value }: Entry): boolean {
  return (
    selection.databaseFor(database) !== null &&
    selection.hasKey(key) &&
    (selection.hasType === null || selection.hasType(typeNameOf(value)))
  );
}

/** Something that was not copied, or not completely. `key` is null for a function library. */
export interface Problem {
  readonly database: number;
  readonly key: Buffer | null;
  readonly reason: string;
}

export interface Listener {
  problem(problem: Problem): void;
  /** Reports an event that needs no action, such as a fallback or a reconnection. */
  note(text: string): void;
}

export class Report {
  /** The keys read from the source, including those that the filters leave out, and the expected total. */
  read = 0;
  expected = 0;
  copied = 0;
  skipped = 0;
  deleted = 0;
  libraries = 0;
  problems = 0;
  readonly progress = new Progress();
  /** The target that is being written to, once it is connected. */
  target: Deployment | null = null;
  private readonly noted = new Set<string>();

  constructor(private readonly listener: Listener) {}

  /** The expected number of keys. For an RDB file, it is extrapolated from the bytes read so far. */
  get estimate(): number {
    const { bytes, read } = this.progress.files;
    return this.expected > 0 || read === 0 ? this.expected : Math.round((this.read * bytes) / read);
  }

  problem(problem: Problem): void {
    this.problems++;
    this.listener.problem(problem);
  }

  note(text: string): void {
    this.listener.note(text);
  }

  noteOnce(text: string): void {
    if (!this.noted.has(text)) this.note(text);
    this.noted.add(text);
  }
}

export interface Job {
  readonly selection: Selection;
  /** What happens to a key that the target already has. */
  readonly existing: 'error' | 'replace' | 'skip';
  readonly keysPerSecond: number | null;
  readonly isDryRun: boolean;
  /** Reads with SCAN and DUMP even if the source allows PSYNC. */
  readonly usesScan: boolean;
  /** Takes snapshots, streams and scans from replicas where there are any. */
  readonly prefersReplica?: boolean;
  /** The name of the PSYNC command at each host:port that has renamed it. */
  readonly psyncCommands?: ReadonlyMap<string, string>;
  /** Set if the source is known to be an AOF: the Unix time in seconds up to which it is read, or 0 for all of it. */
  readonly aofUntil?: number;
  /** Empties the target with FLUSHALL, after everything has been checked. */
  readonly flushesTarget?: boolean;
  /** With `flushesTarget`, also deletes the target's function libraries. */
  readonly flushesFunctions?: boolean;
  /** True if commands are passed on as in redis-shake, instead of values. */
  readonly passesCommands?: boolean;
  /** A value with a larger payload is built with commands, if its type allows that. */
  readonly maxPayloadBytes?: number;
  /** From the plan: the error for each command that the target refuses, and its limits. */
  readonly refused?: ReadonlyMap<string, string>;
  readonly limits?: SizeLimits | null;
  readonly hasKeyPatterns?: boolean;
  /** Called before keys are written to a database of the target. */
  onWrite?(database: number, entries: readonly Entry[]): void;
  /** Called before the copy fails because the target has lost keys. */
  onTargetLoss?(loss: TargetLoss): Promise<unknown>;
  readonly report: Report;
}

/** Adapts a job to what the two sides allow. */
export function withPlan(job: Job, { reads, refused, limits, hasKeyPatterns }: Plan): Job {
  // A dry run does not flush, so it would report the keys that the flush removes.
  const existing = job.isDryRun && job.flushesTarget ? 'replace' : job.existing;
  return { ...job, existing, usesScan: job.usesScan || reads === 'scan', refused, limits, hasKeyPatterns };
}

/** Returns why the target does not run one of these commands, or null. */
export function refusalOfAny({ refused }: Job, names: readonly string[]): string | null {
  const name = names.find((one) => refused?.has(one));
  return name === undefined ? null : `the target refuses ${name}: ${refused?.get(name)}`;
}
