/**
 * Compares the values that runs have written to the stores. A `Pattern` masks each value, as it masks a reply.
 *
 * A name that every run of an order has identifies its value. Any other name contains a generated ID, so its values
 * are compared as one group:
 *
 *   table accounts (id=1)     key user:ann (attempts)     table charges (*)     key session:*
 */
import { counted } from '../../system/user-error.js';
import { type Difference, Pattern, shortest, textOf, without } from './pattern.js';
import { generalizer } from './stores.js';

/** A row, field or member with its value. The name is '' for a whole key, and null if the part has no name. */
export type Part = readonly [name: string | null, value: unknown];

/** A key or table that a run has written. `before` and `after` may omit the parts that they share. */
export interface Change {
  readonly kind: string;
  readonly name: string;
  readonly before?: readonly Part[];
  readonly after?: readonly Part[];
  /** The reason why the values were not read. */
  readonly leftOut?: string;
  readonly isHarmless?: boolean;
  readonly hasTtl?: boolean;
}

export interface Item {
  readonly kind: string;
  readonly name: string;
  readonly part: string | null;
  readonly value: unknown;
  readonly hasTtl?: boolean;
}

/** The limit on the elements of a written key, and on the changed rows of a table. */
export const MAX_PARTS = 10_000;
const MAX_SHOWN_PART = 40;
const NOT_WRITTEN = new Pattern([]);
/** A rate limiter starts a new key whenever its window ends, so a slower run leaves more keys. */
const TIME_WINDOW = /(?<![a-z\d-])\d{7,}(?![a-z\d-])|-\d{7,10}$|(?<![a-f\d])([01]\d|2[0-3]):[0-5]\d(?![a-f\d])/i;
const WINDOWS = 'keys with a TTL and a changing time in their name';

/** Returns the parts that differ from the initial data, so that a write of the same value equals no write. */
export function itemsOf(change: Change, ignored: readonly string[]): Item[] {
  const { kind, name, hasTtl, before = [], after = [] } = change;
  const counts = new Map<string, number>();
  const count = (parts: readonly Part[], step: number): void => {
    for (const [part, value] of parts) {
      const text = JSON.stringify([part, without(ignored, value)]);
      if (!ignored.includes(part!)) counts.set(text, (counts.get(text) ?? 0) + step);
    }
  };
  count(before, -1);
  count(after, 1);
  const remaining = new Set(after.map(([part]) => part));
  return [...counts].flatMap(([text, surplus]) => {
    if (surplus === 0) return [];
    const [part, value] = JSON.parse(text);
    if (surplus < 0 && part !== null && remaining.has(part)) return [];
    return Array(Math.abs(surplus)).fill({ kind, name, hasTtl, part, value: surplus > 0 ? value : { deleted: value } });
  });
}

/** What one serial order writes. */
export class Contents {
  private readonly runs: (readonly Item[])[] = [];
  private skipped: { readonly items: readonly Item[]; readonly gap: number } | null = null;
  private labelOf: (item: Item) => string = placeOf;
  private patterns = new Map<string, Pattern>();

  /** The places and fields that are masked, wholly or in part. */
  get varyingNames(): string[] {
    return [...this.patterns].flatMap(([label, { varies, varyingNames }]) => {
      if (label === WINDOWS || (varies && varyingNames.length === 0)) return label;
      return varyingNames.map((field) => `${label}.${field}`);
    });
  }

  /** Takes another run. `gap` is set if each sequence has skipped that many numbers in it. */
  learn(items: readonly Item[], gap = 0): void {
    if (gap > 0) this.skipped = { items, gap };
    else this.runs.push(items);
    const { runs, skipped } = this;
    this.labelOf = labeler(skipped ? [...runs, skipped.items] : runs);
    const groups = runs.map((run) => this.group(run));
    const skippedGroups = this.group(skipped?.items ?? []);
    this.patterns = new Map();
    for (const label of new Set(groups.flatMap((each) => [...each.keys()]))) {
      const [first, ...others] = groups.map((each) => valuesOf(each.get(label)));
      const pattern = new Pattern(first);
      for (const values of others) pattern.learn(values);
      if (skipped) pattern.learnIds(valuesOf(skippedGroups.get(label)), skipped.gap);
      this.patterns.set(label, pattern);
    }
  }

  /** Returns the differences of each place that has any. With `ofOrder`, only the order of elements counts. */
  compare(items: readonly Item[], ofOrder: boolean): Map<string, Difference[]> {
    const groups = this.group(items);
    const found = new Map<string, Difference[]>();
    for (const label of new Set([...this.patterns.keys(), ...groups.keys()])) {
      if (label === WINDOWS) continue;
      const [pattern, group] = [this.patterns.get(label) ?? NOT_WRITTEN, groups.get(label)];
      const values = valuesOf(group);
      // A group has no order, and a list with generated values is usually a log.
      if (ofOrder && (values.length !== 1 || pattern.varies)) continue;
      const differences = ofOrder ? pattern.reorderings(values) : unequal(pattern, values);
      const place = group?.length === 1 ? placeOf(group[0]!, MAX_SHOWN_PART) : label;
      const named = differences.map((each) => ({ ...each, field: place + each.field.replace(/^\[\]/, '') }));
      // The orders may have different labels for an item, but they agree on its place.
      if (named.length > 0) for (const each of group?.map((item) => placeOf(item)) ?? [label]) found.set(each, named);
    }
    return found;
  }

  private group(items: readonly Item[]): Map<string, Item[]> {
    const groups = new Map<string, Item[]>();
    for (const item of items) if (!groups.get(this.labelOf(item))?.push(item)) groups.set(this.labelOf(item), [item]);
    return groups;
  }
}

/** Returns the differences from the nearest order. With `mayMix`, each value may come from another order. */
export function compareContents(items: readonly Item[], orders: readonly Contents[], mayMix: boolean): Difference[] {
  const all = orders.map((each) => each.compare(items, false));
  const counts = (place: string): boolean => !mayMix || all.every((each) => each.has(place));
  return shortest(all.map((found) => [...new Set([...found].flatMap(([place, it]) => (counts(place) ? it : [])))]));
}

/** Returns the lists that have the elements of some order, in a sequence that no order gives. */
export function reorderedIn(items: readonly Item[], orders: readonly Contents[]): Difference[] {
  const all = orders.map((each) => ({ moved: each.compare(items, true), other: each.compare(items, false) }));
  const isOdd = (place: string): boolean => all.every(({ moved, other }) => moved.has(place) || other.has(place));
  return [...new Map(all.flatMap(({ moved }) => [...moved]))].flatMap(([place, found]) => (isOdd(place) ? found : []));
}

function unequal(pattern: Pattern, values: readonly unknown[]): Difference[] {
  if (pattern.matches(values)) return [];
  const sample = pattern.sample as unknown[];
  const fields = values.length === sample.length ? pattern.differences(values) : [];
  // Groups of different sizes are only counted, because their values would mostly show what is masked.
  const show = (each: readonly unknown[], other: readonly unknown[]): string => {
    if (each.length === 0) return 'not written';
    if (other.length > 0 && other.length !== each.length) return counted(each.length, 'value', 'values');
    return textOf(each.length === 1 ? each[0] : each);
  };
  return fields.length > 0 ? fields : [{ field: '', actual: show(values, sample), expected: show(sample, values) }];
}

function labeler(runs: readonly (readonly Item[])[]): (item: Item) => string {
  const repeated = (nameOf: (item: Item) => string): Set<string> => {
    const [first = [], ...others] = runs.map((run) => new Set(run.map(nameOf)));
    return new Set([...first].filter((name) => others.every((each) => each.has(name))));
  };
  const [names, generalize] = [repeated(({ name }) => name), generalizer([runs])];
  const named = (item: Item): Item =>
    item.kind === 'table' || names.has(item.name) ? item : { ...item, name: generalize(item.name) };
  const places = repeated((item) => placeOf(named(item)));
  return (item) => {
    if (item.hasTtl && !names.has(item.name) && TIME_WINDOW.test(item.name)) return WINDOWS;
    const place = placeOf(named(item));
    return places.has(place) || !item.part ? place : placeOf({ ...named(item), part: '*' });
  };
}

function placeOf({ kind, name, part }: Item, maxLength = Infinity): string {
  return `${kind} ${name}${part ? ` (${part.slice(0, maxLength)})` : ''}`;
}

function valuesOf(items: readonly Item[] = []): unknown[] {
  return items.map(({ value }) => value);
}
