/** Adds up the searches of all pairs. */
import { escapeControls } from '../../../base/text.js';
import { counted } from '../../../tools/user-error.js';
import type { SextetError } from '../../error.js';
import type { ExploreSummary, FailedCase } from '../../public.js';
import { listNames, withNotes } from '../report.js';
import { nameOf, type Pair } from './serial.js';

export interface PairsReport extends ExploreSummary {
  readonly pairs: number;
  readonly hasPassed: boolean;
  readonly hasWarning: boolean;
  readonly isComplete: boolean;
  readonly failures: FailedCase[];
}

const COMPLETE = /The search was complete (at depth \d+)\./;
const CHANGING_READ = /The search ran every case (at depth \d+), but .*\n.*/;
const UNUSED_RELAY = /^No actor used the relay/;
/** The notes that do not limit a search. */
const REMARK = /^(Actors share a|Skipped the orders|Accepted \d|'late-reply' applies|\S+ passed, but ended)/;

export class Findings {
  private readonly passed = new Map<Pair, ExploreSummary>();
  readonly failed = new Map<Pair, SextetError>();
  readonly notes: string[] = [];
  /** The reasons why a bug could have gone unseen. */
  readonly blindSpots: string[] = [];
  private hasWarning = false;

  /** If the database is known to be reset, rows that differ between equal runs only have generated IDs or times. */
  addPassed(pair: Pair, summary: ExploreSummary, hasWarned: boolean, isDatabaseReset: boolean): void {
    const { text, notes } = summary;
    const isExcused = isDatabaseReset && CHANGING_READ.test(text) && notes.every((note) => REMARK.test(note));
    this.hasWarning ||= hasWarned && !isExcused;
    this.passed.set(pair, {
      ...summary,
      text: isExcused ? text.replace(CHANGING_READ, 'The search was complete $1.') : text,
    });
  }

  get failureTexts(): string[] {
    return [...this.failed].map(([pair, { message }]) => `${titleOf(pair)}\n${message}`);
  }

  get count(): number {
    return this.passed.size + this.failed.size;
  }

  report(tool: string, tally: string, scope: string): PairsReport {
    const { failed, count } = this;
    // Only a note that applies to all pairs begins with its own text. A single pair need not use each relay.
    const unusedRelays = this.merge(({ notes }) => notes).filter((note) => UNUSED_RELAY.test(note));
    const blindSpots = [...this.blindSpots, ...unusedRelays];
    const summaries = [...this.passed.values()];
    const total = (field: 'cases' | 'commands'): number => summaries.reduce((sum, each) => sum + each[field], 0);
    const remarks = this.merge((summary) => summary.notes.filter((note) => !UNUSED_RELAY.test(note)));
    const notes = [...blindSpots, ...remarks, ...this.notes];
    const heading = `${tool} raced ${counted(count, 'pair', 'pairs')}`;
    const hasPassed = failed.size === 0;
    const hasWarning = this.hasWarning || blindSpots.length > 0;
    // The lines between a summary's heading and its notes say how far that search got.
    const extents = this.merge((summary) => summary.text.split('\nNote: ')[0]!.split('\n').slice(1)).map((line) =>
      blindSpots.length > 0 ? line.replace(COMPLETE, 'The search was incomplete $1: see the first note.') : line,
    );
    const summary = hasPassed
      ? [`${heading} in ${counted(total('cases'), 'case', 'cases')}, and ${tally}.`, ...extents, scope].join('\n')
      : `${heading}, and ${failed.size} failed: ${listNames([...failed.keys()].map(nameOf))}.`;
    return {
      pairs: count,
      commands: total('commands'),
      cases: total('cases'),
      hasPassed,
      hasWarning,
      isComplete: hasPassed && !hasWarning && summaries.every(({ text }) => COMPLETE.test(text)),
      failures: [...failed].flatMap(([pair, error]) =>
        error.failures!.map((each) => ({ ...each, case: `${nameOf(pair)}:${each.case}` })),
      ),
      notes,
      text: [withNotes(summary, notes), ...this.failureTexts].join('\n\n'),
    };
  }

  /** Returns each line once, and names its pairs unless it applies to all. */
  private merge(linesOf: (summary: ExploreSummary) => string[]): string[] {
    const pairs = new Map<string, string[]>();
    for (const [pair, summary] of this.passed)
      for (const line of linesOf(summary)) pairs.set(line, [...(pairs.get(line) ?? []), nameOf(pair)]);
    return [...pairs].map(([line, names]) => (names.length === this.count ? line : `${listNames(names)}: ${line}`));
  }
}

export function titleOf([a, b]: Pair): string {
  return escapeControls(`=== ${a} (A) with ${b} (B) ===`);
}
