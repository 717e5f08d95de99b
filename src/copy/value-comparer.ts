/** Compares two values by their content, whatever their encodings. */
import { createHash } from 'node:crypto';
import { TYPE } from '../persistence/rdb-layout.js';
import { isStream } from '../persistence/streams/stream-builder.js';
import type { Deployment } from '../client/deployment.js';
import { canLoad, isRedis6 } from '../client/server-format.js';
import { bytesOf, hasFieldTtlEncoding, isDecodable, READ_BYTES, sizeOf, type Value } from './value.js';
import { type Command, ValueCommands } from './value-commands.js';

const NO_KEY = Buffer.alloc(0);
/** The arguments per element of the commands whose elements have no order. */
const UNORDERED: Readonly<Record<string, number>> = { SADD: 1, HMSET: 2, ZADD: 2, HPEXPIREAT: 4 };

export class ValueComparer {
  private readonly converter = new ValueCommands();

  /** What one of the `sides` cannot store is left out. */
  constructor(private readonly sides: readonly Pick<Deployment, 'format'>[]) {}

  hasOnlyExpiringFields(value: Value, horizon: number): boolean {
    if (!hasFieldTtlEncoding(value.type)) return false;
    for (const commands of this.converter.pieces(NO_KEY, value))
      if (withoutExpiringFields(commands, horizon).length > 0) return false;
    return true;
  }

  /** Hash fields that expire by the time `horizon` do not count. */
  areEqual(a: Value, b: Value, horizon: number): boolean {
    let isSame = a.type === b.type && sizeOf(a) === sizeOf(b);
    for (let at = 0; isSame && at < sizeOf(a); at += READ_BYTES)
      isSame = bytesOf(a, at, at + READ_BYTES).equals(bytesOf(b, at, at + READ_BYTES));
    return isSame || (isDecodable(a) && isDecodable(b) && this.digestOf(a, horizon) === this.digestOf(b, horizon));
  }

  differOnlyByReading(a: Value, b: Value): boolean {
    return isStream(a.type) && isStream(b.type) && this.digestOf(a, 0, false) === this.digestOf(b, 0, false);
  }

  /** Hashes ordered content in sequence, and adds up the hashes of elements that have no order. */
  private digestOf(value: Value, horizon: number, hasReadState = true): string {
    const ordered = createHash('sha256');
    let sum = 0n;
    const addUnordered = (...sequence: Uint8Array[]): void => {
      const hash = createHash('sha256').update(joined(sequence));
      sum += BigInt(`0x${hash.digest('hex')}`);
    };
    // The payloads of equal vector sets have different graphs.
    if (this.converter.digest(value, addUnordered)) return String(sum);
    const add = (command: Command): void => {
      const [name, , ...args] = command;
      const width = UNORDERED[name];
      if (name === 'SET') ordered.update(withoutCachedCount(args[0] as Buffer));
      else if (name === 'APPEND') ordered.update(args[0] as Buffer);
      else if (width === undefined)
        ordered.update(joined(name === 'RPUSH' ? args : [Buffer.from(`${name} ${args.length}`), ...args]));
      else for (let i = 0; i < args.length; i += width) addUnordered(Buffer.from(name), ...args.slice(i, i + width));
    };
    for (const commands of this.converter.pieces(NO_KEY, value)) withoutExpiringFields(commands, horizon).forEach(add);
    if (isStream(value.type))
      for (const command of this.converter.streamState(NO_KEY, value))
        for (const one of hasReadState ? [command] : withoutReadState(command)) this.comparablePart(one).forEach(add);
    return `${ordered.digest('hex')} ${sum}`;
  }

  /** Leaves out the counters that Redis 6.2 lacks, and the IDMP settings unless both sides have such settings. */
  private comparablePart(command: Command): Command[] {
    const [name, ...args] = command;
    if (name === 'XCFGSET' && !this.sides.every(({ format }) => canLoad(format, TYPE.STREAM_LISTPACKS_4))) return [];
    if (!this.sides.some(({ format }) => isRedis6(format))) return [command];
    return [[name, ...args.slice(0, name === 'XSETID' ? 2 : name === 'XGROUP' ? 4 : args.length)]];
  }
}

/**
 * DUMP includes expired fields until the server has removed them, which a paused server does not do. A field with a TTL
 * is an HMSET of its own, followed by HPEXPIREAT.
 */
function withoutExpiringFields(commands: readonly Command[], horizon: number): Command[] {
  const isExpiry = (command?: Command): boolean =>
    command?.[0] === 'HPEXPIREAT' && Number(String(command[2])) <= horizon;
  return commands.filter((command, i) => !isExpiry(command) && !isExpiry(commands[i + 1]));
}

/** PFCOUNT stores its result in bytes 8 to 15 of a HyperLogLog. */
function withoutCachedCount(start: Buffer): Buffer {
  const isHyperLogLog = start.length > 16 && /^HYLL[\0\x01]\0\0\0/.test(start.toString('latin1', 0, 8));
  return isHyperLogLog ? Buffer.from(start).fill(0, 8, 16) : start;
}

/**
 * Leaves out the `entries-read` of a group, and the delivery time and count of a pending entry. It also leaves out the
 * list of consumers, because Redis 7.0 does not replicate one that is created by a read without a result.
 */
function withoutReadState([name, ...args]: Command): Command[] {
  const subcommand = name === 'XGROUP' ? String(args[0]) : '';
  if (subcommand === 'CREATECONSUMER') return [];
  return [[name, ...args.slice(0, subcommand === 'CREATE' ? 4 : name === 'XCLAIM' ? 5 : args.length)]];
}

/** Joins byte strings with their lengths, so that different lists give different bytes. */
function joined(parts: readonly Uint8Array[]): Buffer {
  return Buffer.concat(parts.flatMap((part) => [Buffer.from(`${part.length}:`), part]));
}
