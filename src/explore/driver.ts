/** The part of `explore` that depends on the code under test: a JavaScript or Python function, or a program. */
import type { ExploreSummary } from '../embed/public.js';
import type { SeenCommand } from './commands.js';
import type { Extent } from './extent.js';
import type { Run } from './run.js';
import type { ScheduleRunner } from './schedule/runner.js';

/** How a run failed. */
export interface Thrown {
  readonly error: unknown;
  /** `exit` is the failure of a program, whose exit code does not distinguish an assertion from an error. */
  readonly kind: 'assertion' | 'error' | 'hang' | 'exit';
  /** The place in the user's code. It separates assertions with the same message. */
  readonly site?: string | undefined;
  /** True if the option `mayFail` covers the error. */
  readonly isAllowed?: boolean;
  /** True if the search has found the fault itself, without an assertion of the test. */
  readonly isBuiltIn?: boolean;
  /** The pair and its outcome, such as `buy+buy wrong state`. One accept rule covers all cases with this label. */
  readonly label?: string | undefined;
  /** Other failures of the same run, each of which needs its own rule. */
  readonly also?: readonly Thrown[];
  /** Set if the function is still running. Waits a little, and resolves with true if it has ended. */
  readonly hasEnded?: () => Promise<boolean>;
}

/** The advice that depends on whether the user has written a function with actors. */
export const ADVICE = {
  together: 'together()',
  otherServices: 'any service without a relay()',
  relayAddress: 'the address that relay() returns',
  whereToReset: 'at the start of the function',
  ifRunsDiffer:
    'Only Redis is reset between runs, so reset other data at the start of the function. ' +
    'Do one-time work before the search, and keep timers long.',
  ifDefaultOrderFails: 'Create its state inside it.',
  ifSlow: 'If it is only slow, raise timeoutMs. A client cannot reconnect while setTimeout is faked.',
  ifLate: 'Await its reply.',
  ifJobPauses: 'If a job pauses for longer, wait for its effect in the function.',
  ifJobIsNeeded: 'If an actor needs their work, make it wait for the effect, or assert after together().',
  sharedConnection:
    'Actors share a connection, which limits their orders, and WATCH does not protect one from another. ' +
    'If they stand for separate processes, give each its own client.',
};

export interface Wording extends Readonly<typeof ADVICE> {
  readonly tool: string;
  readonly subject: 'function' | 'program' | 'run';
  /** The source text of options. */
  only(name: string): string;
  accept(rules: readonly string[]): string;
  readonly mayFail: string | null;
  readonly allFaults: string;
  /** The advice for a run without commands, one with too many, and one that depends on an earlier run. */
  readonly ifNoCommand: string;
  readonly ifTooLong: string;
  readonly ifUnstable: string;
}

export const FUNCTION_WORDING = {
  ...ADVICE,
  tool: 'explore()',
  subject: 'function',
  allFaults: "set faults to 'all'",
  ifNoCommand:
    'Connect its client to this server or cluster, and wait for the replies. ' +
    'Handshakes and calls of command() do not count, and requests through a relay count only inside together().',
  ifTooLong: 'Write its data before the call.',
  ifUnstable: 'Create its clients and other state inside it, and close them there.',
} as const;

/** Resolves with null if the code passes. A rejection ends the search. `position` names the run, for messages. */
export type Call = (
  run: Pick<Run, 'waitedMs' | 'faultMs'>,
  position: string,
  actors: ScheduleRunner,
) => Promise<Thrown | null>;

export interface Driver {
  readonly wording: Wording;
  readonly call: Call;
  /** Runs the option `check`. */
  readonly check?: Call | undefined;
  /** True if no client outlives a run, so that nothing must recover after a case. */
  readonly isIsolated?: boolean;
  /** Replaces the usual limit on the commands of a run. */
  readonly maxCommands?: number | undefined;
  /** What is wrong with the test itself. */
  warnings?(): string[];
  /** The name of the pair, if the caller compares the ends with those of the serial orders itself. */
  readonly pair?: string;
  /** Collects the accept rules that have matched, if several searches share them. The caller reports the others. */
  readonly usedRules?: Set<string>;
  /** True if the database is known to be reset, so that rows differ between equal runs only in IDs and times. */
  readonly resetsDatabase?: boolean | undefined;
  /** If set, a failure counts only if it replays. Takes one that does not. */
  onUnreplayed?(name: string, thrown: Thrown): void;
  /** Takes the result in place of `warn`, if the caller reports several searches as one. */
  onPassed?(summary: ExploreSummary, extent: Extent): void;
  /** Limits the commands that get faults. */
  selects?(command: SeenCommand | undefined): boolean;
  onCase?(name: string, progress: { done: number; total: number; failed: number }): void;
  /**
   * Watches for events that end the search from outside, until the returned function is called. `interrupt` stops the
   * faults at once, and returns a report that names the running case.
   */
  watch?(interrupt: (reason: string) => string, checkOwned: () => void, position: () => string): () => void;
  warn(message: string): void;
}
