/** GROUPBY. */
import { isList, type Row, sizeOf, type Value } from '../expression/value.js';
import type { Meter } from './meter.js';
import { identityOf, MAP_ENTRY_BYTES, type Reducer } from './reducers.js';
import type { RowStream } from './streams.js';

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
  const numbers = new Map<unknown, number>();
  const groups: Row[] = [];
  const key: Value[] = columns.map(() => null);
  const add = (row: Row): void => {
    meter.scan(sizeOf(row) * (1 + reducers.length));
    const identity = key.length === 0 ? null : identityOf(key.length === 1 ? key[0] : key);
    let group = numbers.get(identity);
    if (group === undefined) {
      meter.hold(MAP_ENTRY_BYTES * (1 + reducers.length) + sizeOf(key) + (key.length > 1 ? 2 * sizeOf(identity) : 0));
      group = groups.push(key.slice()) - 1;
      numbers.set(identity, group);
    }
    for (const reducer of reducers) reducer.add(group, row);
  };
  const addCombinations = (row: Row, from: number): void => {
    for (let i = from; i < columns.length; i++) {
      const value = row[columns[i]] ?? null;
      key[i] = isList(value) ? (value[0] ?? null) : value;
      if (!isList(value)) continue;
      for (let next = 1; next < value.length; next++) {
        addCombinations(row, i + 1);
        key[i] = value[next];
      }
    }
    add(row);
  };
  for (let row = next(); row !== undefined; row = next()) addCombinations(row, 0);
  return groups.map((row, group) => {
    meter.scan(MAP_ENTRY_BYTES * reducers.length);
    return row.concat(reducers.map((reducer) => reducer.result(group)));
  });
}
