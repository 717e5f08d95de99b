/**
 * The value type `TSDB-TYPE`. A record moves with its key, so it only points to the series.
 *
 *   record   │ type │ address of the series, or 0 │
 */
import type { Arena } from '../../../keyspace/arena.js';
import type { Engine } from '../../../keyspace/engine.js';
import type {
  ModuleInput,
  ModuleLoader,
  ModuleOutput,
  ModuleSaver,
  ModuleType,
} from '../../../keyspace/types/modules/module-type.js';
import { getWord, setWord } from '../../search/index/blocks.js';
import { LabelIndex } from './labels.js';
import {
  CHUNK_SIZE,
  IGNORE_TIME,
  IGNORE_VALUE,
  LABELS,
  NAME,
  POLICY,
  RETENTION,
  SERIES_LENGTH,
  SOURCE,
  UNCOMPRESSED,
} from './layout.js';
import { loadSeries, saveSeries } from './rdb.js';
import { DESTINATION, linksOf, RULE_LENGTH, removeRules, rulesOf, type SeriesLinks } from './rules.js';
import { Series } from './series.js';
import { Struct } from './struct.js';

const DIGEST_SAMPLES = 1024;

export class SeriesStore implements ModuleType {
  readonly labels: LabelIndex;
  /** Views for the running command. The methods here use others, because any lookup can save or free a value. */
  readonly current: Series;
  readonly currentRule: Struct;
  private readonly arena: Arena;
  private count = 0;

  /** `onUse` is called when the first series appears and when the last one is freed. */
  constructor(
    engine: Engine,
    private readonly onUse: (hasSeries: boolean) => void,
    readonly arrived: NonNullable<ModuleType['arrived']>,
  ) {
    this.arena = engine.arena;
    this.labels = new LabelIndex(engine);
    this.current = new Series(this.arena);
    this.currentRule = new Struct(this.arena);
  }

  create(r: number, name: string): Series {
    const series = new Series(this.arena);
    setWord(this.arena, r, 1, series.fields.allocate(SERIES_LENGTH).block);
    if (this.count++ === 0) this.onUse(true);
    if (!this.arena.resetListeners.includes(this.forgetAll)) this.arena.resetListeners.push(this.forgetAll);
    series.name = name;
    return series;
  }

  freeEffort(r: number): number {
    return this.at(r)?.chunkCount ?? 0;
  }

  freeSome(r: number, budget: number): boolean {
    const series = this.at(r);
    if (series === null) return true;
    series.removeChunks(0, Math.min(budget, series.chunkCount));
    if (series.chunkCount > 0) return false;
    this.labels.set(series, []);
    removeRules(series);
    series.source = null;
    series.fields.own(NAME, 0);
    this.arena.free(series.fields.block);
    setWord(this.arena, r, 1, 0);
    if (--this.count === 0) this.onUse(false);
    return true;
  }

  copy(from: number, to: number): void {
    const original = this.at(from)!;
    const copy = this.create(to, original.name);
    for (const field of [RETENTION, IGNORE_TIME, IGNORE_VALUE]) copy.fields.set(field, original.fields.get(field));
    for (const field of [CHUNK_SIZE, UNCOMPRESSED, POLICY]) copy.fields.setWord(field, original.fields.word(field));
    this.labels.set(copy, this.labels.of(original));
    copy.copyChunks(original);
  }

  freeze(r: number): () => void {
    return this.at(r)!.freezeChunks();
  }

  memory(r: number): number {
    const series = this.at(r);
    return series === null ? 0 : this.bytesOf(series);
  }

  bytesOf(series: Series): number {
    let bytes = SERIES_LENGTH * 8 + series.chunkBytes + this.labels.sharedBytes(series);
    for (const field of [NAME, SOURCE, LABELS]) bytes += series.fields.ownedBytes(field);
    for (const rule of rulesOf(series)) bytes += RULE_LENGTH * 8 + rule.ownedBytes(DESTINATION);
    return bytes;
  }

  save(r: number, out: ModuleOutput): ModuleSaver {
    return saveSeries(this.at(r)!, this.labels, out);
  }

  /** Leaves out the boundaries of chunks, and the rules, which the real module's DUMP lacks. */
  contents(r: number, add: (...sequence: Uint8Array[]) => void): void {
    const series = this.at(r)!;
    const limits = [RETENTION, IGNORE_TIME, IGNORE_VALUE].map((field) => series.fields.get(field));
    const options = [CHUNK_SIZE, UNCOMPRESSED, POLICY].map((field) => series.fields.word(field));
    add(...[...limits, ...options, ...this.labels.of(series).flat()].map((item) => Buffer.from(String(item))));
    const batch = new Float64Array(2 * DIGEST_SAMPLES);
    let length = 0;
    const flush = (): void => {
      add(new Uint8Array(batch.buffer, 0, 8 * length));
      length = 0;
    };
    series.scan(series.retainedFrom, series.lastTime, false, (samples) => {
      for (const number of samples.view()) {
        batch[length++] = number;
        if (length === batch.length) flush();
      }
      return true;
    });
    flush();
  }

  links(r: number): SeriesLinks {
    return linksOf(this.at(r)!);
  }

  load(r: number, input: ModuleInput): ModuleLoader {
    return loadSeries(this.create(r, ''), this.labels, input);
  }

  private at(r: number): Series | null {
    const block = getWord(this.arena, r, 1);
    return block === 0 ? null : new Series(this.arena).moveTo(block);
  }

  private readonly forgetAll = (): void => {
    this.count = 0;
    this.labels.forget();
    this.onUse(false);
  };
}
