/**
 * Limits on scenarios and actions. Both can come from an untrusted URL, which must not be able to freeze the browser.
 * link.ts checks the syntax, and this file checks the values.
 */
import { ANSWER_TYPES } from '../exercises/answer-types.js';
import { isExerciseName } from '../exercises/types.js';
import type { Lesson } from '../lessons/lesson.js';
import { parseCommandLine } from '../../node/config/command-line.js';
import { inMemoryEnv } from '../../node/config/env.js';
import { SLOT_COUNT } from '../../slots/slot-set.js';
import { MAX_CLIENTS, MAX_NODES, nodeCount } from './link.js';
import type { Action, Scenario } from './types.js';

export const MAX_RUN_MS = 3_600_000;
export const NO_CLIENTS_WITH_SENTINELS = 'background clients need a cluster, and this run uses sentinels';
const MAX_STEPS = 2000;
const MAX_ANSWERS = 2000;
const MAX_LINE = 4096;
const MAX_DELAY_MS = 60_000;
const YEAR_MS = 365 * 86_400_000;
const CONF_PATH = '/plot.conf';

/** Prefixes of the directives that a scenario may set. Directives that the simulation depends on are excluded. */
// biome-ignore format: a table
const ALLOWED_DIRECTIVES = [
  'cluster-node-timeout ', 'cluster-replica-', 'cluster-migration-barrier ', 'cluster-allow-', 'cluster-require-',
  'repl-', 'min-replicas-', 'append', 'save ', 'maxmemory', 'notify-keyspace-events ', 'compat ', 'durability ',
];

/** Returns the reason why a scenario is invalid, or null. */
export function validateScenario(scenario: Scenario, lessons: readonly Lesson[]): string | null {
  const { primaries, replicasEach, loners, clients, steps, lesson, sentinels = 0 } = scenario;
  const nodes = nodeCount(scenario);
  if (
    ![scenario.seed, primaries, replicasEach, loners, clients, sentinels].every(
      (count) => Number.isInteger(count) && count >= 0,
    )
  )
    return 'the seed and the numbers of nodes and clients must be non-negative integers';
  if (nodes < 1 || nodes > MAX_NODES) return `a run must have 1 to ${MAX_NODES} nodes, not ${nodes}`;
  if (clients > MAX_CLIENTS) return `a run can have at most ${MAX_CLIENTS} clients, not ${clients}`;
  if (sentinels > 0 && (primaries !== 1 || loners > 0 || scenario.proxy))
    return 'a run with sentinels must have one primary, and no proxy or other nodes';
  if (sentinels > 0 && clients > 0) return NO_CLIENTS_WITH_SENTINELS;
  if (scenario.proxy && primaries === 0) return 'a proxy needs a cluster with at least one primary';
  if (steps.length > MAX_STEPS) return `a run can have at most ${MAX_STEPS} actions, not ${steps.length}`;
  if (lesson !== null && !lessons.some(({ name }) => name === lesson)) return `there is no lesson "${lesson}"`;
  const isInOrder = steps.every(({ atMs }, i) => atMs >= (steps[i - 1]?.atMs ?? 0) && atMs <= MAX_RUN_MS);
  if (!isInOrder) return 'actions must be in chronological order and within the first hour';
  return validateExercise(scenario) ?? validateConf(scenario.conf);
}

function validateExercise({ exercise, answers = [], primaries, lesson, sentinels, proxy }: Scenario): string | null {
  if (exercise === undefined) return answers.length === 0 ? null : 'a run with answers must name its exercise';
  if (!isExerciseName(exercise)) return `there is no exercise "${exercise}"`;
  if (primaries === 0 || lesson !== null || sentinels || proxy)
    return 'an exercise needs a cluster, and no lesson, sentinels or proxy';
  if (answers.length > MAX_ANSWERS) return `a run can have at most ${MAX_ANSWERS} answers, not ${answers.length}`;
  if (new Set(answers.map(({ question }) => question)).size < answers.length) return 'a question has two answers';
  const { max } = ANSWER_TYPES[exercise];
  const invalid = answers.find(({ answer }) => !Number.isInteger(answer) || !isWithin(answer, 0, max));
  return invalid === undefined ? null : `${invalid.answer} is not an answer in the exercise "${exercise}"`;
}

function validateConf(conf: readonly string[]): string | null {
  const isAllowed = (line: string) => ALLOWED_DIRECTIVES.some((start) => line.startsWith(start));
  const forbidden = conf.find((line) => !isAllowed(line) || line.length > MAX_LINE || line.includes('\n'));
  if (forbidden !== undefined) return `"${forbidden.slice(0, 80)}" cannot be set in the lab`;
  const file = Buffer.from(conf.join('\n'));
  const read = parseCommandLine(
    [CONF_PATH],
    inMemoryEnv((path) => (path === CONF_PATH ? file : null)),
  );
  return read.ok ? null : read.stderr.trim();
}

/** Returns the reason why an action is out of range, or null. */
export function validateAction(action: Action): string | null {
  switch (action.kind) {
    case 'delay':
      return isWithin(action.ms, 0, MAX_DELAY_MS) ? null : `the delay must be between 0 and ${MAX_DELAY_MS} ms`;
    case 'lose':
      return isWithin(action.share, 0, 1) ? null : 'the loss rate must be between 0 and 1';
    case 'clock':
      return isWithin(action.byMs, -YEAR_MS, YEAR_MS) ? null : 'the clock can jump by at most one year';
    case 'clients':
      return isWithin(action.count, 0, MAX_CLIENTS) ? null : `a run can have at most ${MAX_CLIENTS} clients`;
    case 'move':
      return isWithin(action.slots[0], 0, action.slots[1]) && action.slots[1] < SLOT_COUNT
        ? null
        : `slots must be between 0 and ${SLOT_COUNT - 1}`;
    case 'type':
    case 'visit':
      return action.line.length <= MAX_LINE ? null : `a command can have at most ${MAX_LINE} characters`;
    default:
      return null;
  }
}

function isWithin(value: number, from: number, to: number): boolean {
  return value >= from && value <= to;
}
