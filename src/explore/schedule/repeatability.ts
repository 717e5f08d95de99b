/**
 * Notices runs that differ although their order is the same. The usual cause is a database that the function does not
 * reset. The cases then start from other data than the test's author had in mind, and the search proves little.
 */
import { type Schedule, scheduleName } from './changes.js';

export interface StepRecord {
  readonly text: string;
  /** Must be equal in equal runs: the actor, the names of the commands, and the number of rows. */
  readonly shape: string;
  /** Arguments and rows, which may also differ because they are random. */
  readonly data: string;
  /** A statement with its parameters, and the stored rows that it returned. */
  readonly read?: { readonly query: string; readonly rows: string | undefined };
  /** The steps of a relayed request and of its reply share this object. */
  readonly trip?: RoundTrip | undefined;
}

export interface RoundTrip {
  readonly actor: number;
  readonly query: string;
  /** An exact digest of the rows, if the request was a plain read that did not wait for a lock. */
  readonly plainRows: string | undefined;
}

type Steps = readonly StepRecord[];

/** A time in seconds can change after the first run and then stay, just like data that was not reset. */
export function withoutTimes(text: string): string {
  return text.replace(/\d\d:\d\d(:\d\d)?|\d{7,}/g, '');
}

export class Repeatability {
  /** The first difference, as a clause. */
  difference: string | null;
  private readonly runs = new Map<string, Steps>();

  /** Takes two runs in the default order. */
  constructor(
    private readonly first: Steps,
    private readonly second: Steps,
  ) {
    this.difference = compare(first, second, Math.max(first.length, second.length), 'the second run');
    this.add([], second);
  }

  add(schedule: Schedule, steps: Steps): void {
    this.runs.set(scheduleName(schedule), steps);
  }

  /** Up to its last change, a case must repeat the run that has offered that change. */
  differenceIn(schedule: Schedule, steps: Steps): string | null {
    const base = this.runs.get(scheduleName(schedule.slice(0, -1)))!;
    return compare(base, steps, schedule.at(-1)!.at - 1, scheduleName(schedule));
  }

  /** The first step at which the same query returned other rows. They may hold new IDs, or a counter that goes on. */
  get changingRead(): string | null {
    const i = this.second.findIndex(({ read }, at) => {
      const before = this.first[at]?.read;
      return read?.query === before?.query && read?.rows !== before?.rows;
    });
    return i < 0 ? null : `step ${i + 1} (${this.second[i]!.text})`;
  }

  /** Data that changes in every run may be IDs. Data that changes only once was left behind by the first run. */
  async checkData(runDefault: () => Promise<Steps>): Promise<void> {
    const { first, second } = this;
    const changed = [...second.keys()].filter((i) => first[i]?.data !== second[i]!.data);
    if (this.difference !== null || changed.length === 0) return;
    await runDefault(); // replaces what the last case has left behind
    const last = await runDefault();
    const i = changed.find((each) => last[each]?.data === second[each]!.data);
    if (i !== undefined) this.difference = `step ${i + 1} (${second[i]!.text}) had other data in the first run`;
  }
}

function compare(earlier: Steps, later: Steps, count: number, name: string): string | null {
  for (let i = 0; i < count; i++) {
    if (earlier[i]?.shape === later[i]?.shape) continue;
    const [before, after] = [earlier[i], later[i]].map((step) => (step ? `"${step.text}"` : 'missing'));
    return `step ${i + 1} was ${before} at first, and ${after} in ${name}`;
  }
  return null;
}
