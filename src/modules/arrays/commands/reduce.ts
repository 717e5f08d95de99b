/** AROP. Redis computes with long doubles. Their emulation is slow, so doubles are used where they agree. */
import { type LongDouble, parseLongDouble } from '../../../base/long-double.js';
import { Slice } from '../../../base/slice.js';
import type { Database } from '../../../keyspace/database.js';
import type { Request } from '../../../resp/request.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import { replyWrongArity } from '../../module-keys.js';
import {
  compareLong,
  formatGeneral,
  LongSum,
  parseLong,
  ShortDecimal,
  toLong,
  truncateToInt64,
} from '../arithmetic.js';
import { highOf, lowOf } from '../indexes.js';
import { checkIndexes, indexAt, lookupArray } from './arguments.js';

interface Reducer {
  add(value: Slice): void;
  reply(reply: ReplyWriter): void;
}

function counter(wanted: Slice | null): Reducer {
  let count = 0;
  return {
    add(value) {
      if (wanted === null || value.equals(wanted)) count++;
    },
    reply: (reply) => reply.integer(count),
  };
}

function sum(): Reducer {
  const total = new LongSum();
  return {
    add: (value) => total.add(value),
    reply: (reply) => (total.isEmpty ? reply.nil() : reply.bulkText(total.format())),
  };
}

/** `sign` is 1 for the maximum and -1 for the minimum. */
function extreme(sign: number): Reducer {
  const decimal = new ShortDecimal();
  let short = Number.NaN;
  let best: LongDouble | null = null;
  let isDouble = false;
  const offer = (x: LongDouble | null): void => {
    if (x !== null && (best === null || sign * compareLong(x, best) > 0)) best = x;
  };
  return {
    add(value) {
      if (!decimal.parse(value)) return offer(parseLong(value));
      if (sign * decimal.value <= sign * short) return;
      short = decimal.value;
      isDouble = decimal.isDouble;
    },
    reply(reply) {
      const text = Buffer.from(String(short));
      offer(isDouble ? toLong(short) : parseLongDouble(text, 0, text.length));
      if (best === null) reply.nil();
      else reply.bulkText(best.m === 0n && best.infinite === 0 && Object.is(short, -0) ? '-0' : formatGeneral(best));
    },
  };
}

function bitwise(initial: number, combine: (a: number, b: number) => number): Reducer {
  const decimal = new ShortDecimal();
  let [high, low, isEmpty] = [initial, initial, true];
  return {
    add(value) {
      const n = decimal.parse(value) ? Math.trunc(decimal.value) : truncateToInt64(value);
      if (n === null) return;
      high = combine(high, highOf(n));
      low = combine(low, lowOf(n));
      isEmpty = false;
    },
    reply: (reply) => (isEmpty ? reply.nil() : reply.bigInteger((BigInt(high) << 32n) | BigInt(low >>> 0))),
  };
}

const REDUCERS: readonly (readonly [name: string, create: (request: Request) => Reducer])[] = [
  ['sum', sum],
  ['min', () => extreme(-1)],
  ['max', () => extreme(1)],
  ['and', () => bitwise(-1, (a, b) => a & b)],
  ['or', () => bitwise(0, (a, b) => a | b)],
  ['xor', () => bitwise(0, (a, b) => a ^ b)],
  ['match', (request) => counter(new Slice().argument(request, 5))],
  ['used', () => counter(null)],
];

export function arop(request: Request, reply: ReplyWriter, db: Database): void {
  if (!checkIndexes(request, reply, 2, 4)) return;
  const [name, create] = REDUCERS.find(([word]) => request.is(4, word)) ?? [];
  if (create === undefined) return reply.error('ERR unknown operation');
  if (name === 'match' && request.argc !== 6) return reply.error('ERR MATCH requires a value argument');
  if (name !== 'match' && request.argc !== 5) return replyWrongArity(request, reply);
  const array = lookupArray(request, reply, db);
  if (array === false) return;
  const reducer = create(request);
  array?.scan(indexAt(request, 2), indexAt(request, 3), (cell) => {
    reducer.add(array.cells.read(cell));
    return true;
  });
  reducer.reply(reply);
}
