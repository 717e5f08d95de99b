/**
 * Encodes a scenario and a point in time as a shareable link.
 *
 *   v1/seed=4711/primaries=3/replicasEach=1/lesson=failover/steps=5000:kill:7001,9000:type:7002:SET_a_b/atMs=12500
 *
 * The keys are the fields of `Scenario`, and default values are omitted. In strings, a space is `_` and reserved
 * characters are percent-encoded, so a link needs no quoting in a shell or a chat. Links are untrusted input: sizes are
 * bounded, and error messages are safe to display.
 */
import type { Deed, DeedKind, Plot, SlotRange, Step } from './terms.js';

interface Moment extends Plot {
  readonly atMs: number;
}

const VERSION = 'v1';
const MAX_LENGTH = 60_000;
const MAX_NAME = 300;
/** The cluster bus is a full mesh, so more nodes than this overload a browser. */
export const MAX_NODES = 30;
export const MAX_CLIENTS = 100;
const MAX_SEED = 0xffff_ffff;
const DAY_MS = 86_400_000;

/** Encodes and decodes one type of value. */
interface Form<T> {
  readonly write: (value: T) => string;
  readonly read: (text: string) => T | Wrong;
}

type Forms<T> = { readonly [F in keyof T]: Form<T[F]> };

class Wrong {
  constructor(readonly sentence: string) {}
}

const wrong = (text: string, wanted: string): Wrong => new Wrong(`"${text}" is not ${wanted}`);

// ── values ──────────────────────────────────────────────────────────────────

function number(min: number, max: number): Form<number> {
  const read = (text: string) => {
    const value = Number(text);
    if (/^-?\d+(\.\d+)?(e-\d+)?$/.test(text) && value >= min && value <= max) return value;
    return wrong(text, `a number from ${min} to ${max}`);
  };
  return { write: String, read };
}

function whole(max: number): Form<number> {
  const read = (text: string) => {
    const value = Number(text);
    return /^\d+$/.test(text) && value <= max ? value : wrong(text, `an integer from 0 to ${max}`);
  };
  return { write: String, read };
}

function oneOf<T extends string>(...words: readonly T[]): Form<T> {
  const read = (text: string) => words.find((word) => word === text) ?? wrong(text, `one of ${words.join(', ')}`);
  return { write: (word) => word, read };
}

function list<T>(form: Form<T>, separator: string): Form<readonly T[]> {
  const read = (text: string) => {
    const values: T[] = [];
    for (const part of text === '' ? [] : text.split(separator)) {
      const value = form.read(part);
      if (value instanceof Wrong) return value;
      values.push(value);
    }
    return values;
  };
  return { write: (values) => values.map(form.write).join(separator), read };
}

const YES_NO: Form<boolean> = {
  write: (value) => (value ? 'yes' : 'no'),
  read: (text) => (text === 'yes' || text === 'no' ? text === 'yes' : wrong(text, 'yes or no')),
};

const SLOTS: Form<SlotRange> = {
  write: ([first, last]) => `${first}-${last}`,
  read: (text) => {
    const [first, last, ...more] = text.split('-').map(whole(16_383).read);
    const isRange = typeof first === 'number' && typeof last === 'number' && first <= last && more.length === 0;
    return isRange ? [first, last] : wrong(text, 'a range of slots');
  },
};

const LINE: Form<string> = {
  write: (line) =>
    encodeURIComponent(line.replace(/\p{Surrogate}/gu, '\ufffd'))
      .replace(/[_!~*'()]/g, (letter) => `%${letter.charCodeAt(0).toString(16).toUpperCase()}`)
      .replaceAll('%20', '_'),
  read: (text) => {
    const line = unescaped(text.replaceAll('_', '%20'));
    // Terminals interpret control characters, so only the tab is allowed.
    return line === null || /[^\P{Cc}\t]/u.test(line) ? wrong(text, 'a line of text') : line;
  },
};

const NAME: Form<string> = {
  write: LINE.write,
  read: (text) => {
    const name = LINE.read(text);
    return name === '' || text.length > MAX_NAME ? wrong(text, 'a name') : name;
  },
};

const LESSON: Form<string | null> = { write: (name) => LINE.write(name ?? ''), read: NAME.read };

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

type DeedOf<K extends DeedKind> = Omit<Extract<Deed, { kind: K }>, 'kind'>;

/** The arguments of each action, in the order in which they are encoded. */
const DEEDS: { readonly [K in DeedKind]: Forms<DeedOf<K>> } = {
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
  clients: { count: whole(MAX_CLIENTS) },
  visit: { node: NAME, line: LINE },
};

const KIND = oneOf(...(Object.keys(DEEDS) as DeedKind[]));
const AT = number(0, DAY_MS);

const STEP: Form<Step> = {
  write: ({ atMs, deed }) => {
    const forms = DEEDS[deed.kind] as Forms<Record<string, unknown>>;
    const rest = Object.entries(forms).map(([name, form]) => form.write((deed as Record<string, unknown>)[name]));
    return [AT.write(atMs), deed.kind, ...rest].join(':');
  },
  read: (text) => {
    const [at = '', word = '', ...rest] = text.split(':');
    const [atMs, kind] = [AT.read(at), KIND.read(word)];
    if (atMs instanceof Wrong) return atMs;
    if (kind instanceof Wrong) return kind;
    const forms = Object.entries(DEEDS[kind] as Forms<Record<string, unknown>>);
    if (rest.length !== forms.length) return wrong(text, `a valid step: ${kind} takes ${forms.length} argument(s)`);
    const deed: Record<string, unknown> = { kind };
    for (const [i, [name, form]] of forms.entries()) {
      const value = form.read(rest[i] ?? '');
      if (value instanceof Wrong) return value;
      deed[name] = value;
    }
    return { atMs, deed: deed as unknown as Deed };
  },
};

/** Encodes a single action in link syntax. */
export function deedText(deed: Deed): string {
  return STEP.write({ atMs: 0, deed });
}

export function readDeed(text: string): Deed | { wrong: string } {
  const step = STEP.read(text);
  return step instanceof Wrong ? { wrong: step.sentence } : step.deed;
}

// ── links ───────────────────────────────────────────────────────────────────

/**
 * The fields of a link, in order. It ends with a digit, so a chat cannot mistake its last character for punctuation.
 */
const PARTS: Forms<Moment> = {
  seed: whole(MAX_SEED),
  primaries: whole(MAX_NODES),
  replicasEach: whole(MAX_NODES),
  loners: whole(MAX_NODES),
  clients: whole(MAX_CLIENTS),
  conf: list(LINE, ','),
  lesson: LESSON,
  steps: list(STEP, ','),
  atMs: AT,
};

/** Default values, which are omitted from a link. */
const USUAL = { replicasEach: 0, loners: 0, clients: 0, conf: [], lesson: null, steps: [] };

/** Returns the URL fragment, without `#`. */
export function linkOf(plot: Plot, atMs: number): string {
  const moment: Record<string, unknown> = { ...plot, atMs };
  const usual: Record<string, unknown> = USUAL;
  const parts = Object.entries(PARTS as Forms<Record<string, unknown>>)
    .map(([name, form]) => [name, form.write(moment[name]), name in usual ? form.write(usual[name]) : null] as const)
    .filter(([, text, unsaid]) => text !== unsaid);
  return [VERSION, ...parts.map(([name, text]) => `${name}=${text}`)].join('/');
}

/** Parses a fragment, or a URL that contains one. */
export function readLink(text: string): { plot: Plot; atMs: number } | { wrong: string } {
  const moment = readMoment(text.slice(text.indexOf('#') + 1).trim());
  if (moment instanceof Wrong) return { wrong: `Invalid link: ${moment.sentence}.` };
  const { atMs, ...plot } = moment;
  return { plot, atMs };
}

function readMoment(text: string): Moment | Wrong {
  if (text.length > MAX_LENGTH) return new Wrong(`it is longer than ${MAX_LENGTH} characters`);
  if (!/^[\w%.:,/=+-]*$/.test(text)) return new Wrong('it contains invalid characters');
  const [version = '', ...parts] = text.split('/');
  if (/^v\d+$/.test(version) && version !== VERSION) return new Wrong('it was created by another version of sextet');
  if (version !== VERSION) return new Wrong(`it does not begin with ${VERSION}/`);
  const moment: Record<string, unknown> = { ...USUAL };
  const missing = new Set(Object.keys(PARTS));
  for (const part of parts) {
    const [name = '', ...values] = part.split('=');
    if (!missing.delete(name)) return new Wrong(`the field "${name}" is unknown or repeated`);
    const read = PARTS[name as keyof Moment].read(values.join('='));
    if (read instanceof Wrong) return new Wrong(`${name}: ${read.sentence}`);
    moment[name] = read;
  }
  for (const name of missing) if (!(name in USUAL)) return new Wrong(`the field ${name} is missing`);
  return bounded(moment as unknown as Moment);
}

function bounded(moment: Moment): Moment | Wrong {
  const { primaries, replicasEach, loners, steps } = moment;
  const added = steps.filter(({ deed }) => deed.kind === 'add').length;
  if (primaries * (1 + replicasEach) + loners + added > MAX_NODES)
    return new Wrong(`it has more than ${MAX_NODES} nodes`);
  const isInOrder = steps.every(({ atMs }, i) => atMs >= (steps[i - 1]?.atMs ?? 0));
  return isInOrder ? moment : new Wrong('its steps are not in chronological order');
}
