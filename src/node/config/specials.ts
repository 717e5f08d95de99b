/**
 * Directives with their own syntax or side effects, which the basic types in kinds.ts cannot express.
 *
 *   save 900 1 60 100             bind * -::*                    replicaof host port
 *   notify-keyspace-events KEA    oom-score-adj-values 0 200 800   dir path
 *   latency-tracking-info-percentiles 50 99.9    client-output-buffer-limit class hard soft seconds …
 */
import type { DirectiveRow } from './table.js';
import type { ClientClass, OutputLimit, SavePoint, SlotMetric, SpecialFields } from './fields.js';
import { decimal, looseNumber, memory, roundMemory, shortDecimal } from './numbers.js';
import { cText, type Line, quote, type SetContext, refused, type Setting, type SetResult, taken } from './setting.js';
import { formatArgument, formatArguments } from './format-arguments.js';

const WRONG_COUNT = 'wrong number of arguments';

/** Base class for settings whose value is immutable and replaced on each change. Subclasses parse and format it. */
abstract class Special<Value> implements Setting {
  protected abstract value: Value;
  abstract set(args: readonly string[], context: SetContext): SetResult;
  abstract text(): string;
  abstract lines(name: string): readonly Line[];

  field(): unknown {
    return this.value;
  }

  checkpoint(): () => void {
    const { value } = this;
    return () => {
      this.value = value;
    };
  }
}

/** The `save` directive. In a file, the first line replaces the defaults and later lines add save points. */
export class Save extends Special<readonly SavePoint[]> {
  protected value: readonly SavePoint[];
  private defaultsReplaced = false;

  constructor(row: DirectiveRow) {
    super();
    this.value = savePoints(String(row[2]).split(' ')) ?? [];
  }

  set(args: readonly string[], context: SetContext): SetResult {
    const isNone = args.length === 1 && cText(args[0]!) === '';
    if (isNone) this.value = [];
    const points = savePoints(isNone ? [] : args);
    if (points === null) return refused('Invalid save parameters');
    const starts = !context.inFile || !this.defaultsReplaced;
    if (context.inFile) this.defaultsReplaced = true;
    this.value = starts ? points : [...this.value, ...points];
    return taken(true);
  }

  text(): string {
    return this.value.map((point) => `${point.seconds} ${point.changes}`).join(' ');
  }

  lines(name: string): readonly Line[] {
    if (this.value.length === 0) return [{ text: `${name} ""`, needed: true }];
    // As in Redis, the change count wraps to a signed 32-bit number. It is written as unsigned, because the loader
    // rejects a negative count.
    return this.value.map((point) => ({ text: `${name} ${point.seconds} ${point.changes >>> 0}`, needed: true }));
  }

  override field(): SpecialFields['save'] {
    return this.value;
  }
}

const SLOT_METRICS: readonly SlotMetric[] = ['cpu', 'net', 'mem'];

/** `cluster-slot-stats-enabled`: a boolean in Valkey, and a list of metrics in Redis, where `yes` means all of them. */
export class SlotMetrics extends Special<readonly SlotMetric[]> {
  protected value: readonly SlotMetric[] = [];

  set(args: readonly string[], { atStartup, profile }: SetContext): SetResult {
    const words = args.map((arg) => cText(arg).toLowerCase());
    const isList = atStartup === true || profile?.slotMemoryStats !== false;
    if (!isList && !['yes', 'no'].includes(words.join(' '))) return refused("argument must be 'yes' or 'no'");
    const choices = ['no', 'yes', ...SLOT_METRICS];
    if (words.length === 0 || words.some((word) => !choices.includes(word)))
      return refused(`argument(s) must be one of the following: ${choices.join(', ')}`);
    const value = SLOT_METRICS.filter((metric) => words.includes(metric) || words.includes('yes'));
    const before = this.text();
    this.value = value;
    return taken(this.text() !== before);
  }

  text(): string {
    return this.value.length === SLOT_METRICS.length ? 'yes' : this.value.join(' ') || 'no';
  }

  lines(name: string): readonly Line[] {
    return [{ text: `${name} ${this.text()}`, needed: this.value.length > 0 }];
  }
}

function savePoints(args: readonly string[]): SavePoint[] | null {
  if (args.length % 2 !== 0) return null;
  const numbers = args.map((arg) => looseNumber(cText(arg)));
  const points: SavePoint[] = [];
  for (let i = 0; i < numbers.length; i += 2) {
    const [seconds, changes] = [numbers[i]!, numbers[i + 1]!];
    if (seconds === null || seconds < 1n || changes === null || changes < 0n) return null;
    points.push({ seconds: Number(seconds), changes: Number(BigInt.asIntN(32, changes)) });
  }
  return points;
}

interface ExactLimit {
  readonly hard: bigint;
  readonly soft: bigint;
  readonly seconds: bigint;
}

type ExactLimits = Readonly<Record<ClientClass, ExactLimit>>;

const CLASSES: readonly ClientClass[] = ['normal', 'replica', 'pubsub'];
const CLASS_NAMES = new Map<string, ClientClass>([
  ['normal', 'normal'],
  ['slave', 'replica'],
  ['replica', 'replica'],
  ['pubsub', 'pubsub'],
]);

export class OutputLimits extends Special<ExactLimits> {
  protected value: ExactLimits;
  private readonly initial: ExactLimits;

  constructor(row: DirectiveRow) {
    super();
    const none = { hard: 0n, soft: 0n, seconds: 0n };
    const read = limits(String(row[2]).split(' '), { normal: none, replica: none, pubsub: none });
    if (typeof read === 'string') throw new Error(read);
    this.initial = this.value = read;
  }

  set(args: readonly string[]): SetResult {
    const read = limits(args, this.value);
    if (typeof read === 'string') return refused(`${read} buffer limit configuration.`);
    this.value = read;
    return taken(true);
  }

  text(): string {
    const one = (name: ClientClass) => `${this.value[name].hard} ${this.value[name].soft} ${this.value[name].seconds}`;
    return `normal ${one('normal')} slave ${one('replica')} pubsub ${one('pubsub')}`;
  }

  /** Returns one line per client class. A line is marked as needed only if its limits differ from the defaults. */
  lines(name: string): readonly Line[] {
    const { value, initial } = this;
    return CLASSES.map((of) => ({
      text: `${name} ${of} ${roundMemory(value[of].hard)} ${roundMemory(value[of].soft)} ${value[of].seconds}`,
      needed: !sameLimit(value[of], initial[of]),
    }));
  }

  override field(): SpecialFields['client-output-buffer-limit'] {
    const plain = (of: ExactLimit): OutputLimit => ({
      hard: Number(of.hard),
      soft: Number(of.soft),
      softSeconds: Number(of.seconds),
    });
    const { normal, replica, pubsub } = this.value;
    return { normal: plain(normal), replica: plain(replica), pubsub: plain(pubsub) };
  }
}

function sameLimit(a: ExactLimit, b: ExactLimit): boolean {
  return a.hard === b.hard && a.soft === b.soft && a.seconds === b.seconds;
}

/**
 * Parses `client-output-buffer-limit` arguments without modifying `before`. Returns the new limits, or the first part
 * of an error message.
 */
function limits(args: readonly string[], before: ExactLimits): ExactLimits | string {
  if (args.length % 4 !== 0) return 'Wrong number of arguments in';
  const after = { ...before };
  for (let i = 0; i < args.length; i += 4) {
    const [name, hardText, softText, secondsText] = args.slice(i, i + 4).map(cText);
    const of = CLASS_NAMES.get(name!.toLowerCase());
    if (of === undefined) return 'Invalid client class specified in';
    const [hard, soft] = [memory(hardText!), memory(softText!)];
    const long = looseNumber(secondsText!);
    const seconds = long === null ? -1n : BigInt.asIntN(32, long);
    if (hard === null || soft === null || seconds < 0n) return 'Error in hard, soft or soft_seconds setting in';
    after[of] = { hard, soft, seconds };
  }
  return after;
}

export class OomScores extends Special<readonly number[]> {
  protected value: readonly number[];
  private readonly initial: string;

  constructor(row: DirectiveRow) {
    super();
    this.initial = String(row[2]);
    this.value = this.initial.split(' ').map(Number);
  }

  set(args: readonly string[]): SetResult {
    if (args.length !== 3) return refused(WRONG_COUNT);
    const scores = args.map((arg) => looseNumber(cText(arg)));
    if (scores.some((score) => score === null || score < -2000n || score > 2000n))
      return refused('Invalid oom-score-adj-values, elements must be between -2000 and 2000.');
    const before = this.text();
    this.value = scores.map(Number);
    const [primary, replica, child] = [this.value[0]!, this.value[1]!, this.value[2]!];
    const changed = this.text() !== before;
    if (replica >= primary && child >= replica) return taken(changed);
    const note =
      'oom-score-adj-values is not in ascending order. Lowering a score needs privileges, so it can fail later.';
    return { ok: true, changed, note };
  }

  text(): string {
    return this.value.join(' ');
  }

  lines(name: string): readonly Line[] {
    return [{ text: `${name} ${this.text()}`, needed: this.text() !== this.initial }];
  }
}

/** The event classes in display order. `A` is an alias for all classes listed before `n`. */
// biome-ignore format: a table
export const NOTIFY_BITS = [
  // flag     bit        events
  ['g',       1 << 2,    'generic commands: DEL, EXPIRE, RENAME'],
  ['$',       1 << 3,    'strings'],
  ['l',       1 << 4,    'lists'],
  ['s',       1 << 5,    'sets'],
  ['h',       1 << 6,    'hashes'],
  ['z',       1 << 7,    'sorted sets'],
  ['x',       1 << 8,    'keys that expired'],
  ['e',       1 << 9,    'keys that were evicted'],
  ['t',       1 << 10,   'streams'],
  ['d',       1 << 13,   'module types'],
  ['a',       1 << 17,   'arrays'],
  ['n',       1 << 14,   'new keys'],
  ['o',       1 << 15,   'overwritten keys'],
  ['c',       1 << 16,   'keys whose type changed'],
  ['K',       1 << 0,    'keyspace channels'],
  ['E',       1 << 1,    'keyevent channels'],
  ['m',       1 << 11,   'key misses'],
  ['S',       1 << 18,   'subkeyspace channels'],
  ['T',       1 << 19,   'subkeyevent channels'],
  ['I',       1 << 20,   'subkeyspaceitem channels'],
  ['V',       1 << 21,   'subkeyspaceevent channels'],
] as const;

const ALL_LETTERS = 'g$lshzxetda';
const OUTSIDE_ALL = 'KEmSTIV';
/** The classes that only Redis 8 has. */
const REDIS_8_LETTERS = 'ocaSTIV';

const bitsOf = (chars: string): number =>
  NOTIFY_BITS.reduce((bits, [char, bit]) => (chars.includes(char) ? bits | bit : bits), 0);
const ALL_BITS = bitsOf(ALL_LETTERS);

export class NotifyEvents extends Special<number> {
  protected value = 0;

  set(args: readonly string[], { atStartup, profile }: SetContext): SetResult {
    if (args.length !== 1) return refused(WRONG_COUNT);
    const chars = cText(args[0]!);
    const added = profile?.overwriteEvents ? REDIS_8_LETTERS : '';
    const letters = `Ag$lshzxeKEtmdn${added}`;
    for (const char of chars) {
      if (!letters.includes(char) && !(atStartup && REDIS_8_LETTERS.includes(char)))
        return refused(`Invalid event class character. Use '${letters}'.`);
    }
    // Where a client cannot name the class of arrays, all the other classes amount to `A`.
    const isAll = chars.includes('A') || (added === '' && (bitsOf(`${chars}a`) & ALL_BITS) === ALL_BITS);
    this.value = bitsOf(chars) | (isAll ? ALL_BITS : 0);
    return taken(true);
  }

  /** As in Redis, `n` is omitted when `A` is set, although its events are still published. */
  text(): string {
    const isAll = (this.value & ALL_BITS) === ALL_BITS;
    const shown = NOTIFY_BITS.filter(
      ([char, bit]) => (this.value & bit) !== 0 && (!isAll || OUTSIDE_ALL.includes(char)),
    );
    return (isAll ? 'A' : '') + shown.map(([char]) => char).join('');
  }

  lines(name: string): readonly Line[] {
    return [{ text: `${name} ${quote(this.text())}`, needed: this.value !== 0 }];
  }
}

const BIND_MAX = 16;

export class Bind extends Special<readonly string[]> {
  protected value: readonly string[];
  private readonly initial: string;

  constructor(row: DirectiveRow) {
    super();
    this.initial = String(row[2]);
    this.value = this.initial.split(' ');
  }

  set(args: readonly string[]): SetResult {
    if (args.length > BIND_MAX) return refused('Too many bind addresses specified.');
    this.value = args.length === 1 && args[0] === '' ? [] : args.map(cText);
    return taken(true);
  }

  text(): string {
    return this.value.join(' ');
  }

  /** Returns the line for CONFIG REWRITE. The default value is never written, even if the file contained it. */
  lines(name: string): readonly Line[] {
    if (this.text() === this.initial) return [];
    const text = formatArguments(this.value);
    // The loader splits a single argument a second time, so a single address must be quoted twice.
    return [{ text: `${name} ${this.value.length > 1 ? text : formatArgument(text)}`, needed: true }];
  }
}

export class ReplicaOf extends Special<SpecialFields['replicaof']> {
  protected value: SpecialFields['replicaof'] = null;

  set(args: readonly string[]): SetResult {
    if (args.length !== 2) return refused(WRONG_COUNT);
    const [host, portText] = [cText(args[0]!), cText(args[1]!)];
    this.value = null;
    if (host.toLowerCase() === 'no' && portText.toLowerCase() === 'one') return taken(true);
    const port = looseNumber(portText);
    if (port === null || port < 0n || port > 65_535n) return refused('Invalid master port');
    this.value = { host, port: Number(port) };
    return taken(true);
  }

  text(): string {
    return this.value === null ? '' : `${this.value.host} ${this.value.port}`;
  }

  lines(name: string): readonly Line[] {
    return this.value === null
      ? []
      : [{ text: `${name} ${formatArgument(this.value.host)} ${this.value.port}`, needed: true }];
  }
}

export class Percentiles extends Special<readonly number[]> {
  protected value: readonly number[];

  constructor(row: DirectiveRow) {
    super();
    this.value = String(row[2]).split(' ').map(Number);
  }

  set(args: readonly string[]): SetResult {
    const texts = args.length === 1 && args[0] === '' ? [] : args;
    const found: number[] = [];
    for (const text of texts) {
      const share = decimal(text);
      if (share === null) return refused('Invalid latency-tracking-info-percentiles parameters');
      if (share > 100 || share < 0)
        return refused('latency-tracking-info-percentiles parameters should sit between [0.0,100.0]');
      found.push(share);
    }
    this.value = found;
    return taken(true);
  }

  text(): string {
    return this.value.map(shortDecimal).join(' ');
  }

  lines(name: string): readonly Line[] {
    return [{ text: `${name} ${this.value.length === 0 ? '""' : this.text()}`, needed: true }];
  }
}

/** Reads and changes the working directory. `chdir` returns null on success, or the system's error message. */
export interface WorkingDirectory {
  cwd(): string;
  chdir(cwd: string): string | null;
}

/** The `dir` directive, whose value is the working directory. */
export class Dir extends Special<string> {
  protected value: string;

  constructor(private readonly workingDir: WorkingDirectory) {
    super();
    this.value = workingDir.cwd();
  }

  set(args: readonly string[]): SetResult {
    if (args.length !== 1) return refused(WRONG_COUNT);
    const wrong = this.workingDir.chdir(cText(args[0]!));
    if (wrong !== null) return refused(wrong);
    this.value = this.workingDir.cwd();
    return taken(true);
  }

  text(): string {
    return this.value;
  }

  lines(name: string): readonly Line[] {
    return [{ text: `${name} ${quote(this.value)}`, needed: true }];
  }

  override checkpoint(): () => void {
    const back = this.value;
    return () => {
      this.workingDir.chdir(back);
      this.value = this.workingDir.cwd();
    };
  }
}
