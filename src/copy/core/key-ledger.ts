/**
 * The set of keys that a follower has written to the target and not deleted since. Only these may be deleted when the
 * source turns out to lack them.
 *
 * The set is on disk, so that memory does not grow with the number of keys. It is a small log-structured merge tree:
 *
 *   journal    the latest records, in the order of their arrival; also held in memory
 *   level-0    sorted records; a full journal is merged into the first level that has room for it and all lower ones
 *   level-1    four times the capacity, and older …
 *
 * A record is a double: a 52-bit hash of the database and the key, times two, plus one for a removal. Among 40 million
 * keys, another key is mistaken for one of them with a probability of one in 100 million.
 *
 * Methods throw `FileError`.
 */
import { viewOf } from '../../base/bytes.js';
import { appendAll, type Files, writeDurably } from '../../base/host.js';
import { Murmur64 } from '../../base/murmur.js';
import { Slice } from '../../base/slice.js';

const RECORD_BYTES = 8;
const JOURNAL_RECORDS = 1 << 17;
/** Enough for 2^41 keys. */
const LEVELS = 12;
const GROWTH = 4;
const SEARCH_RECORDS = 512;
const MERGE_RECORDS = 1 << 15;
const RECORD_LIMIT = 2 ** 53;

export class KeyLedger {
  /** False if the files did not exist when the ledger was opened. */
  readonly wasFound: boolean;
  /** Whether each hash in the journal is in the set. */
  private readonly recent = new Map<number, boolean>();
  private journalRecords = 0;
  private unwritten: number[] = [];
  private isSynced = true;
  /** The number of records in each level. */
  private readonly sizes: number[];
  private readonly journal: string;
  private readonly murmur = new Murmur64();
  private readonly slice = new Slice();

  constructor(
    private readonly files: Files,
    private readonly directory: string,
    private readonly capacity = JOURNAL_RECORDS,
  ) {
    this.journal = `${directory}/journal`;
    const bytes = files.read(this.journal);
    this.wasFound = bytes !== null;
    this.sizes = Array.from({ length: LEVELS }, (_, level) => (files.size(this.pathOf(level)) ?? 0) / RECORD_BYTES);
    if (bytes === null) return;
    const records = recordsOf(bytes);
    for (const record of records) this.recent.set(Math.floor(record / 2), record % 2 === 0);
    this.journalRecords = records.length;
    if (records.byteLength < bytes.length) files.truncate(this.journal, records.byteLength); // a torn record
  }

  /** Empties the set, and creates its files if necessary. */
  clear(): void {
    if (!this.files.hasDirectory(this.directory)) this.files.makeDirectory(this.directory);
    this.unwritten = [];
    this.dropBelow(LEVELS);
  }

  /** The change counts at once, and survives this process after `flush`. */
  set(database: number, key: Uint8Array, isWritten: boolean): void {
    const hash = this.hashOf(database, key);
    if (this.recent.get(hash) === isWritten) return;
    this.recent.set(hash, isWritten);
    this.unwritten.push(2 * hash + (isWritten ? 0 : 1));
  }

  has(database: number, key: Uint8Array): boolean {
    const hash = this.hashOf(database, key);
    let found = this.recent.get(hash);
    for (let level = 0; found === undefined && level < LEVELS; level++) found = this.search(level, hash);
    return found === true;
  }

  flush(): void {
    if (this.unwritten.length === 0) return;
    const file = this.files.openForAppend(this.journal, 'append');
    try {
      appendAll(file, new Uint8Array(Float64Array.from(this.unwritten).buffer));
    } finally {
      file.close();
    }
    this.journalRecords += this.unwritten.length;
    this.unwritten = [];
    this.isSynced = false;
    if (this.journalRecords >= this.capacity) this.merge();
  }

  /** Makes all changes survive a power failure. */
  sync(): void {
    this.flush();
    if (!this.isSynced) this.files.sync(this.journal);
    this.isSynced = true;
  }

  private hashOf(database: number, key: Uint8Array): number {
    const { murmur } = this;
    murmur.hash(this.slice.set(key, viewOf(key), 0, key.length), 0, 0);
    // As a seed, the database would cancel out against a digit of a short key.
    return (murmur.high >>> 12) * 2 ** 32 + ((murmur.low + database) >>> 0);
  }

  private pathOf(level: number): string {
    return `${this.directory}/level-${level}`;
  }

  private read(level: number, from: number, count: number): Float64Array {
    return recordsOf(this.files.readPart(this.pathOf(level), from * RECORD_BYTES, count * RECORD_BYTES));
  }

  /** Hashes are uniform, so interpolation finds the right block in two or three reads. */
  private search(level: number, hash: number): boolean | undefined {
    const wanted = 2 * hash;
    let [from, to, least, most] = [0, this.sizes[level] ?? 0, 0, RECORD_LIMIT];
    while (from < to) {
      const guess = from + Math.floor(((wanted - least) / (most - least + 1)) * (to - from));
      const start = Math.max(from, Math.min(guess - SEARCH_RECORDS / 2, to - SEARCH_RECORDS));
      const block = this.read(level, start, Math.min(SEARCH_RECORDS, to - start));
      const [first = RECORD_LIMIT, last = RECORD_LIMIT] = [block[0], block.at(-1)];
      if (wanted + 1 < first) [to, most] = [start, first];
      else if (wanted > last) [from, least] = [start + block.length, last];
      else return block.includes(wanted) ? true : block.includes(wanted + 1) ? false : undefined;
    }
    return undefined;
  }

  private merge(): void {
    const { files, sizes } = this;
    let into = 0;
    for (let total = this.recent.size; (total += sizes[into] ?? 0) > this.capacity * GROWTH ** (into + 1); ) into++;
    const newest = Float64Array.from(this.recent, ([hash, isWritten]) => 2 * hash + (isWritten ? 0 : 1)).sort();
    const runs = [
      new Run((from) => newest.subarray(from)),
      ...sizes
        .slice(0, into + 1)
        .flatMap((size, level) => (size === 0 ? [] : new Run((from) => this.read(level, from, MERGE_RECORDS)))),
    ];
    // A removal only matters while an older level may have the key.
    const keepsRemovals = sizes.slice(into + 1).some((size) => size > 0);
    const temporary = `${this.directory}/merging`;
    let size = 0;
    writeDurably(files, temporary, (put) => (size = mergeRuns(runs, keepsRemovals, put)));
    // If the merge is interrupted after this, the newer files that remain must agree with its result.
    files.sync(this.journal);
    files.rename(temporary, this.pathOf(into));
    sizes[into] = size;
    this.dropBelow(into);
  }

  /** Removes the oldest first, so that after a crash no record hides a newer one. */
  private dropBelow(end: number): void {
    const { files, directory } = this;
    for (let level = end - 1; level >= 0; level--) {
      if (this.sizes[level] === 0) continue;
      files.syncDirectory(directory);
      files.remove(this.pathOf(level));
      this.sizes[level] = 0;
    }
    files.syncDirectory(directory);
    writeDurably(files, this.journal, () => {});
    files.syncDirectory(directory);
    this.recent.clear();
    this.journalRecords = 0;
    this.isSynced = true;
  }
}

/** Copies, because the bytes may not be aligned. An incomplete record at the end is left out. */
function recordsOf(bytes: Uint8Array): Float64Array {
  const records = new Float64Array(Math.floor(bytes.length / RECORD_BYTES));
  new Uint8Array(records.buffer).set(bytes.subarray(0, records.byteLength));
  return records;
}

/** Reads sorted records in blocks. */
class Run {
  /** The current record, or Infinity at the end. */
  record = 0;
  private block: Float64Array = new Float64Array(0);
  private start = 0;
  private at = 0;

  constructor(private readonly blockAt: (from: number) => Float64Array) {
    this.advance();
  }

  advance(): void {
    if (this.at === this.block.length) {
      this.start += this.at;
      this.block = this.blockAt(this.start);
      this.at = 0;
    }
    this.record = this.block[this.at++] ?? Number.POSITIVE_INFINITY;
  }
}

/** `runs` go from the newest to the oldest, and the newest record of a hash wins. Returns the number of records. */
function mergeRuns(runs: readonly Run[], keepsRemovals: boolean, put: (bytes: Uint8Array) => void): number {
  const out = new Float64Array(MERGE_RECORDS);
  let size = 0;
  for (;;) {
    let [hash, record] = [Number.POSITIVE_INFINITY, 0];
    for (const run of runs)
      if (Math.floor(run.record / 2) < hash) {
        record = run.record;
        hash = Math.floor(record / 2);
      }
    if (hash === Number.POSITIVE_INFINITY) break;
    for (const run of runs) if (Math.floor(run.record / 2) === hash) run.advance();
    if (record !== 2 * hash && !keepsRemovals) continue;
    out[size++ % MERGE_RECORDS] = record;
    if (size % MERGE_RECORDS === 0) put(new Uint8Array(out.buffer));
  }
  put(new Uint8Array(out.buffer, 0, (size % MERGE_RECORDS) * RECORD_BYTES));
  return size;
}
