/** The reducer COLLECT, which returns chosen properties of the rows of each group. */
import { fail, toInteger } from '../arguments.js';
import type { Row, Value } from '../expression/value.js';
import type { Reducer, Setup } from './reducers.js';
import { TopRows } from './sort.js';
import { DEFAULT_SORTED_ROWS, MAX_SORT_KEYS, MAX_STEPS, type SortKey, sortKeysOf, withoutAt } from './steps.js';

/** All fields of a schema, and `__key`. */
const MAX_FIELDS = MAX_STEPS + 1;
/** An empty `TopRows`. */
const GROUP_BYTES = 300;

export function collect(setup: Setup): Reducer {
  const { reader, meter, maxCollected } = setup;
  if (maxCollected === null)
    fail('COLLECT is an unstable feature. Enable it with search-enable-unstable-features yes.');
  let fieldsOf: ((row: Row) => Value[]) | undefined;
  let keys: SortKey[] | undefined;
  let limit: [offset: number, count: number] | undefined;
  while (!reader.done) {
    if (fieldsOf === undefined && reader.accept('FIELDS')) fieldsOf = readFields(setup);
    else if (keys === undefined && reader.accept('SORTBY')) keys = sortKeysOf(reader.list('SORTBY'));
    else if (limit === undefined && reader.accept('LIMIT'))
      limit = [reader.unsigned('LIMIT'), reader.unsigned('LIMIT')];
    else fail(`Unknown argument \`${reader.next()}\` in COLLECT`);
  }
  if (fieldsOf === undefined) fail('COLLECT needs FIELDS');
  keys ??= [];
  if (keys.length > MAX_SORT_KEYS) fail(`SORTBY exceeds maximum of ${MAX_SORT_KEYS} fields`);
  const [offset, count] = limit ?? [0, keys.length > 0 ? DEFAULT_SORTED_ROWS : Number.POSITIVE_INFINITY];
  const columns = keys.map(({ name }) => setup.column(`@${name}`));
  // A kept row has the entry, and then the sort keys.
  const order = keys.map(({ isDescending }, i) => ({ column: i + 1, sign: isDescending ? -1 : 1 }));
  const groups: TopRows[] = [];
  return {
    add(group, row) {
      if (group === groups.length) meter.hold(GROUP_BYTES);
      groups[group] ??= new TopRows(order, offset + count, false, meter);
      groups[group].add([{ map: fieldsOf(row) }, ...columns.map((column) => row[column])]);
    },
    result(group) {
      const rows = groups[group].sorted().slice(offset);
      if (rows.length > maxCollected) fail(`COLLECT has more than ${maxCollected} rows (search-max-aggregate-results)`);
      return rows.map(([entry]) => entry!);
    },
  };
}

function readFields({ reader, columns, column }: Setup): (row: Row) => Value[] {
  if (reader.accept('*')) return (row) => columns.fieldsOf(row);
  const count = toInteger(reader.peek());
  if (!(count >= 1 && count <= MAX_FIELDS)) fail(`FIELDS count must be in [1, ${MAX_FIELDS}]`);
  const fields = new Map(reader.list('FIELDS').map((property) => [withoutAt(property), column(property)]));
  return (row) => {
    const entry: Value[] = [];
    for (const [name, at] of fields) if (row[at] !== undefined) entry.push(name, row[at]);
    return entry;
  };
}
