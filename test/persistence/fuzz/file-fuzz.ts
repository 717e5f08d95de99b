/**
 * Fuzzes RDB files and nodes.conf with bit flips and truncation.
 *
 *   RDB          with checksums on, a corrupt file never loads as different data. With checksums off it may load;
 *                then the data must be iterable, and the inspector must agree with the loader
 *   nodes.conf   is rejected with a reason, or parses and then round-trips
 */
import { viewOf } from '../../../src/base/bytes.js';
import { Crc64 } from '../../../src/base/crc64.js';
import { describeConfFault, formatNodesConf, parseNodesConf } from '../../../src/gossip/nodes-conf.js';
import { RdbInspector, type Visitor } from '../../../src/persistence/inspect/inspector.js';
import { seeded } from '../../golden/seeded.mjs';
import { CommandRunner } from '../../support/command-runner.js';
import { contentOf } from '../content.js';
import type { FeedResult } from '../../../src/persistence/load-types.js';
import { RdbLoader } from '../../../src/persistence/rdb-reader.js';
import { feedAll } from '../files.js';
import { type RandomFn, damage, pick, upTo } from './mutations.js';
import { payloads } from './payloads.js';

const PIECES = [64, 1000, 1 << 20];
/** Kept small because every slot of each database is iterated. */
const DATABASES = 4;
/** Errors that the loader reports but the inspector does not. */
const LOADER_ONLY_ERRORS = [
  'cannot be loaded',
  'Error: the snapshot uses a database',
  'module data',
  'a newer version',
];

/** Inspect only every nth round, because creating the inspector's arena is slower than everything else. */
const INSPECTED_EACH = 8;
/** A database keeps its slot directory after its keys are deleted. */
const KEPT_BYTES = DATABASES * (1 << 18);

interface Loaded {
  readonly kind: FeedResult['kind'];
  readonly reason: string;
  readonly content: string;
}

interface FilesTried {
  broken: number;
  incomplete: number;
  /** Files that loaded despite the mutation: checksums were off, or no bit was changed. */
  loaded: number;
  longestMs: number;
}

/** One library in the 7.0 format and one in the release-candidate format. */
const LIBRARIES = Buffer.concat([
  Buffer.from([245, 17, ...Buffer.from('#!lua name=one\nxy')]),
  Buffer.from([246, 3, ...Buffer.from('two'), 3, ...Buffer.from('lua'), 1, 1, 100, 2, 120, 121]),
]);

/** A file with libraries and a key of every encoding in two databases. Some keys are volatile. */
function fileOfEverything(): Buffer {
  const aux = Buffer.from([250, 9, ...Buffer.from('redis-ver'), 6, ...Buffer.from('7.0.15')]);
  const keys = payloads().map(([, body], i) => {
    const key = Buffer.from(`key:${i}`);
    const select = i === 0 ? [254, 0, 251, 30, 10] : i === 12 ? [254, 3, 251, 10, 0] : [];
    const dies = i % 3 === 0 ? [252, 0, 0, 0, 0, 0, 1, 0, 0] : [];
    return Buffer.from([...select, ...dies, ...body.subarray(0, 1), key.length, ...key, ...body.subarray(1)]);
  });
  const bytes = Buffer.concat([Buffer.from('REDIS0010'), aux, LIBRARIES, ...keys, Buffer.of(255), Buffer.alloc(8)]);
  const crc = new Crc64();
  crc.update(bytes, viewOf(bytes), 0, bytes.length - 8);
  crc.write(viewOf(bytes), bytes.length - 8);
  return bytes;
}

export class FileFuzz {
  readonly tried: FilesTried = { broken: 0, incomplete: 0, loaded: 0, longestMs: 0 };
  private readonly file = fileOfEverything();
  private readonly server = new CommandRunner(DATABASES);
  private readonly whole: string;

  constructor() {
    this.server.engine.observer = null;
    const { kind, reason, content } = this.load(this.file, true, 1 << 20);
    if (kind !== 'done') throw new Error(`the unmodified file does not load (${kind}): ${reason}`);
    this.whole = content;
  }

  round(seed: number): void {
    const random = seeded(seed);
    const bytes = damage(this.file, random);
    const checksum = random() < 0.5;
    const loaded = this.load(bytes, checksum, pick(random, PIECES));
    if (loaded.kind === 'broken') this.tried.broken++;
    else if (loaded.kind === 'more') this.tried.incomplete++;
    else this.tried.loaded++;
    if (checksum && loaded.kind === 'done' && loaded.content !== this.whole)
      throw new Error(`seed ${seed}: a corrupt file loaded with different data`);
    if (seed % INSPECTED_EACH === 0) this.compare(bytes, checksum, random, seed, loaded);
  }

  private compare(bytes: Uint8Array, checksum: boolean, random: RandomFn, seed: number, loaded: Loaded): void {
    const seen = feedAll(new RdbInspector(NOOP_VISITOR, checksum, 0), bytes, pick(random, PIECES));
    // The loader waits for the key name before it reports an unknown type.
    const isEarly = loaded.kind === 'more' && seen.kind === 'broken' && seen.reason.startsWith('Invalid object type');
    const isExcused = isEarly || LOADER_ONLY_ERRORS.some((words) => loaded.reason.includes(words));
    if (seen.kind !== loaded.kind && !isExcused)
      throw new Error(
        `seed ${seed}: the loader returned ${loaded.kind} ${loaded.reason}, but the inspector ${seen.kind}`,
      );
  }

  private load(bytes: Uint8Array, checksum: boolean, size: number): Loaded {
    const { engine } = this.server;
    for (let i = 0; i < DATABASES; i++) engine.database(i).clear();
    if (engine.arena.used > KEPT_BYTES) throw new Error(`${engine.arena.used} bytes leaked`);
    const startedAt = performance.now();
    const loader = new RdbLoader(engine, { checksum, now: 0, isPrimary: true });
    const fed = feedAll(loader, bytes, size);
    loader.abandon();
    this.tried.longestMs = Math.max(this.tried.longestMs, performance.now() - startedAt);
    // After a failed load with checksums on, the partial data is never served.
    const isSeen = fed.kind === 'done' || !checksum;
    const codes = [...loader.libraries.all].map(({ code }) => Buffer.from(code).toString('latin1'));
    const keys = isSeen ? contentOf(this.server.engine).map((each) => [...each].sort()) : [];
    const content = isSeen ? JSON.stringify([codes, keys]) : '';
    return { kind: fed.kind, reason: fed.kind === 'broken' ? fed.reason : '', content };
  }
}

const nothing = (): void => {};
const NOOP_VISITOR: Visitor = {
  aux: nothing,
  database: nothing,
  key: nothing,
  unsupportedKey: nothing,
  emptyKey: nothing,
  extra: nothing,
};

export class ConfFuzz {
  readonly tried = { refused: 0, read: 0 };

  constructor(private readonly files: readonly Uint8Array[]) {}

  round(seed: number): void {
    const random = seeded(seed);
    const file = pick(random, this.files);
    const bytes = pick(random, CONF_DAMAGES)(file, random);
    const read = parseNodesConf(bytes);
    if (!read.ok) {
      this.tried.refused++;
      if (describeConfFault(read.fault) === '') throw new Error(`seed ${seed}: rejected without a message`);
      return;
    }
    this.tried.read++;
    const written = formatNodesConf(read.saved);
    const again = parseNodesConf(Buffer.from(written, 'latin1'));
    if (!again.ok) throw new Error(`seed ${seed}: the formatted file is rejected: ${describeConfFault(again.fault)}`);
    if (formatNodesConf(again.saved) !== written) throw new Error(`seed ${seed}: the file does not round-trip`);
  }
}

const CONF_DAMAGES: readonly ((bytes: Uint8Array, random: RandomFn) => Uint8Array)[] = [
  damage,
  withOtherDigit,
  withRepetition,
  (bytes, random) => withRepetition(damage(bytes, random), random),
];

/** Changes one digit, since the file consists mostly of numbers. */
function withOtherDigit(bytes: Uint8Array, random: RandomFn): Uint8Array {
  const changed = Uint8Array.from(bytes);
  const at = changed.findIndex((byte, i) => i >= random() * changed.length && byte >= 0x30 && byte <= 0x39);
  if (at >= 0) changed[at] = 0x30 + upTo(random, 10);
  return changed;
}

/** Simulates a short write over a longer file, or a duplicated disk page. */
function withRepetition(bytes: Uint8Array, random: RandomFn): Uint8Array {
  const at = upTo(random, bytes.length);
  const from = upTo(random, bytes.length);
  return Buffer.concat([bytes.subarray(0, at), bytes.subarray(from)]);
}
