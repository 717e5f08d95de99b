/** Measures the part of a key's value that can grow without a limit. */
import type { Reply } from '../../../resp/reply-reader.js';
import { bytesOf, type CommandRunner, listOf } from '../../connection.js';
import { LENGTH_COMMANDS } from '../length-commands.js';

export interface Size {
  readonly resource: 'elements' | 'bytes';
  readonly count: number;
}

interface Limits {
  readonly isTrimmed: boolean;
  /** True if any hash of the server has a field with a TTL. */
  readonly hasFieldTtls: boolean;
}

export const NO_TTL = -1;

const COUNT_COMMANDS: Readonly<Record<string, string>> = {
  ...LENGTH_COMMANDS,
  array: 'ARCOUNT',
  trietype0: 'FT.SUGLEN',
  vectorset: 'VCARD',
};

/**
 * Returns null for a value of bounded size: a sketch, a top-k list, a t-digest, and the cases below. Returns 'expires'
 * for a hash whose fields all have a TTL.
 */
export async function sizeOf(runner: CommandRunner, key: Buffer, limits: Limits): Promise<Size | 'expires' | null> {
  const ask = (command: string, ...args: number[]): Promise<Reply> => runner.execute([command, key, ...args]);
  const elements = (count: unknown): Size => ({ resource: 'elements', count: Number(count) });
  const type = bytesOf(await ask('TYPE'));
  switch (type) {
    case 'string': {
      const [head, length] = await Promise.all([ask('GETRANGE', 0, 3), ask('STRLEN')]);
      return bytesOf(head) === 'HYLL' ? null : { resource: 'bytes', count: Number(length) }; // a HyperLogLog
    }
    case 'hash': {
      if (!limits.hasFieldTtls) return elements(await ask('HLEN'));
      const fields = listOf(await ask('HKEYS')) as readonly Buffer[];
      if (fields.length === 0) return 'expires';
      const ttls = listOf(await runner.execute(['HPTTL', key, 'FIELDS', fields.length, ...fields]));
      const count = ttls.filter((ttl) => Number(ttl) === NO_TTL).length;
      return count === 0 ? 'expires' : elements(count);
    }
    case 'ReJSON-RL':
      return { resource: 'bytes', count: bytesOf(await ask('JSON.GET')).length };
    case 'stream': {
      // Trimming removes neither groups, nor their consumers, nor the entries that they have not acknowledged.
      let count = limits.isTrimmed ? 0 : Number(await ask('XLEN'));
      for (const group of listOf(await runner.execute(['XINFO', 'GROUPS', key])))
        count += 1 + fieldOf(group, 'consumers') + fieldOf(group, 'pending');
      return elements(count);
    }
    case 'TSDB-TYPE': {
      const info = await ask('TS.INFO');
      return fieldOf(info, 'retentionTime') > 0 ? null : elements(fieldOf(info, 'totalSamples'));
    }
    case 'MBbloom--':
    case 'MBbloomCF': {
      const info = await ask(type === 'MBbloomCF' ? 'CF.INFO' : 'BF.INFO');
      return fieldOf(info, 'Expansion rate') > 0 ? elements(fieldOf(info, 'Number of items inserted')) : null;
    }
    default:
      return type in COUNT_COMMANDS ? elements(await ask(COUNT_COMMANDS[type]!)) : null;
  }
}

function fieldOf(reply: Reply, name: string): number {
  const fields = listOf(reply);
  return Number(fields[fields.findIndex((field, i) => i % 2 === 0 && String(field) === name) + 1]);
}
