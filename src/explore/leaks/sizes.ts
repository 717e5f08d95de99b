/** Measures the part of a key's value that can grow without a limit. */
import type { Reply } from '../../resp/reply-reader.js';
import { bytesOf, type CommandRunner, listOf } from '../../embed/connection.js';
import { LENGTH_COMMANDS } from '../length-commands.js';

export interface Size {
  readonly resource: 'elements' | 'bytes';
  readonly count: number;
  /** Only the sizes of the same part of a key are compared. */
  readonly part?: string;
  /** The part of a stream's count that trimming can remove. */
  readonly entries?: number;
  /** True if the count is the length of a collection's longest element. */
  readonly isLongest?: boolean;
}

export const NO_TTL = -1;

const COUNT_COMMANDS: Readonly<Record<string, string>> = {
  ...LENGTH_COMMANDS,
  array: 'ARCOUNT',
  trietype0: 'FT.SUGLEN',
  vectorset: 'VCARD',
};

/** The command that reads all elements, without the key. */
const READ_COMMANDS: Readonly<Record<string, readonly string[]>> = {
  array: ['ARSCAN', '0', '18446744073709551614'],
  list: ['LRANGE', '0', '-1'],
  set: ['SMEMBERS'],
  stream: ['XRANGE', '-', '+'],
  zset: ['ZRANGE', '0', '-1'],
};
/** A number grows by a digit now and then, which is no leak. */
const NUMBER = /^-?[\d.]{1,24}$/;

/**
 * Returns no size for a bounded value: a sketch, a top-k list, a t-digest, and the cases below. Returns 'expires' for a
 * hash whose fields all have a TTL. `hasFieldTtls` is true if any hash of the server has a field with a TTL.
 */
export async function sizesOf(runner: CommandRunner, key: Buffer, hasFieldTtls: boolean): Promise<Size[] | 'expires'> {
  const ask = (command: string, ...args: (number | string)[]): Promise<Reply> =>
    runner.execute([command, key, ...args]);
  const elements = (count: unknown): Size => ({ resource: 'elements', count: Number(count) });
  const type = bytesOf(await ask('TYPE'));
  // The number of elements is the part, so that a collection that gains elements is not reported twice.
  // The sum of the lengths would also grow in a bounded collection, while longer elements replace shorter ones.
  const contents = async (): Promise<Size[]> => {
    if (!(type in READ_COMMANDS)) return [];
    const [command, ...args] = READ_COMMANDS[type]!;
    const all = listOf(await ask(command!, ...args));
    const values = type === 'stream' ? all.map((entry) => listOf(entry)[1]!) : all;
    return [{ resource: 'bytes', count: textBytesOf(values), part: String(all.length), isLongest: true }];
  };
  switch (type) {
    case 'string': {
      const [head, length] = await Promise.all([ask('GETRANGE', 0, 3), ask('STRLEN')]);
      return bytesOf(head) === 'HYLL' ? [] : [{ resource: 'bytes', count: Number(length) }]; // a HyperLogLog
    }
    case 'hash': {
      const pairs = listOf(await ask('HGETALL')) as readonly Buffer[];
      const fields = pairs.filter((_, i) => i % 2 === 0);
      if (fields.length === 0) return 'expires';
      const ttls = hasFieldTtls ? listOf(await runner.execute(['HPTTL', key, 'FIELDS', fields.length, ...fields])) : [];
      const values = fields
        .map((field, i): Size => ({ resource: 'bytes', count: textBytesOf(pairs[2 * i + 1]!), part: bytesOf(field) }))
        .filter((_, i) => Number(ttls[i] ?? NO_TTL) === NO_TTL);
      return values.length === 0 ? 'expires' : [elements(values.length), ...values.filter(({ count }) => count > 0)];
    }
    case 'ReJSON-RL':
      return [{ resource: 'bytes', count: bytesOf(await ask('JSON.GET')).length }];
    case 'stream': {
      // Trimming removes neither groups, nor their consumers, nor the entries that they have not acknowledged.
      const entries = Number(await ask('XLEN'));
      let count = entries;
      for (const group of listOf(await runner.execute(['XINFO', 'GROUPS', key])))
        count += 1 + fieldOf(group, 'consumers') + fieldOf(group, 'pending');
      return [{ ...elements(count), entries }, ...(await contents())];
    }
    case 'TSDB-TYPE': {
      const info = await ask('TS.INFO');
      return fieldOf(info, 'retentionTime') > 0 ? [] : [elements(fieldOf(info, 'totalSamples'))];
    }
    case 'MBbloom--':
    case 'MBbloomCF': {
      const info = await ask(type === 'MBbloomCF' ? 'CF.INFO' : 'BF.INFO');
      return fieldOf(info, 'Expansion rate') > 0 ? [elements(fieldOf(info, 'Number of items inserted'))] : [];
    }
    default:
      return type in COUNT_COMMANDS ? [elements(await ask(COUNT_COMMANDS[type]!)), ...(await contents())] : [];
  }
}

/** Returns the length of the longest string that is not a number. */
function textBytesOf(reply: Reply): number {
  if (Array.isArray(reply)) return reply.reduce((most: number, each) => Math.max(most, textBytesOf(each)), 0);
  return Buffer.isBuffer(reply) && !NUMBER.test(reply.toString('latin1', 0, 32)) ? reply.length : 0;
}

function fieldOf(reply: Reply, name: string): number {
  const fields = listOf(reply);
  return Number(fields[fields.findIndex((field, i) => i % 2 === 0 && String(field) === name) + 1]);
}
