/**
 * Bounds of what may be asked for. Plots and deeds come from links of strangers: nobody's browser shall stand still
 * because of one. The form of a link is checked where it is read (link.ts); here it is what the values mean.
 */
import type { Lesson } from '../lessons/lesson.js';
import { parseCommandLine } from '../../node/config/command-line.js';
import { inMemoryEnv } from '../../node/config/env.js';
import { SLOT_COUNT } from '../../slots/slot-set.js';
import { MAX_CLIENTS, MAX_NODES } from './link.js';
import type { Deed, Plot } from './terms.js';

export const LAST_MOMENT_MS = 3_600_000;
const MAX_STEPS = 2000;
const MAX_LINE = 4096;
const MAX_DELAY_MS = 60_000;
const YEAR_MS = 365 * 86_400_000;
const CONF_PATH = '/plot.conf';

/** Directives that a plot may set: those by which a cluster behaves in another way, and none that its world needs. */
// biome-ignore format: a table
const OPEN_DIRECTIVES = [
  'cluster-node-timeout ', 'cluster-replica-', 'cluster-migration-barrier ', 'cluster-allow-', 'cluster-require-',
  'repl-', 'min-replicas-', 'append', 'save ', 'maxmemory', 'notify-keyspace-events ',
];

/** Says what is wrong with a plot; null: it can be played. */
export function faultInPlot(plot: Plot, lessons: readonly Lesson[]): string | null {
  const { primaries, replicasEach, loners, clients, steps, lesson } = plot;
  const nodes = primaries * (1 + replicasEach) + loners;
  if (![plot.seed, primaries, replicasEach, loners, clients].every((count) => Number.isInteger(count) && count >= 0))
    return 'a seed, nodes and clients are whole numbers';
  if (nodes < 1 || nodes > MAX_NODES) return `a run has 1 to ${MAX_NODES} nodes, not ${nodes}`;
  if (clients > MAX_CLIENTS) return `a run has up to ${MAX_CLIENTS} clients, not ${clients}`;
  if (steps.length > MAX_STEPS) return `a run has up to ${MAX_STEPS} deeds, not ${steps.length}`;
  if (lesson !== null && !lessons.some(({ name }) => name === lesson)) return `there is no lesson "${lesson}"`;
  const isInOrder = steps.every(({ atMs }, i) => atMs >= (steps[i - 1]?.atMs ?? 0) && atMs <= LAST_MOMENT_MS);
  if (!isInOrder) return 'deeds are in order of time, within the first hour';
  return faultInConf(plot.conf);
}

function faultInConf(conf: readonly string[]): string | null {
  const isOpen = (line: string) => OPEN_DIRECTIVES.some((start) => line.startsWith(start));
  const closed = conf.find((line) => !isOpen(line) || line.length > MAX_LINE || line.includes('\n'));
  if (closed !== undefined) return `"${closed.slice(0, 80)}" cannot be set here`;
  const file = Buffer.from(conf.join('\n'));
  const read = parseCommandLine(
    [CONF_PATH],
    inMemoryEnv((path) => (path === CONF_PATH ? file : null)),
  );
  return read.ok ? null : read.stderr.trim();
}

/** Says why a deed asks for too much, or for nothing that can be; null: it does not. */
export function excessOf(deed: Deed): string | null {
  switch (deed.kind) {
    case 'delay':
      return isWithin(deed.ms, 0, MAX_DELAY_MS) ? null : `a delay is up to ${MAX_DELAY_MS} ms`;
    case 'lose':
      return isWithin(deed.share, 0, 1) ? null : 'a share is a number from 0 to 1';
    case 'clock':
      return isWithin(deed.byMs, -YEAR_MS, YEAR_MS) ? null : 'a clock jumps by a year at most';
    case 'clients':
      return isWithin(deed.count, 0, MAX_CLIENTS) ? null : `a run has up to ${MAX_CLIENTS} clients`;
    case 'move':
      return isWithin(deed.slots[0], 0, deed.slots[1]) && deed.slots[1] < SLOT_COUNT
        ? null
        : `slots are from 0 to ${SLOT_COUNT - 1}`;
    case 'type':
    case 'visit':
      return deed.line.length <= MAX_LINE ? null : `a line has up to ${MAX_LINE} letters`;
    default:
      return null;
  }
}

function isWithin(value: number, from: number, to: number): boolean {
  return value >= from && value <= to;
}
