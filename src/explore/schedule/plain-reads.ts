/**
 * Skips the schedules that differ from another one only in the position of constant reads. A read is constant if it is
 * a plain SELECT that has returned the same rows in every run. Unlike a comparison of table names, that also holds for
 * views and triggers. A skipped schedule runs after all if one of its reads later returns other rows.
 *
 *   GET ─▶ SELECT ─(within)─▶ rows ─(between)─▶ SELECT ─(within)─▶ rows ─▶ SET
 *
 * A switch `within` a read equals the one before it, because the application runs no code there. It does run code
 * `between` reads, which may use shared variables, so a schedule is skipped only if it has several such switches.
 * The switches before and after a series of reads remain, and show each read the data on both sides of the other actor.
 */
import type { Change, Schedule } from './changes.js';
import type { StepRecord } from './repeatability.js';

/** A search of this size is quick, and also tries the schedules with several switches between reads. */
const SMALL_SEARCH = 200;

export class PlainReads {
  readonly skipped: Schedule[] = [];
  /** `rows` is null once they have differed. */
  private readonly seen = new Map<string, { rows: string | null; runs: number }>();
  private readonly switches = new WeakMap<Change, { readonly isWithin: boolean; readonly queries: string[] }>();
  private isSmall = false;

  /** Takes the steps of a run, and the changes that it offers. */
  observe(steps: readonly StepRecord[], offers: readonly Change[]): void {
    const reads = steps.flatMap(({ trip }) => trip ?? []);
    for (const { query, plainRows = null } of reads) {
      const seen = this.seen.get(query);
      if (seen === undefined) this.seen.set(query, { rows: plainRows, runs: 0 });
      else if (seen.rows !== plainRows) seen.rows = null;
    }
    for (const query of new Set(reads.map((it) => it.query))) this.seen.get(query)!.runs++;
    for (const offer of offers) {
      const [before, after] = [steps[offer.at - 2]?.trip, steps[offer.at - 1]?.trip];
      if (offer.fault !== 'race' || before === undefined || before.actor !== after?.actor) continue;
      this.switches.set(offer, { isWithin: before === after, queries: [before.query, after.query] });
    }
  }

  /** Returns the next schedule to run. `take` supplies new ones, and `count` is the number of cases so far. */
  next(take: () => Schedule | null, count: number): Schedule | null {
    const { skipped } = this;
    const revived = skipped.findIndex((schedule) => !this.isRedundant(schedule));
    if (revived >= 0) return skipped.splice(revived, 1)[0]!;
    for (let schedule = take(); schedule !== null; schedule = take()) {
      if (!this.isRedundant(schedule)) return schedule;
      skipped.push(schedule);
    }
    if (this.isSmall) return null;
    this.isSmall = count + skipped.filter((schedule) => !this.isRedundant(schedule, true)).length <= SMALL_SEARCH;
    return this.isSmall ? this.next(take, count) : null;
  }

  private isRedundant(schedule: Schedule, isSmall = this.isSmall): boolean {
    const readSwitches = schedule
      .flatMap((change) => this.switches.get(change) ?? [])
      .filter(({ queries }) => queries.every((query) => this.isConstant(query)));
    return readSwitches.some(({ isWithin }) => isWithin) || (readSwitches.length > 1 && !isSmall);
  }

  /** A query with a random parameter occurs in only one run, which proves nothing. */
  private isConstant(query: string): boolean {
    const { rows, runs } = this.seen.get(query)!;
    return rows !== null && runs > 1;
  }
}
