/**
 * Compares two deployments in both directions. Values are equal if their content is, whatever their encodings.
 * Differences are checked again in rounds, so that a target that is being kept in step can catch up.
 */
import { sleep } from '../client/client-host.js';
import { findDatabases } from '../client/databases.js';
import type { Deployment } from '../client/deployment.js';
import { readLibraries, unionOf } from './functions.js';
import { databasesOf, isSelected, type Selection } from './job.js';
import { askEach, KEYS_PER_BATCH, readKeys, releaseEntries, scanKeys } from './key-reader.js';
import { describeRule, isSeries, readLinks } from './series-rules.js';
import { type Entry, typeNameOf } from './value.js';
import { ValueComparer } from './value-comparer.js';
import { CorruptData, isModuleValue } from './value-layout.js';

export interface Difference {
  /** The database on side A. `key` is the name of the library if `kind` is 'function'. */
  readonly database: number;
  readonly key: Buffer;
  readonly kind: 'only-in-a' | 'only-in-b' | 'type' | 'value' | 'ttl' | 'function';
  readonly detail: string;
  /** The type on side A, if the key is there. */
  readonly type?: string;
  /** True if two streams differ only in what XREADGROUP changes without replicating it. */
  readonly isFromReading?: boolean;
}

export interface CompareOptions {
  readonly selection: Selection;
  /** The number of times that differences are checked again, and the pause before each time. */
  readonly rechecks?: number;
  readonly pauseMs?: number;
  readonly ttlToleranceMs: number;
  onProgress?(keys: number): void;
  /** Reports something that could not be compared. */
  onNote?(text: string): void;
}

export interface Comparison {
  readonly keys: number;
  readonly differences: readonly Difference[];
  /** The differences beyond MAX_DIFFERENCES, which were counted but neither kept nor checked again. */
  readonly unlisted: number;
}

const MAX_DIFFERENCES = 100_000;

export class Comparer {
  private readonly values: ValueComparer;
  private readonly databases = new Map<string, Promise<boolean>>();
  private lacksRules = false;

  constructor(
    private readonly a: Deployment,
    private readonly b: Deployment,
    private readonly options: CompareOptions,
  ) {
    this.values = new ValueComparer([a, b]);
  }

  async compare(): Promise<Comparison> {
    const { selection, rechecks = 0, pauseMs = 0, onProgress } = this.options;
    let differences: Difference[] = [];
    let keys = 0;
    let unlisted = 0;
    for await (const { database, found } of this.candidates()) {
      const different = await this.compareKeys(database, found);
      const kept = different.slice(0, MAX_DIFFERENCES - differences.length);
      differences.push(...kept.map((one) => ({ ...one, key: Buffer.from(one.key) })));
      unlisted += different.length - kept.length;
      keys += found.length;
      onProgress?.(keys);
    }
    for (let round = 0; round < rechecks && differences.length > 0; round++) {
      await sleep(this.a.host, pauseMs);
      differences = await this.recheck(differences);
    }
    if (selection.hasFunctions) differences.push(...(await this.compareFunctions()));
    return { keys, differences, unlisted };
  }

  /** Yields the selected keys of A, and then those that only B has. */
  private async *candidates(): AsyncGenerator<{ database: number; found: Buffer[] }> {
    const { a, b } = this;
    const { selection } = this.options;
    const { source, target } = databasesOf(selection);
    for (const database of await findDatabases(a, source))
      for await (const keys of scanKeys(a, database)) yield { database, found: keys.filter(selection.hasKey) };
    for (const inB of await findDatabases(b, target)) {
      const database = selection.sourceOf(inB) as number;
      for await (const all of scanKeys(b, inB)) {
        const keys = all.filter(selection.hasKey);
        const exists = (await this.has(a, database)) ? await askEach(a, database, 'EXISTS', keys) : [];
        yield { database, found: keys.filter((_, i) => exists[i] !== 1) };
      }
    }
  }

  /** Returns those of the differences that remain. */
  async recheck(differences: readonly Difference[]): Promise<Difference[]> {
    const remaining: Difference[] = [];
    for (const database of new Set(differences.map((one) => one.database))) {
      const keys = differences.filter((one) => one.database === database).map(({ key }) => key);
      for (let at = 0; at < keys.length; at += KEYS_PER_BATCH)
        remaining.push(...(await this.compareKeys(database, keys.slice(at, at + KEYS_PER_BATCH))));
    }
    return remaining;
  }

  private has(side: Deployment, database: number): Promise<boolean> {
    const name = `${side === this.a}/${database}`;
    if (!this.databases.has(name)) this.databases.set(name, side.hasDatabase(database));
    return this.databases.get(name) as Promise<boolean>;
  }

  async compareKeys(database: number, keys: readonly Buffer[]): Promise<Difference[]> {
    const { selection } = this.options;
    const read = async (side: Deployment, index: number): Promise<(Entry | null)[]> =>
      (await this.has(side, index)) ? readKeys(side, index, keys) : [];
    const [inA, inB] = await Promise.all([
      read(this.a, database),
      read(this.b, selection.databaseFor(database) as number),
    ]);
    const selected = (entry: Entry | null | undefined): Entry | null =>
      entry && isSelected(selection, { ...entry, database }) ? entry : null;
    try {
      const series = keys.filter((_, i) => [inA[i], inB[i]].map(selected).every((entry) => entry && isSeries(entry)));
      const byRules = await this.compareRules(database, series);
      return keys.flatMap((key, i): Difference[] => {
        const [a, b] = [selected(inA[i]), selected(inB[i])];
        const [kind, detail = ''] = this.differenceOf(a, b) ?? byRules.get(key) ?? [];
        if (kind === undefined) return [];
        if (a === null) return [{ database, key, kind, detail }];
        const isFromReading = kind === 'value' && b !== null && this.values.differOnlyByReading(a.value, b.value);
        return [{ database, key, kind, detail, type: typeNameOf(a.value), isFromReading }];
      });
    } finally {
      releaseEntries([...inA, ...inB]);
    }
  }

  /** Asks for the compaction rules, which the payloads of RedisTimeSeries lack. */
  private async compareRules(database: number, keys: readonly Buffer[]): Promise<Map<Buffer, ['value', string]>> {
    const { selection, onNote } = this.options;
    const read = async (side: Deployment, index: number): Promise<(string[] | undefined)[]> =>
      (await readLinks(side, index, keys)).map((links) =>
        links?.rules.filter(({ destination }) => selection.hasKey(destination)).map(describeRule),
      );
    const [inA, inB] = await Promise.all([
      read(this.a, database),
      read(this.b, selection.databaseFor(database) as number),
    ]);
    const differences = new Map<Buffer, ['value', string]>();
    for (const [i, key] of keys.entries()) {
      const [a, b] = [inA[i], inB[i]];
      if (a === undefined || b === undefined) {
        if (!this.lacksRules) onNote?.('Compaction rules are not compared, because TS.INFO is refused.');
        this.lacksRules = true;
        continue;
      }
      const rule = a.find((one) => !b.includes(one)) ?? b.find((one) => !a.includes(one));
      if (rule !== undefined)
        differences.set(key, ['value', `compaction rule only in ${a.includes(rule) ? 'A' : 'B'}: ${rule}`]);
    }
    return differences;
  }

  private differenceOf(a: Entry | null, b: Entry | null): [Difference['kind'], string] | null {
    // The clocks of the two sides differ, so a key that is about to expire may be gone on one side only.
    const [now, { ttlToleranceMs }] = [this.a.host.wallMs(), this.options];
    const horizon = now + ttlToleranceMs;
    const isExpiring = ({ expireAt, value }: Entry): boolean =>
      (expireAt !== null && Math.abs(expireAt - now) <= ttlToleranceMs) ||
      this.values.hasOnlyExpiringFields(value, horizon);
    if (a === null) return b === null || isExpiring(b) ? null : ['only-in-b', typeNameOf(b.value)];
    if (b === null) return isExpiring(a) ? null : ['only-in-a', typeNameOf(a.value)];
    const [typeA, typeB] = [typeNameOf(a.value), typeNameOf(b.value)];
    if (typeA !== typeB) return ['type', `${typeA} and ${typeB}`];
    try {
      if (!this.values.areEqual(a.value, b.value, horizon)) return ['value', typeA];
    } catch (error) {
      // A module value beyond sextet's limits is compared by its bytes, like one of an unknown module.
      if (!(error instanceof CorruptData && isModuleValue(a.value.type))) throw error;
      return ['value', `the payloads differ and cannot be decoded: ${error.message}`];
    }
    if (a.expireAt === b.expireAt) return null;
    if (Math.abs((a.expireAt ?? Number.NaN) - (b.expireAt ?? Number.NaN)) <= ttlToleranceMs) return null;
    return [
      'ttl',
      [a, b].map(({ expireAt }) => (expireAt === null ? 'no TTL' : `expires at ${expireAt}`)).join(' and '),
    ];
  }

  private async compareFunctions(): Promise<Difference[]> {
    const [inA, inB] = await Promise.all([readLibraries(this.a), readLibraries(this.b)]);
    if (inA === null || inB === null) {
      this.options.onNote?.('Function libraries are not compared, because FUNCTION LIST is refused.');
      return [];
    }
    const all = [...inA, ...inB];
    return [...unionOf(all)]
      .filter(([name, code]) => !all.every((libraries) => libraries.get(name)?.equals(code)))
      .map(([name]) => ({
        database: 0,
        key: Buffer.from(name),
        kind: 'function',
        detail: 'missing or different on some primary',
      }));
  }
}
