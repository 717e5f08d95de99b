/**
 * Encodes a scenario and a point in time as a shareable link.
 *
 *   v1/seed=4711/primaries=3/replicasEach=1/lesson=failover/steps=5000:kill:7001,9000:type:7002:SET_a_b/atMs=12500
 *
 * The keys are the fields of `Scenario`, and default values are omitted. In strings, a space is `_` and reserved
 * characters are percent-encoded, so a link needs no quoting in a shell or a chat. Links are untrusted input: sizes are
 * bounded, and error messages are safe to display.
 */
import type { Action, ActionKind, RecordedAnswer, Scenario, SlotRange, Step } from './types.js';

/** Two runs of a link are identical only if this version is the same. */
export { SEXTET_VERSION } from '../../base/version.js';

interface LinkFields extends Scenario {
  readonly atMs: number;
}

const VERSION = 'v1';
const MAX_LENGTH = 60_000;
const MAX_NAME = 300;
/** The cluster bus is a full mesh, so simulating more nodes than this would overload a browser. */
export const MAX_NODES = 30;
export const MAX_CLIENTS = 100;
const MAX_UINT32 = 0xffff_ffff;
const DAY_MS = 86_400_000;

/** Encodes and decodes one type of value. */
interface Codec<T> {
  readonly write: (value: T) => string;
  readonly read: (text: string) => T | ParseError;
}

type Codecs<T> = { readonly [F in keyof T]: Codec<T[F]> };

class ParseError {
  constructor(readonly message: string) {}
}

const wrong = (text: string, expected: string): ParseError => new ParseError(`"${text}" is not ${expected}`);

// ── values ──────────────────────────────────────────────────────────────────

function number(min: number, max: number): Codec<number> {
  const read = (text: string) => {
    const value = Number(text);
    if (/^-?\d+(\.\d+)?(e-\d+)?$/.test(text) && value >= min && value <= max) return value;
    return wrong(text, `a number from ${min} to ${max}`);
  };
  return { write: String, read };
}

function integer(max: number): Codec<number> {
  const read = (text: string) => {
    const value = Number(text);
    return /^\d+$/.test(text) && value <= max ? value : wrong(text, `an integer from 0 to ${max}`);
  };
  return { write: String, read };
}

function oneOf<T extends string>(...words: readonly T[]): Codec<T> {
  const read = (text: string) => words.find((word) => word === text) ?? wrong(text, `one of ${words.join(', ')}`);
  return { write: (word) => word, read };
}

function list<T>(codec: Codec<T>, separator: string): Codec<readonly T[]> {
  const read = (text: string) => {
    const values: T[] = [];
    for (const part of text === '' ? [] : text.split(separator)) {
      const value = codec.read(part);
      if (value instanceof ParseError) return value;
      values.push(value);
    }
    return values;
  };
  return { write: (values) => values.map(codec.write).join(separator), read };
}

const YES_NO: Codec<boolean> = {
  write: (value) => (value ? 'yes' : 'no'),
  read: (text) => (text === 'yes' || text === 'no' ? text === 'yes' : wrong(text, 'yes or no')),
};

const SLOTS: Codec<SlotRange> = {
  write: ([first, last]) => `${first}-${last}`,
  read: (text) => {
    const [first, last, ...more] = text.split('-').map(integer(16_383).read);
    const isRange = typeof first === 'number' && typeof last === 'number' && first <= last && more.length === 0;
    return isRange ? [first, last] : wrong(text, 'a range of slots');
  },
};

const ANSWER: Codec<RecordedAnswer> = {
  write: ({ question, answer }) => `${question}:${answer}`,
  read: (text) => {
    const [question, answer, ...more] = text.split(':').map(integer(MAX_UINT32).read);
    const isPair = typeof question === 'number' && typeof answer === 'number' && more.length === 0;
    return isPair ? { question, answer } : wrong(text, 'the number of a question and its answer');
  },
};

const LINE: Codec<string> = {
  write: (line) =>
    encodeURIComponent(line.replace(/\p{Surrogate}/gu, '\ufffd'))
      .replace(/[_!~*'()]/g, (char) => `%${char.charCodeAt(0).toString(16).toUpperCase()}`)
      .replaceAll('%20', '_'),
  read: (text) => {
    const line = unescaped(text.replaceAll('_', '%20'));
    // Reject control characters other than tab, because a terminal would interpret them.
    return line === null || /[^\P{Cc}\t]/u.test(line) ? wrong(text, 'a line of text') : line;
  },
};

const NAME: Codec<string> = {
  write: LINE.write,
  read: (text) => {
    const name = LINE.read(text);
    return name === '' || text.length > MAX_NAME ? wrong(text, 'a name') : name;
  },
};

const LESSON: Codec<string | null> = { write: (name) => LINE.write(name ?? ''), read: NAME.read };

function unescaped(text: string): string | null {
  try {
    return decodeURIComponent(text);
  } catch {
    return null; // a stray % or invalid UTF-8
  }
}

// ── actions ─────────────────────────────────────────────────────────────────

const NAMES = list(NAME, '+');
const DELAY = number(0, DAY_MS);

type ActionOf<K extends ActionKind> = Omit<Extract<Action, { kind: K }>, 'kind'>;

/** The arguments of each action, in the order in which they are encoded. */
const ACTIONS: { readonly [K in ActionKind]: Codecs<ActionOf<K>> } = {
  kill: { node: NAME },
  start: { node: NAME },
  pause: { node: NAME },
  resume: { node: NAME },
  cut: { from: NAMES, to: NAMES },
  mend: { from: NAMES, to: NAMES },
  delay: { from: NAME, to: NAME, ms: DELAY },
  lose: { from: NAME, to: NAME, share: number(0, 1) },
  clock: { node: NAME, byMs: number(-1000 * DAY_MS, 1000 * DAY_MS) },
  disk: { node: NAME, isFull: YES_NO },
  add: {},
  move: { from: NAME, to: NAME, slots: SLOTS },
  failover: { node: NAME, how: oneOf('PLAIN', 'FORCE', 'TAKEOVER') },
  type: { node: NAME, line: LINE },
  clients: { count: integer(MAX_CLIENTS) },
  visit: { node: NAME, line: LINE },
};

const KIND = oneOf(...(Object.keys(ACTIONS) as ActionKind[]));
const AT = number(0, DAY_MS);

const STEP: Codec<Step> = {
  write: ({ atMs, action }) => {
    const codecs = ACTIONS[action.kind] as Codecs<Record<string, unknown>>;
    const rest = Object.entries(codecs).map(([name, codec]) => codec.write((action as Record<string, unknown>)[name]));
    return [AT.write(atMs), action.kind, ...rest].join(':');
  },
  read: (text) => {
    const [at = '', word = '', ...rest] = text.split(':');
    const [atMs, kind] = [AT.read(at), KIND.read(word)];
    if (atMs instanceof ParseError) return atMs;
    if (kind instanceof ParseError) return kind;
    const codecs = Object.entries(ACTIONS[kind] as Codecs<Record<string, unknown>>);
    if (rest.length !== codecs.length) return wrong(text, `a valid step: ${kind} takes ${codecs.length} argument(s)`);
    const action: Record<string, unknown> = { kind };
    for (const [i, [name, codec]] of codecs.entries()) {
      const value = codec.read(rest[i] ?? '');
      if (value instanceof ParseError) return value;
      action[name] = value;
    }
    return { atMs, action: action as unknown as Action };
  },
};

/** Encodes a single action in link syntax. */
export function actionText(action: Action): string {
  return STEP.write({ atMs: 0, action });
}

export function readAction(text: string): Action | { wrong: string } {
  const step = STEP.read(text);
  return step instanceof ParseError ? { wrong: step.message } : step.action;
}

// ── links ───────────────────────────────────────────────────────────────────

/**
 * The fields of a link, in order. `atMs` comes last so that the link ends with a digit. A chat application could
 * otherwise mistake the last character for punctuation.
 */
const PARTS: Codecs<Required<LinkFields>> = {
  seed: integer(MAX_UINT32),
  primaries: integer(MAX_NODES),
  replicasEach: integer(MAX_NODES),
  loners: integer(MAX_NODES),
  clients: integer(MAX_CLIENTS),
  conf: list(LINE, ','),
  slotSplit: oneOf('redis-cli'),
  sentinels: integer(MAX_NODES),
  proxy: YES_NO,
  exercise: NAME,
  answers: list(ANSWER, ','),
  lesson: LESSON,
  steps: list(STEP, ','),
  atMs: AT,
};

/** Default values, which are omitted from a link. */
const DEFAULTS = { replicasEach: 0, loners: 0, clients: 0, conf: [], lesson: null, steps: [] };
/** Fields that a scenario and its link can lack. */
const OPTIONAL: readonly string[] = ['slotSplit', 'sentinels', 'proxy', 'exercise', 'answers'];

/** Returns the URL fragment, without `#`. */
export function linkOf(scenario: Scenario, atMs: number): string {
  const fields: Record<string, unknown> = { ...scenario, atMs };
  const defaults: Record<string, unknown> = DEFAULTS;
  const parts = Object.entries(PARTS as Codecs<Record<string, unknown>>)
    .filter(([name]) => fields[name] !== undefined)
    .map(
      ([name, codec]) =>
        [name, codec.write(fields[name]), name in defaults ? codec.write(defaults[name]) : null] as const,
    )
    .filter(([, text, defaultText]) => text !== defaultText);
  return [VERSION, ...parts.map(([name, text]) => `${name}=${text}`)].join('/');
}

/** Parses a fragment, or a URL that contains one. */
export function readLink(text: string): { scenario: Scenario; atMs: number } | { wrong: string } {
  const fields = readFields(text.slice(text.indexOf('#') + 1).trim());
  if (fields instanceof ParseError) return { wrong: `Invalid link: ${fields.message}.` };
  const { atMs, ...scenario } = fields;
  return { scenario, atMs };
}

function readFields(text: string): LinkFields | ParseError {
  if (text.length > MAX_LENGTH) return new ParseError(`it is longer than ${MAX_LENGTH} characters`);
  if (!/^[\w%.:,/=+-]*$/.test(text)) return new ParseError('it contains invalid characters');
  const [version = '', ...parts] = text.split('/');
  if (/^v\d+$/.test(version) && version !== VERSION)
    return new ParseError('it was created by another version of sextet');
  if (version !== VERSION) return new ParseError(`it does not begin with ${VERSION}/`);
  const fields: Record<string, unknown> = { ...DEFAULTS };
  const missing = new Set(Object.keys(PARTS));
  for (const part of parts) {
    const [name = '', ...values] = part.split('=');
    if (!missing.delete(name)) return new ParseError(`the field "${name}" is unknown or repeated`);
    const read = PARTS[name as keyof LinkFields].read(values.join('='));
    if (read instanceof ParseError) return new ParseError(`${name}: ${read.message}`);
    fields[name] = read;
  }
  for (const name of missing)
    if (!(name in DEFAULTS || OPTIONAL.includes(name))) return new ParseError(`the field ${name} is missing`);
  return bounded(fields as unknown as LinkFields);
}

/** Returns the number of processes that a scenario starts with. */
export function nodeCount({ primaries, replicasEach, loners, sentinels = 0, proxy }: Scenario): number {
  return primaries * (1 + replicasEach) + loners + sentinels + (proxy ? 1 : 0);
}

function bounded(fields: LinkFields): LinkFields | ParseError {
  const { steps } = fields;
  const added = steps.filter(({ action }) => action.kind === 'add').length;
  if (nodeCount(fields) + added > MAX_NODES) return new ParseError(`it has more than ${MAX_NODES} nodes`);
  const isInOrder = steps.every(({ atMs }, i) => atMs >= (steps[i - 1]?.atMs ?? 0));
  return isInOrder ? fields : new ParseError('its steps are not in chronological order');
}
