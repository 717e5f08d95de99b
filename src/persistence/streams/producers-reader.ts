/** Incrementally reads the IDMP state at the end of a stream of RDB type 26 or 27. rdb-stream.ts shows the layout. */
import { Slice } from '../../base/slice.js';
import { StreamId } from '../../keyspace/types/stream-id.js';
import type { StreamProducers } from '../../keyspace/types/stream-producers.js';
import { BAD, OK, type RdbInput, RdbString } from '../rdb-input.js';

export class ProducersReader {
  isDone = true;
  private e = 0;
  /** The number of producers that are left, or null before the header has been read. */
  private producersLeft: number | null = null;
  private recordsLeft = 0;
  private producer = new Slice();
  private readonly text = new RdbString();
  private readonly id = new StreamId();

  constructor(private readonly producers: StreamProducers) {}

  /** Prepares for the stream `e`. If its type has no IDMP state, the stream gets the configured limits. */
  start(e: number, hasState: boolean): void {
    this.e = e;
    this.isDone = !hasState;
    this.producersLeft = null;
    this.recordsLeft = 0;
    if (!hasState) this.producers.adoptLimits(e);
  }

  /** Reads one part. Returns OK, MORE or BAD. After MORE the caller rewinds the input. */
  readPart(input: RdbInput): number {
    if (this.producersLeft === null) return this.readHeader(input);
    if (this.recordsLeft > 0) return this.readRecord(input);
    if (this.producersLeft === 0) return this.readCounters(input);
    const named = input.text(this.text);
    const count = named === OK ? input.length() : named;
    if (count < 0) return count;
    this.producer = Slice.of(this.text.copy());
    this.recordsLeft = count;
    this.producersLeft--;
    return OK;
  }

  private readHeader(input: RdbInput): number {
    const duration = input.length();
    const maxSize = duration < 0 ? duration : input.length();
    const count = maxSize < 0 ? maxSize : input.length();
    if (count < 0) return count;
    if (duration === 0 || maxSize === 0) return BAD;
    this.producers.set(this.e, 'durationSeconds', duration);
    this.producers.set(this.e, 'maxSize', maxSize);
    this.producersLeft = count;
    return OK;
  }

  private readRecord(input: RdbInput): number {
    const named = input.text(this.text);
    const read = named === OK ? readId(input, this.id) : named;
    if (read !== OK) return read;
    this.producers.record(this.e, this.producer, this.text, this.id);
    this.recordsLeft--;
    return OK;
  }

  private readCounters(input: RdbInput): number {
    const added = input.length();
    const duplicates = added < 0 ? added : input.length();
    if (duplicates < 0) return duplicates;
    this.producers.set(this.e, 'added', added);
    this.producers.set(this.e, 'duplicates', duplicates);
    this.isDone = true;
    return OK;
  }
}

/** Reads a stream ID that is stored as two lengths. */
export function readId(input: RdbInput, id: StreamId): number {
  const ms = input.length64();
  if (ms !== OK) return ms;
  const { high, low } = input;
  const seq = input.length64();
  if (seq === OK) id.set(high, low, input.high, input.low);
  return seq;
}
