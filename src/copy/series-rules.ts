/**
 * Copies the compaction rules of time series. RedisTimeSeries leaves them out of DUMP, and drops a restored rule if one
 * of its keys is used before the other has arrived. So the rules are collected while keys are written, and the missing
 * ones are created afterwards.
 */
import { quote } from '../base/quoting.js';
import type { RuleDefinition, SeriesLinks } from '../modules/timeseries/external.js';
import { TYPE } from '../persistence/rdb-layout.js';
import { type Reply, ReplyError } from '../resp/reply-parser.js';
import { type Argument, Batch } from '../client/batch.js';
import type { Deployment } from '../client/deployment.js';
import { errorOf, isTransient, withoutArguments } from '../client/errors.js';
import { arrayOf } from '../client/reply-decoder.js';
import { idOf } from './changes.js';
import { type Job, refusalOfAny } from './job.js';
import { KEYS_PER_BATCH, slotOf } from './key-reader.js';
import { timeText } from './staged-key.js';
import { type Entry, typeNameOf } from './value.js';
import { ValueCommands } from './value-commands.js';

/** Where entries come from. `deployment` is null for a file. */
export interface Origin {
  readonly deployment: Deployment | null;
  readonly isSnapshot: boolean;
}

type LinkedSeries = Omit<Entry, 'value'> & SeriesLinks;
type KeyName = Pick<Entry, 'database' | 'key'>;

const UNREADABLE = 'Compaction rules may be missing: they are in an unknown encoding, or the source refuses TS.INFO.';
const INCOMPLETE = 'A compaction rule is not copied if only one of its two keys is.';
const SHORT_RETENTION =
  'A compaction rule may need samples that the retention of its source has removed. Its open bucket lacks them.';
const RULE_COMMANDS = ['MULTI', 'EXEC', 'TS.INFO', 'TS.GET', 'TS.DEL', 'TS.ADD', 'TS.CREATERULE', 'TS.DELETERULE'];
const MIN_NORMAL_DOUBLE = 2 ** -1022;

export const isSeries = ({ value }: Entry): boolean =>
  value.type === TYPE.MODULE_2 && typeNameOf(value) === 'TSDB-TYPE';

export function describeRule({ destination, aggregator, duration, alignment }: RuleDefinition): string {
  return `${quote(destination)} ${aggregator} ${duration} ${alignment}`;
}

/** Unlike `askEach`, returns the errors that a retry would not cure. */
async function ask(side: Deployment, database: number, name: string, keys: readonly Buffer[]): Promise<Reply[]> {
  if (keys.length === 0) return [];
  const batch = new Batch(database);
  for (const key of keys) batch.add([name, key]).endUnit(slotOf(key));
  return withoutTransientErrors(name, await side.run(batch));
}

function withoutTransientErrors(name: string, replies: Reply[]): Reply[] {
  for (const reply of replies)
    if (reply instanceof ReplyError && isTransient(reply)) throw errorOf(`${name} failed`, reply);
  return replies;
}

/** A key that is no series has no links. The result is null for a key if the server refuses TS.INFO. */
export async function readLinks(
  side: Deployment,
  database: number,
  keys: readonly Buffer[],
): Promise<(SeriesLinks | null)[]> {
  return (await ask(side, database, 'TS.INFO', keys)).map((reply) => {
    if (reply instanceof ReplyError && !/^(ERR )?(TSDB|WRONGTYPE)/.test(reply.text)) return null;
    const fields = arrayOf(reply);
    const field = (name: string) => fields[fields.findIndex((one, i) => i % 2 === 0 && String(one) === name) + 1];
    const source = field('sourceKey');
    const rules = arrayOf(field('rules')).map((rule) => {
      const [destination, duration, aggregator, alignment] = arrayOf(rule);
      return {
        destination: Buffer.from(destination as Buffer),
        aggregator: String(aggregator).toLowerCase(),
        duration: Number(duration),
        alignment: Number(alignment ?? 0),
      };
    });
    const retention = Number(field('retentionTime'));
    return { source: Buffer.isBuffer(source) ? Buffer.from(source) : null, rules, retention };
  });
}

/**
 * Reads in transactions, to fail if the server refuses MULTI. The commands of `creationOf` would then run one by one,
 * and a refused TS.ADD would lose the sample.
 */
async function readLastSamples(side: Deployment, database: number, keys: readonly Buffer[]): Promise<Reply[]> {
  const batch = new Batch(database);
  for (const key of keys) batch.addTransaction([['TS.GET', key]]).endUnit(slotOf(key));
  const results = withoutTransientErrors('TS.GET', await side.run(batch));
  return results.map((result) => (result instanceof ReplyError ? result : (arrayOf(result)[0] as Reply)));
}

/**
 * Returns the transaction that adds rules to a series whose last sample is `last`. A new rule opens its bucket at the
 * next append, so the last sample is appended again. A duplicate, which FIRST discards, then makes each rule recompute
 * that bucket from the stored samples. The `present` rules are created again, so that they do not see the deletion.
 * TS.DEL can also crash RedisTimeSeries 1.12 if the series has a rule.
 */
function creationOf(
  { key, expireAt, rules }: LinkedSeries,
  last: Reply,
  present: readonly RuleDefinition[],
): Argument[][] {
  const remove = present.map(({ destination }) => ['TS.DELETERULE', key, destination]);
  const create = [...present, ...rules].map(({ destination, aggregator, duration, alignment }) => [
    ...['TS.CREATERULE', key, destination],
    ...['AGGREGATION', aggregator, duration, alignment],
  ]);
  const [time, value] = arrayOf(last).map(String);
  if (time === undefined || value === undefined) return [...remove, ...create];
  const add = (text: string): Argument[] => ['TS.ADD', key, time, text, 'ON_DUPLICATE', 'FIRST'];
  // TS.INCRBY can store numbers that TS.ADD refuses.
  const size = Math.abs(Number(value));
  const appends = size === 0 || (size >= MIN_NORMAL_DOUBLE && Number.isFinite(size));
  return [
    ...remove,
    ...(appends ? [['TS.DEL', key, time, time], ...create, add(value)] : create),
    add('0'),
    // TS.ADD would bring back a key that has just expired.
    ...(expireAt === null ? [] : [['PEXPIREAT', key, timeText(expireAt)]]),
  ];
}

export class SeriesRules {
  /** The series that have a rule or a source, and were written since the last call of `create`. */
  private readonly linked = new Map<string, LinkedSeries>();
  private converter: ValueCommands | null = null;

  constructor(
    private readonly target: Deployment,
    private readonly job: Job,
  ) {}

  /** Notes series of one database that are about to be written. */
  async collect(entries: readonly Entry[], { deployment, isSnapshot }: Origin): Promise<void> {
    const unknown: Entry[] = [];
    for (const entry of entries) {
      const links = isSnapshot ? (this.converter ??= new ValueCommands()).linksOf(entry.value) : null;
      if (links === null) unknown.push(entry);
      else this.add(entry, links);
    }
    const keys = unknown.map(({ key }) => key);
    const asked = deployment === null ? [] : await readLinks(deployment, unknown[0]?.database ?? 0, keys);
    for (const [i, entry] of unknown.entries()) this.add(entry, asked[i] ?? null);
  }

  private add({ database, key, expireAt }: Entry, links: SeriesLinks | null): void {
    this.forget({ database, key });
    if (links === null) this.job.report.noteOnce(UNREADABLE);
    else if (links.source !== null || links.rules.length > 0)
      this.linked.set(idOf(database, key), { database, key: Buffer.from(key), expireAt, ...links });
  }

  /** Leaves out a key that was not written, so that no rule touches what the target has under its name. */
  forget({ database, key }: KeyName): void {
    if (this.linked.size > 0) this.linked.delete(idOf(database, key));
  }

  /** The IDs of the selected keys that share a rule with a written series, and were not written themselves. */
  missingPartners(): string[] {
    const partners = [...this.linked.values()].flatMap(({ database, source, rules }) =>
      [...(source === null ? [] : [source]), ...rules.map(({ destination }) => destination)]
        .filter(this.job.selection.hasKey)
        .map((key) => idOf(database, key)),
    );
    return [...new Set(partners)].filter((id) => !this.linked.has(id));
  }

  /** Creates the collected rules that the target lacks. */
  async create(): Promise<void> {
    const sources = [...this.linked.values()]
      .map((series) => ({ ...series, rules: series.rules.filter((rule) => this.check(series, rule)) }))
      .filter(({ rules }) => rules.length > 0);
    this.linked.clear();
    if (this.job.isDryRun) {
      const refusal = refusalOfAny(this.job, RULE_COMMANDS);
      if (refusal !== null) for (const series of sources) this.refuse(series, refusal);
      return;
    }
    for (const database of new Set(sources.map((one) => one.database))) {
      const own = sources.filter((one) => one.database === database);
      for (let at = 0; at < own.length; at += KEYS_PER_BATCH)
        await this.createBatch(this.job.selection.databaseFor(database) as number, own.slice(at, at + KEYS_PER_BATCH));
    }
  }

  /** Returns whether the target can have a rule, and reports why not. */
  private check({ database, key }: LinkedSeries, { destination }: RuleDefinition): boolean {
    const { report } = this.job;
    const reason = `the compaction rule to ${quote(destination)} needs both keys in one slot; give them a hash tag`;
    if (!this.linked.get(idOf(database, destination))?.source?.equals(key)) report.noteOnce(INCOMPLETE);
    else if (this.target.isCluster && slotOf(key) !== slotOf(destination)) report.problem({ database, key, reason });
    else return true;
    return false;
  }

  private async createBatch(inTarget: number, sources: readonly LinkedSeries[]): Promise<void> {
    const { target, job } = this;
    const keys = sources.map(({ key }) => key);
    const [links, samples] = [await readLinks(target, inTarget, keys), await readLastSamples(target, inTarget, keys)];
    const batch = new Batch(inTarget);
    const sent: LinkedSeries[] = [];
    for (const [i, series] of sources.entries()) {
      const present = new Set(links[i]?.rules.map(describeRule));
      const rules = series.rules.filter((rule) => !present.has(describeRule(rule)));
      const last = samples[i] as Reply;
      if (rules.length === 0) continue;
      if (links[i] === null) this.refuse(series, 'the target refuses TS.INFO');
      else if (last instanceof ReplyError) this.refuse(series, withoutArguments(last));
      else {
        // `twa` also needs the last sample before its bucket, however old that is.
        const reach = series.rules.map(({ aggregator, duration }) =>
          aggregator === 'twa' ? Number.POSITIVE_INFINITY : duration,
        );
        if (series.retention > 0 && Math.max(...reach) > series.retention) job.report.noteOnce(SHORT_RETENTION);
        batch.addTransaction(creationOf({ ...series, rules }, last, links[i]?.rules ?? [])).endUnit(slotOf(series.key));
        sent.push(series);
      }
    }
    for (const [i, result] of withoutTransientErrors('TS.CREATERULE', await target.run(batch)).entries()) {
      const error = [result, ...arrayOf(result)].find((reply) => reply instanceof ReplyError);
      if (error !== undefined) this.refuse(sent[i] as LinkedSeries, withoutArguments(error));
    }
  }

  private refuse({ database, key }: KeyName, why: string): void {
    // A key that has expired takes its rules with it at the source too.
    if (why.includes('key does not exist')) return;
    this.job.report.problem({ database, key, reason: `its compaction rules cannot be created: ${why}` });
  }
}
