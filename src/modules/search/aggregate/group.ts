/**
 * GROUPBY.
 *
 * HOT path (benchmark: search). A row is valid only until the next one is read, so a reducer keeps values, not rows.
 */
import { isList, type Row, sizeOf, type Value } from '../expression/value.js';
import type { Meter } from './meter.js';
import { COLLECTION_BYTES, identityOf, MAP_ENTRY_BYTES, type Reducer } from './reducers.js';
import type { RowStream } from './streams.js';

/** One level for each property. The last level has the numbers of the groups. */
type Tree = Map<unknown, Tree | number>;

/**
 * Returns a row for each group, in the order in which the groups first appear: the values of `columns`, and then the
 * results of `reducers`. A row with a list belongs to the group of each element.
 */
export function groupRows(
  next: RowStream,
  columns: readonly number[],
  reducers: readonly Reducer[],
  meter: Meter,
): Row[] {
  const grouper = new Grouper(columns, reducers, meter);
  for (let row = next(); row !== undefined; row = next()) grouper.addCombinations(row, 0);
  return grouper.groups.map((row, group) => {
    meter.scan(MAP_ENTRY_BYTES * reducers.length);
    return row.concat(reducers.map((reducer) => reducer.result(group)));
  });
}

class Grouper {
  readonly groups: Row[] = [];
  private readonly tree: Tree = new Map();
  private readonly key: Value[];

  constructor(
    private readonly columns: readonly number[],
    private readonly reducers: readonly Reducer[],
    private readonly meter: Meter,
  ) {
    this.key = columns.map(() => null);
  }

  addCombinations(row: Row, from: number): void {
    const { columns, key, reducers, meter } = this;
    for (let i = from; i < columns.length; i++) {
      const value = row[columns[i]] ?? null;
      if (!isList(value)) key[i] = value;
      else {
        key[i] = value[0] ?? null;
        for (let next = 1; next < value.length; next++) {
          this.addCombinations(row, i + 1);
          key[i] = value[next];
        }
      }
    }
    meter.scan(meter.rowBytes * (1 + reducers.length));
    const group = this.find();
    for (let i = 0; i < reducers.length; i++) reducers[i].add(group, row);
  }

  /** Returns the number of the group of `key`, which may be a new one. */
  private find(): number {
    const { key, meter } = this;
    let level = this.tree;
    for (let i = 0; i < key.length - 1; i++) {
      const identity = identityOf(key[i]);
      let below = level.get(identity) as Tree | undefined;
      if (below === undefined) {
        meter.hold(COLLECTION_BYTES + MAP_ENTRY_BYTES + sizeOf(identity));
        level.set(identity, (below = new Map()));
      }
      level = below;
    }
    const identity = key.length === 0 ? null : identityOf(key[key.length - 1]);
    const group = level.get(identity) as number | undefined;
    if (group !== undefined) return group;
    meter.hold(
      MAP_ENTRY_BYTES * (1 + this.reducers.length) + sizeOf(key) + (identity === key.at(-1) ? 0 : sizeOf(identity)),
    );
    level.set(identity, this.groups.length);
    return this.groups.push(key.slice()) - 1;
  }
}
