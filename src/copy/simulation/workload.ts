/**
 * The applications of a simulated copy. The source's application uses few keys and many kinds of commands, and another
 * one writes its own keys, `theirs:N`, to the target.
 */
import type { Random } from '../../sim/random.js';
import { ask, type Side } from './side.js';

export const THEIRS = 'theirs:';
/** Large enough for its commands to be replayed. The hash has a TTL. */
export const LARGE_HASH = 'large:hash';
const LARGE_LIST = 'large:list';
const LARGE_STREAM = 'large:stream';
const READ_GROUP = ['XREADGROUP', 'GROUP', 'g', 'c', 'COUNT', '1', 'STREAMS', LARGE_STREAM];
const KEYS = 40;
const THEIR_KEYS = 8;
const DAY_MS = '86400000';
/** The time after which the source's TEMPORARY index would delete its documents, if nobody used it. */
export const IDLE_MS = 4000;
const INDEX = 'recent';
const DOCUMENTS = 8;
const [SAMPLES, SUMS] = ['{series}samples', '{series}sums'];

export interface Features {
  readonly hasBloom: boolean;
  readonly hasLibraries: boolean;
  /** A TEMPORARY index that is in use, JSON documents, and a time series with a compaction rule. */
  readonly hasModuleData?: boolean;
}

export function libraryOf(name: string, version: number): string {
  return `#!lua name=${name}\nredis.register_function('${name}', function() return ${version} end)`;
}

export class Workload {
  private serial = 0;

  constructor(
    private readonly source: Side,
    private readonly random: Random,
    private readonly features: Features,
  ) {}

  /** Text that compression cannot shrink. */
  private filler(length: number): string {
    return Array.from({ length: length / 4 }, () => this.random.below(36 ** 4).toString(36)).join('');
  }

  seed(): void {
    const { source } = this;
    for (let i = 0; i < KEYS; i++) source.run(['SET', `{${i}}key`, this.filler(40)]);
    source.run(['RPUSH', LARGE_LIST, ...Array.from({ length: 100 }, () => this.filler(100))]);
    source.run(['HSET', LARGE_HASH, ...Array.from({ length: 400 }, () => this.filler(28))]);
    source.run(['PEXPIRE', LARGE_HASH, DAY_MS]);
    for (let i = 0; i < 10; i++) source.run(['XADD', LARGE_STREAM, '*', 'field', this.filler(1000)]);
    source.run(['XGROUP', 'CREATE', LARGE_STREAM, 'g', '0']);
    if (this.features.hasModuleData) this.seedModules();
    for (let i = 0; i < 20; i++) this.write();
  }

  private seedModules(): void {
    const { source } = this;
    source.run(`FT.CREATE ${INDEX} TEMPORARY ${IDLE_MS / 1000} PREFIX 1 doc: SCHEMA title TEXT`.split(' '));
    for (let i = 0; i < DOCUMENTS; i++) source.run(['HSET', `doc:${i}`, 'title', 'word']);
    for (const key of [SAMPLES, SUMS]) source.run(['TS.CREATE', key]);
    source.run(['TS.CREATERULE', SAMPLES, SUMS, 'AGGREGATION', 'sum', '50']);
  }

  /** Keeps the TEMPORARY index alive. */
  query(): void {
    for (const primary of this.source.primaries) ask(primary, ['FT.SEARCH', INDEX, 'word', 'LIMIT', '0', '0']);
  }

  private moduleWrites(tag: string, value: string): string[][][] {
    // biome-ignore format: a table
    return [
      // Most documents never change, so no later write can hide their loss.
      [['HSET', 'doc:0', 'title', `word ${value}`]],
      [['JSON.SET', `${tag}json`, '$', '{"list":[]}', 'NX'], ['JSON.ARRAPPEND', `${tag}json`, '$.list', value]],
      [['TS.ADD', SAMPLES, value, '1']],
      // A late sample changes a closed bucket.
      [['TS.ADD', SAMPLES, String(this.random.below(this.serial)), value, 'ON_DUPLICATE', 'LAST']],
    ];
  }

  /** Changes the large hash, and renews its TTL as a session store does. */
  touchLargeHash(): void {
    this.source.run(['HINCRBY', LARGE_HASH, 'counter', '1']);
    this.source.run(['PEXPIRE', LARGE_HASH, DAY_MS]);
  }

  write(): void {
    const { source, random, features } = this;
    const [tag, value] = [`{${random.below(KEYS)}}`, String(++this.serial)];
    const theirs = THEIRS + random.below(THEIR_KEYS);
    // biome-ignore format: a table
    const choices: (readonly (readonly string[])[])[] = [
      [['SET', `${tag}key`, value]],
      [['INCR', `${tag}counter`]],
      // No later write to this key can hide its loss.
      [['SET', `${tag}once:${value}`, value]],
      [['DEL', `${tag}key`]],
      [['RENAME', `${tag}key`, `${tag}renamed`]],
      [['DEL', `${tag}renamed`, `${tag}counter`]],
      [['SET', `${tag}brief`, value, 'PX', String(50 + random.below(1000))]],
      [['SADD', `${tag}set`, value], ['PEXPIRE', `${tag}set`, DAY_MS]],
      [['RPUSH', LARGE_LIST, value.padEnd(100, this.filler(100))], ['LTRIM', LARGE_LIST, '-120', '-1']],
      [['HINCRBY', LARGE_HASH, 'counter', '1']],
      [['XADD', LARGE_STREAM, '*', 'n', value], [...READ_GROUP, '>']],
      // The stream then names a key that the source never had.
      [['SET', `{${theirs}}neighbor`, value], ['DEL', `{${theirs}}neighbor`, theirs]],
      ...(features.hasBloom ? [[['BF.ADD', `{${random.below(2)}}bloom`, value]]] : []),
      ...(features.hasModuleData ? this.moduleWrites(tag, value) : []),
    ];
    for (const args of random.pick(choices)) source.run(args);
    if (!features.hasLibraries || !random.chance(0.02)) return;
    const name = `library${random.below(2)}`;
    const change = random.chance(0.3) ? ['DELETE', name] : ['LOAD', 'REPLACE', libraryOf(name, this.serial)];
    for (const primary of source.primaries) primary.command('FUNCTION', ...change);
  }

  /** Changes a consumer group in a way that neither the replication stream nor an event reports. */
  rereadPending(): void {
    this.source.run([...READ_GROUP, '0']);
  }

  writeTheirs(target: Side): void {
    target.run(['SET', THEIRS + this.random.below(THEIR_KEYS), 'theirs']);
    if (this.features.hasLibraries)
      for (const primary of target.primaries) primary.command('FUNCTION', 'LOAD', libraryOf('theirs', 1));
  }
}
