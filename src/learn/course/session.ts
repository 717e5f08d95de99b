/**
 * One run of one stage: its ports and directory, the current expectation, and the waits.
 *
 * A slow machine must not fail a correct node. A stage therefore waits for what must happen, and checks what must not
 * happen after a barrier (`Peer.settle`). A crash or a malformed packet ends whichever wait is in progress.
 */
import type { NodeLine } from '../../parsers/cluster-nodes.js';
import { counted } from '../../system/user-error.js';
import { pause, until, within } from '../../system/wait.js';
import { Trace } from './trace.js';

const POLL_MS = 40;
/** A node may read its clock only once per tick. */
const TICK_MS = 100;

export interface RunningProgram {
  /** The end of stdout and stderr. */
  readonly output: string;
  readonly outputLength: number;
  readonly exited: Promise<number | NodeJS.Signals>;
  onOutput: (text: string) => void;
  prepareSuspension(): void;
  setSuspended(isSuspended: boolean): void;
  end(signal: NodeJS.Signals): Promise<void>;
}

/** A SET that `node` acknowledged in a minority, and that its successor lacks. */
export interface LostWrite {
  readonly node: string;
  readonly key: string;
  readonly value: string;
}

export interface GradingOptions {
  readonly command: readonly string[];
  /** The command that starts sextet-server. */
  readonly serverCommand: readonly string[];
  /** The limit of each wait. */
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  launch(command: readonly string[]): RunningProgram;
}

export type FailureKind = 'rule' | 'packet' | 'start' | 'crash' | 'hang' | 'flood';

/** The message says what the node did. `why` replaces the reason of the current expectation. */
export class StageFailure extends Error {
  constructor(
    found: string,
    readonly kind: FailureKind = 'rule',
    readonly why: string | null = null,
  ) {
    super(found);
  }
}

/** True, or a sentence about what the node did instead. */
export type Finding = true | string;

export class Session {
  readonly trace = new Trace();
  /** The student's processes, including those that the stage has killed. */
  readonly programs: { readonly name: string; readonly program: RunningProgram }[] = [];
  /** The nodes that are running. A failure report compares their views. */
  readonly running = new Set<{ readonly name: string; view(): Promise<NodeLine[]> }>();
  /** Who was cut off and who claimed the slot, in a stage with partitions. */
  readonly timeline: string[] = [];
  readonly lostWrites: LostWrite[] = [];
  readonly cleanups: (() => unknown)[] = [];
  /** Counts the clusters of this stage. */
  clusterNumber = 1;
  private readonly ports: readonly number[];
  expectation: { expected: string; why: string; ruleStage?: number | undefined } = { expected: '', why: '' };
  /** The earlier stage whose steps are being repeated as a setup. */
  setupStage: number | undefined;
  /** Ends the stage from outside its own flow. The first error counts. */
  abort: (error: unknown) => void = () => {};
  private readonly aborted = new Promise<never>((_, reject) => (this.abort = reject));

  constructor(
    readonly options: GradingOptions,
    readonly directory: string,
    readonly freePorts: number[],
  ) {
    this.aborted.catch(() => {}); // the next wait reports it
    this.ports = [...freePorts];
  }

  async cleanUp(): Promise<void> {
    await Promise.all(this.cleanups.splice(0).map((cleanup) => cleanup()));
  }

  /** Runs each script with new members, for rules that need another nodes.conf or another node timeout. */
  async runClusters(...scripts: ((session: Session) => Promise<void>)[]): Promise<void> {
    for (const [i, script] of scripts.entries()) {
      if (i > 0) {
        await this.cleanUp();
        this.clusterNumber++;
        this.programs.length = 0;
        this.freePorts.splice(0, Infinity, ...this.ports);
        this.trace.reset();
        this.trace.add('The grader starts a new cluster.');
      }
      await script(this);
    }
  }

  /** States what the following checks are about. `ruleStage` is an earlier stage that has the rule and its lesson. */
  expect(expected: string, why: string, ruleStage = this.setupStage): void {
    this.expectation = { expected, why, ruleStage };
    this.trace.record(`Expected: ${expected}`);
  }

  check(finding: Finding): void {
    if (finding !== true) throw new StageFailure(finding);
  }

  /** Call this after `event`, with a time from before its cause. Load can then only lengthen the measured delay. */
  checkDelay(event: string, startedAt: number, atLeastMs: number): void {
    const elapsedMs = Math.round(performance.now() - startedAt);
    this.check(elapsedMs >= atLeastMs - TICK_MS || `${event} after ${elapsedMs} ms instead of ${atLeastMs} or more.`);
  }

  /** `protocolMs` is the time that the protocol itself may need, such as a node timeout. */
  async eventually(look: () => Finding | Promise<Finding>, protocolMs = 0, kind: FailureKind = 'rule'): Promise<void> {
    const atMostMs = this.options.timeoutMs + protocolMs;
    let finding: Finding = '';
    const poll = async () => ((finding = await this.guard(look())) === true ? true : null);
    if (await until(poll, { everyMs: POLL_MS, atMostMs })) return;
    throw new StageFailure(`${finding} The grader waited for ${seconds(atMostMs)}.`, kind);
  }

  /** Waits for the answer to `request`, which must not resolve to null. */
  async answer<T>(request: string, promise: Promise<T>): Promise<T> {
    const { timeoutMs } = this.options;
    const result = await within(timeoutMs, this.guard(promise));
    if (result !== null) return result;
    const why =
      'A silent node counts as failed. Look for a missing or short reply, an endless loop or a blocking call.';
    throw new StageFailure(`${request} got no complete answer in ${seconds(timeoutMs)}.`, 'hang', why);
  }

  /** A crash closes the sockets before its exit code arrives, and is the better explanation. */
  async connectionLost(found: string): Promise<never> {
    await this.pause(1000);
    throw new StageFailure(found);
  }

  pause(ms: number): Promise<void> {
    return this.guard(pause(ms));
  }

  private guard<T>(value: T | Promise<T>): Promise<T> {
    return Promise.race([this.aborted, value]);
  }
}

function seconds(ms: number): string {
  return counted(Math.round(ms / 1000), 'second', 'seconds');
}
