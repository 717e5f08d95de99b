/**
 * Converts the `data` option and the argument of `fill` to commands.
 *
 *   'alice', 3, a Buffer        SET          ['a', 'b']                   RPUSH
 *   { apples: 3 }, a Map        HSET         new Set(['x'])               SADD
 *   sortedSet({ ann: 10 })      ZADD         stream([{ event: 'paid' }])  XADD
 *   expiring(value, ms)         the commands of the value, then PEXPIRE
 */
import { types } from 'node:util';
import type { CommandArg, CommandArgs } from './connection.js';
import { SextetError } from './error.js';
import type * as api from './public.js';
import { checkArgument, describeValue, integer, isPlainObject, OBJECT, rule, SCALAR } from './validate.js';

/** The results of `sortedSet`, `stream` and `expiring` keep their contents under this key, which all bundles share. */
const TAG = Symbol.for('sextet.value');

type Tagged =
  | { readonly kind: 'zset' | 'stream'; readonly value: unknown }
  | { readonly kind: 'expiring'; readonly value: unknown; readonly ttlMs: number };

/** A large collection takes several commands, which keeps each of them below the server's limits. */
const ARGUMENTS_PER_COMMAND = 2000;
const SCORE = rule('a number', (value) => typeof value === 'number' && !Number.isNaN(value));
const FIELDS = rule('an object or a Map', (value) => isPlainObject(value) || types.isMap(value));
/** The Python package passes a Map if a key is binary. */
export const DATA = rule(
  OBJECT.expected,
  (value) => OBJECT.accepts(value) || (types.isMap(value) && [...value.keys()].some(Buffer.isBuffer)),
);
const TTL = integer(1, Number.MAX_SAFE_INTEGER);

const tagged = (contents: Tagged) => ({ [Symbol.toStringTag]: 'TaggedValue', [TAG]: contents }) as const;

export const sortedSet: typeof api.sortedSet = (scores) => tagged({ kind: 'zset', value: scores });
export const stream: typeof api.stream = (entries) => tagged({ kind: 'stream', value: entries });
export const expiring: typeof api.expiring = (value, ttlMs) => tagged({ kind: 'expiring', value, ttlMs });

/** Returns the commands for all keys. Argument 1 of each is its key. Throws before any key has been written. */
export function commandsFor(data: api.Data): CommandArgs[] {
  checkArgument('The data', data, DATA);
  const entries = types.isMap(data) ? [...(data as Map<CommandArg, unknown>)] : Object.entries(data);
  return entries.flatMap(([key, value]) => commandsForKey(key, value));
}

function commandsForKey(key: CommandArg, value: unknown): CommandArgs[] {
  const where = `in data[${describeValue(key)}]`;
  const element = (each: unknown): CommandArg => {
    checkArgument(`An element ${where}`, each, SCALAR);
    return each as CommandArg;
  };
  const entriesOf = (fields: unknown): [unknown, unknown][] => {
    checkArgument(`The value ${where}`, fields, FIELDS);
    return types.isMap(fields) ? [...fields] : Object.entries(fields as object);
  };
  const batches = (command: string, args: readonly unknown[]): CommandArgs[] =>
    Array.from({ length: Math.ceil(args.length / ARGUMENTS_PER_COMMAND) }, (_, i) => [
      command,
      key,
      ...args.slice(i * ARGUMENTS_PER_COMMAND, (i + 1) * ARGUMENTS_PER_COMMAND).map(element),
    ]);

  if (SCALAR.accepts(value)) return [['SET', key, element(value)]];
  if (Array.isArray(value)) return batches('RPUSH', [...value]);
  if (types.isSet(value)) return batches('SADD', [...value]);
  if (!FIELDS.accepts(value)) {
    const expected = 'a string, number, Buffer, array, Set, Map or plain object';
    throw new SextetError('INVALID_ARGUMENT', `The value ${where} must be ${expected}, not ${describeValue(value)}`);
  }
  const tag: Tagged | undefined = Reflect.get(value as object, TAG);
  if (tag === undefined) return batches('HSET', entriesOf(value).flat());
  switch (tag.kind) {
    case 'expiring':
      checkArgument(`The TTL ${where}`, tag.ttlMs, TTL);
      return [...commandsForKey(key, tag.value), ['PEXPIRE', key, tag.ttlMs]];
    case 'zset': {
      const scores = entriesOf(tag.value);
      for (const [, score] of scores) checkArgument(`A score ${where}`, score, SCORE);
      const args = scores.flatMap(([member, score]) => [String(score).replace('Infinity', 'inf'), member]);
      return batches('ZADD', args);
    }
    case 'stream': {
      const entries = Array.isArray(tag.value) ? tag.value.map((fields) => ['*', fields]) : entriesOf(tag.value);
      return entries.map(([id, fields]) => ['XADD', key, ...[id, ...entriesOf(fields).flat()].map(element)]);
    }
  }
}
