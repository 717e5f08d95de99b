/** What each exercise's function may return, and how a link stores that answer as an integer. */
import { SLOT_COUNT } from '../../slots/slot-set.js';
import type { ExerciseName } from './types.js';

export interface AnswerType<T> {
  /** Completes the sentence "It must return …". */
  readonly expected: string;
  /** Every integer from 0 to `max` can be decoded. */
  readonly max: number;
  /** Returns null if the value is not a valid answer. */
  encode(value: unknown): number | null;
  decode(code: number): T;
}

function oneOf<const T>(values: readonly T[], expected: string): AnswerType<T> {
  return {
    expected,
    max: values.length - 1,
    encode: (value) => (values.includes(value as T) ? values.indexOf(value as T) : null),
    decode: (code) => values[code]!,
  };
}

function integer(max: number): AnswerType<number> {
  return {
    expected: `an integer from 0 to ${max}`,
    max,
    encode: (value) => (isUpTo(value, max) && Number.isInteger(value) ? value : null),
    decode: (code) => code,
  };
}

function isUpTo(value: unknown, max: number): value is number {
  return typeof value === 'number' && value >= 0 && value <= max;
}

export interface ClientStep {
  readonly action: 'fail' | 'follow' | 'retry';
  readonly asking?: boolean;
  readonly remember?: boolean;
  readonly refresh?: boolean;
  readonly waitMs?: number;
}

const MAX_WAIT_MS = 60_000;
const FLAGS = ['asking', 'remember', 'refresh'] as const;
/** Every combination of an action and flags. */
const CHOICES: ClientStep[] = [{ action: 'fail' }, { action: 'follow' }, { action: 'retry' }];
for (const flag of FLAGS) CHOICES.push(...CHOICES.map((step) => ({ ...step, [flag]: true })));

const CLIENT_STEP: AnswerType<ClientStep> = {
  expected:
    "an object with an action ('follow', 'retry' or 'fail'), and no other fields than " +
    `asking, remember, refresh (true or false) and waitMs (0 to ${MAX_WAIT_MS})`,
  max: (MAX_WAIT_MS + 1) * CHOICES.length - 1,
  encode(value) {
    if (typeof value !== 'object' || value === null) return null;
    const { action, waitMs = 0, ...flags } = value as Record<string, unknown>;
    if (Object.keys(flags).some((name) => !FLAGS.some((flag) => flag === name))) return null;
    const choice = CHOICES.findIndex(
      (step) => step.action === action && FLAGS.every((flag) => (step[flag] ?? false) === (flags[flag] ?? false)),
    );
    return choice >= 0 && isUpTo(waitMs, MAX_WAIT_MS) ? Math.round(waitMs) * CHOICES.length + choice : null;
  },
  decode(code) {
    const waitMs = Math.floor(code / CHOICES.length);
    return { ...CHOICES[code % CHOICES.length]!, ...(waitMs > 0 && { waitMs }) };
  },
};

const BOOLEAN = oneOf([false, true], 'true or false');

export const ANSWER_TYPES = {
  slot: integer(SLOT_COUNT - 1),
  failure: BOOLEAN,
  vote: BOOLEAN,
  rank: integer(1_000_000),
  collision: BOOLEAN,
  claim: BOOLEAN,
  redirect: oneOf(['serve', 'MOVED', 'ASK'], "'serve', 'MOVED' or 'ASK'"),
  client: CLIENT_STEP,
} satisfies Record<ExerciseName, AnswerType<unknown>>;

export type AnswerOf<Name extends ExerciseName> = ReturnType<(typeof ANSWER_TYPES)[Name]['decode']>;
