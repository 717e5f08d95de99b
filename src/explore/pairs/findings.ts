/** Adds up the searches of all pairs. */
import { escapeControls } from '../../base/text.js';
import { counted } from '../../system/user-error.js';
import type { SextetError } from '../../embed/error.js';
import type { ExploreSummary, FailedCase } from '../../embed/public.js';
import { describeExtent, type Extent, isLimited, unusedRelayNote } from '../extent.js';
import { listNames, withNotes } from '../report.js';
import { nameOf, type Pair } from './serial.js';

export interface PairsReport extends Omit<ExploreSummary, 'complete'> {
  /** The pairs that have a verdict: those that were raced, and those that cannot affect each other. */
  readonly pairs: number;
  readonly hasPassed: boolean;
  /** True if the search could have missed a bug. */
  readonly hasGaps: boolean;
  /** The unusual replies and states that fail no pair. They are among the notes too. */
  readonly warnings: string[];
  /** True if a pair has left a wrong state. */
  readonly hasWrongState: boolean;
  readonly isComplete: boolean;
  readonly failures: FailedCase[];
}

interface PassedPair extends ExploreSummary {
  readonly extent: Extent;
}

export class Findings {
  readonly passed = new Map<Pair, PassedPair>();
  readonly failed = new Map<Pair, SextetError>();
  readonly independent: Pair[] = [];
  readonly notes: string[] = [];
  readonly warnings: string[] = [];
  hasWrongState = false;
  /** True if a warning shows what may well be a bug, so that the search is not complete. */
  hasDoubt = false;
  /** The reasons why a bug could have gone unseen. */
  readonly blindSpots: string[] = [];

  get failureTexts(): string[] {
    return [...this.failed].map(([pair, { message }]) => `${titleOf(pair)}\n${message}`);
  }

  get count(): number {
    return this.passed.size + this.failed.size;
  }

  report({ tool, scope, relayAddress }: Record<'tool' | 'scope' | 'relayAddress', string>, tally: string): PairsReport {
    const { failed, count, warnings } = this;
    const blindSpots = [...this.blindSpots, ...this.unusedRelays.map((name) => unusedRelayNote(name, relayAddress))];
    const summaries = [...this.passed.values()];
    const total = (field: 'cases' | 'commands'): number => summaries.reduce((sum, each) => sum + each[field], 0);
    const remarks = this.merge((summary) => summary.notes);
    const notes = [...blindSpots, ...remarks, ...this.notes, ...warnings];
    const heading = `${tool} raced ${counted(count, 'pair', 'pairs')}`;
    const hasPassed = failed.size === 0;
    const isInDoubt = blindSpots.length > 0 || this.hasDoubt;
    const hasGaps = isInDoubt || summaries.some(({ extent }) => isLimited(extent));
    const extents = this.merge(({ extent }) => describeExtent(isInDoubt ? { ...extent, hasGaps: true } : extent));
    const caveat = warnings.length > 0 ? ` The notes have ${counted(warnings.length, 'warning', 'warnings')}.` : '';
    const passed = `${heading} in ${counted(total('cases'), 'case', 'cases')}, and ${tally}.${caveat}`;
    const summary = hasPassed
      ? [passed, ...extents, scope].join('\n')
      : `${heading}, and ${failed.size} failed: ${listNames([...failed.keys()].map(nameOf))}.`;
    return {
      pairs: count + this.independent.length,
      commands: total('commands'),
      cases: total('cases'),
      hasPassed,
      hasGaps,
      warnings,
      hasWrongState: this.hasWrongState,
      isComplete: hasPassed && !hasGaps && summaries.every(({ complete }) => complete),
      failures: [...failed].flatMap(([pair, error]) =>
        error.failures!.map((each) => ({ ...each, case: `${nameOf(pair)}:${each.case}` })),
      ),
      notes,
      text: [withNotes(summary, notes), ...this.failureTexts].join('\n\n'),
    };
  }

  /** The relays that no pair has used. A single pair need not use each relay. */
  private get unusedRelays(): string[] {
    const names = [...this.passed.values()].flatMap(({ extent }) => extent.unusedRelays);
    return [...new Set(names)].filter((name) => names.filter((each) => each === name).length === this.count);
  }

  /** Returns each line once, and names its pairs unless it applies to all. */
  private merge(linesOf: (summary: PassedPair) => readonly string[]): string[] {
    const pairs = new Map<string, string[]>();
    for (const [pair, summary] of this.passed)
      for (const line of linesOf(summary)) pairs.set(line, [...(pairs.get(line) ?? []), nameOf(pair)]);
    return [...pairs].map(([line, names]) => (names.length === this.count ? line : `${listNames(names)}: ${line}`));
  }
}

export function titleOf([a, b]: Pair): string {
  return escapeControls(`=== ${a} (A) with ${b} (B) ===`);
}
