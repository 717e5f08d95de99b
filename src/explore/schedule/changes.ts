/** A schedule lists the changes to the default order of the actors. Its name looks like `race@1B,expiry@4`. */

export const SCHEDULE_FAULTS = ['race', 'late-reply', 'expiry', 'pause', 'crash'] as const;
export type ScheduleFault = (typeof SCHEDULE_FAULTS)[number];

export interface Change {
  readonly fault: ScheduleFault;
  /** The number of the step, from 1. */
  readonly at: number;
  /** The actor that runs instead, or after a late reply's command. */
  readonly to?: number;
  /** True if the change only chooses among the serial orders, so that it does not count toward the depth. */
  readonly isSerial?: boolean;
  /** True for a pause that outlasts a long TTL from an actor. */
  readonly isLongStall?: boolean;
}

export type Schedule = readonly Change[];

/**
 * Makes `others()` an ordinary step, at which the actor continues by default. Otherwise each call switches actors, and
 * undoing those switches would use up the depth. The schedules that begin with this change include every order that
 * the search would try without the calls.
 */
export const STAY: Change = { fault: 'race', at: 0, isSerial: true };

const LETTERS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ';
export const MAX_ACTORS = LETTERS.length;
const CHANGE = /^((race|late-reply|pause)@[1-9]\d*[A-Z]|(expiry|pause|crash)@[1-9]\d*)$/;

export function isScheduleFault(fault: string): fault is ScheduleFault {
  return SCHEDULE_FAULTS.some((each) => each === fault);
}

export function letterOf(actor: number): string {
  return LETTERS[actor]!;
}

export function scheduleName(schedule: Schedule): string {
  const names = schedule.map(({ fault, at, to }) =>
    at === STAY.at ? 'stay' : `${fault}@${at}${to === undefined ? '' : letterOf(to)}`,
  );
  return names.join(',') || 'race@1A';
}

/** Returns null if `name` is not a schedule. */
export function parseSchedule(name: string): Schedule | null {
  const parts = name.split(',').map((part) => part.trim());
  if (!parts.every((part, i) => CHANGE.test(part) || (part === 'stay' && i === 0))) return null;
  return parts.map((part) => {
    if (part === 'stay') return STAY;
    const [fault, place] = part.split('@') as [ScheduleFault, string];
    const to = LETTERS.indexOf(place.at(-1)!);
    return { fault, at: Number.parseInt(place, 10), ...(to >= 0 && { to }) };
  });
}

export function onlyReorders(schedule: Schedule): boolean {
  return schedule.every(({ fault }) => fault === 'race' || fault === 'late-reply');
}

export function depthOf(schedule: Schedule): number {
  return schedule.filter(({ isSerial }) => !isSerial).length;
}

/** `stay` counts as half a change, so that schedules with `stay` share the budget with the others. */
export function levelOf(schedule: Schedule): number {
  return 2 * schedule.length - Number(schedule[0] === STAY);
}

/** The schedules that have yet to run, with the fewest changes first. */
export class Frontier {
  /** The index is `levelOf`. A schedule is built when it is taken, because most never are. */
  private readonly levels: { readonly base: Schedule; readonly changes: Change[] }[][] = [];

  constructor(
    private readonly faults: readonly ScheduleFault[],
    private readonly depth: number,
  ) {}

  /** Adds the schedules that extend `base` by one of the changes that its run offered. */
  extend(base: Schedule, offered: readonly Change[]): void {
    const hasRoom = depthOf(base) < this.depth;
    // A run has any number of races, but one other fault.
    const hasFault = base.some(({ fault }) => fault !== 'race');
    const changes = offered.filter(
      ({ fault, at, isSerial }) =>
        at >= (base.at(-1)?.at ?? 0) &&
        (hasRoom || isSerial) &&
        this.faults.includes(fault) &&
        (fault === 'race' || !hasFault),
    );
    // A race is the easiest failure to understand, so it should be the one that is reported.
    changes.sort((a, b) => SCHEDULE_FAULTS.indexOf(a.fault) - SCHEDULE_FAULTS.indexOf(b.fault));
    if (changes.length > 0) (this.levels[levelOf([...base, changes[0]!])] ??= []).push({ base, changes });
  }

  get size(): number {
    return this.levels.flat().reduce((sum, { changes }) => sum + changes.length, 0);
  }

  get hasSerialOrder(): boolean {
    return this.levels.flat().some(({ changes }) => changes.some(({ isSerial }) => isSerial));
  }

  take(): Schedule | null {
    const level = this.levels.find((each) => each?.length > 0);
    if (level === undefined) return null;
    const { base, changes } = level[0]!;
    if (changes.length === 1) level.shift();
    return [...base, changes.shift()!];
  }
}
