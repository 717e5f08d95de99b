/** `copy --follow` and `--cutover`: runs sessions (follow-session.ts) until a stop or the end of the cutover. */
import { quote } from '../../base/quoting.js';
import { Interrupted } from '../net/errors.js';
import { acquireLock } from '../running/named-lock.js';
import { UserError } from '../user-error.js';
import { pause } from '../wait.js';
import { Comparer, type Comparison } from './compare.js';
import { Deployment, type Location } from '../net/deployment.js';
import { FollowSession } from './follow-session.js';
import { type FollowState, loadState, newState, saveState } from './follow-state.js';
import { readLibraries, unionOf } from './functions.js';
import type { Job } from './job.js';
import { scanKeys, selectKeys } from './key-reader.js';

export interface FollowOptions {
  readonly statePath: string;
  /** Describes the source, the target and the filters, without passwords. */
  readonly description: string;
  /** For a cutover: the time for which the source stays paused after the verification. Otherwise null. */
  readonly cutoverHoldMs: number | null;
  /** Mirrors a source that has restarted without its data, instead of stopping. */
  readonly acceptsLoss: boolean;
  readonly signal: AbortSignal;
  onPhase(phase: 'connecting' | 'copying' | 'following' | 'cutover', lagBytes: number | null): void;
}

const IDLE_MS = 20;
const RETRY_DELAY_MS = { first: 100, most: 2000 };
/** A cutover starts once a round takes less than this, so that the pause before the verification is short. */
const CAUGHT_UP_MS = 1000;
/** The pause is renewed during the cutover. If this process dies, the source accepts writes again after this time. */
const PAUSE_LEASE_MS = 10_000;
const TTL_TOLERANCE_MS = 1000;

export class Follower {
  private state: FollowState | null;
  private readonly earlierProblems: number;

  constructor(
    private readonly source: Location,
    private readonly target: Location,
    private readonly job: Job,
    private readonly options: FollowOptions,
  ) {
    this.state = loadState(options.statePath, options.description);
    this.earlierProblems = this.state?.problems ?? 0;
  }

  /** The number of things that could not be copied, including those of earlier runs. */
  get problems(): number {
    return this.earlierProblems + this.job.report.problems;
  }

  /** Returns the verification of a cutover, or null if the signal has stopped it. */
  async run(): Promise<Comparison | null> {
    // Two followers would replay the same commands.
    const lock = await acquireLock(`copy ${this.options.description}`, (caller) => caller.end());
    if (lock === null) throw new UserError('Another process is already running this copy. Stop it first.');
    return this.runSessions().finally(() => lock.drop());
  }

  private async runSessions(): Promise<Comparison | null> {
    const { signal } = this.options;
    const retry = { delayMs: RETRY_DELAY_MS.first, reason: '' };
    while (!signal.aborted) {
      try {
        return await this.connectAndFollow(() => Object.assign(retry, { delayMs: RETRY_DELAY_MS.first, reason: '' }));
      } catch (error) {
        if (signal.aborted && error instanceof UserError) break;
        // Before the first contact, an unreachable server is more likely a wrong address than an outage.
        if (!(error instanceof Interrupted) || this.state === null) throw error;
        if (error.message !== retry.reason) this.job.report.note(`${error.message.replace(/\.$/, '')}. Reconnecting.`);
        retry.reason = error.message;
        this.options.onPhase('connecting', null);
        await pause(retry.delayMs);
        retry.delayMs = Math.min(2 * retry.delayMs, RETRY_DELAY_MS.most);
      }
    }
    return null;
  }

  private async connectAndFollow(onFollowing: () => void): Promise<Comparison | null> {
    const { options, job } = this;
    const opened: { close(): void }[] = [];
    const closeAll = (): void => {
      for (const one of opened) one.close();
    };
    try {
      const source = await Deployment.open(this.source, this.state?.sourceNodes);
      opened.push(source);
      const target = await Deployment.open(this.target, this.state?.targetNodes);
      opened.push(target);
      const state = (this.state ??= newState(options.description, await isUnused(target, job)));
      const save = (): Promise<void> => saveState(options.statePath, Object.assign(state, { problems: this.problems }));
      const session = new FollowSession(
        source,
        target,
        { ...job, existing: 'replace' },
        state,
        save,
        options.acceptsLoss,
      );
      opened.push(session);
      options.onPhase('copying', null);
      options.signal.addEventListener('abort', closeAll);
      options.signal.throwIfAborted();
      await session.start();
      options.signal.removeEventListener('abort', closeAll); // from here on, a stop lets the round finish
      return await this.follow(session, onFollowing);
    } catch (error) {
      if (options.signal.aborted && error === options.signal.reason) return null;
      throw error;
    } finally {
      options.signal.removeEventListener('abort', closeAll);
      closeAll();
    }
  }

  private async follow(session: FollowSession, onFollowing: () => void): Promise<Comparison | null> {
    const { signal, cutoverHoldMs, onPhase } = this.options;
    while (!signal.aborted) {
      const startedAt = performance.now();
      const hadWork = await session.round();
      onFollowing();
      onPhase('following', session.lagBytes);
      if (cutoverHoldMs !== null && performance.now() - startedAt < CAUGHT_UP_MS)
        return this.cutOver(session, cutoverHoldMs);
      if (!hadWork) await pause(IDLE_MS);
    }
    await session.round();
    return null;
  }

  /** Pauses writes at the source, waits for zero lag and compares. The source stays paused only if all is equal. */
  private async cutOver(session: FollowSession, holdMs: number): Promise<Comparison | null> {
    const { source, target } = session;
    const { signal, onPhase } = this.options;
    const pauseFor = (ms: number): Promise<unknown> =>
      source.onPrimaries((link) => link.call('CLIENT', 'PAUSE', ms, 'WRITE'));
    let renewedAt = performance.now();
    let hasLapsed = false;
    const renew = async (): Promise<void> => {
      await pauseFor(PAUSE_LEASE_MS);
      hasLapsed ||= performance.now() - renewedAt >= PAUSE_LEASE_MS;
      renewedAt = performance.now();
    };
    const renewal = setInterval(() => renew().catch(() => (hasLapsed = true)), PAUSE_LEASE_MS / 10);
    let isDone = false;
    try {
      onPhase('cutover', null);
      await renew();
      // Notifications have no offset, so a feed without one counts as drained after two quiet rounds.
      for (let quiet = 0; quiet < 2 && !signal.aborted; ) {
        await pause(IDLE_MS);
        quiet = (await session.round()) || !(await session.isInStep()) ? 0 : quiet + 1;
      }
      const compareOptions = {
        selection: this.job.selection,
        rechecks: 1,
        pauseMs: IDLE_MS,
        ttlToleranceMs: TTL_TOLERANCE_MS,
      };
      const onProgress = (): void => signal.throwIfAborted();
      onProgress();
      const comparison = await new Comparer(source, target, { ...compareOptions, onProgress }).compare();
      await renew();
      if (hasLapsed || (await session.round()))
        throw new Interrupted('The source has accepted writes during the cutover.');
      isDone = comparison.differences.length === 0;
      if (isDone) await pauseFor(holdMs);
      return comparison;
    } finally {
      clearInterval(renewal);
      if (!isDone) await source.onPrimaries((link) => link.ask('CLIENT', 'UNPAUSE')).catch(() => {});
    }
  }
}

/** Returns true if the target has no selected key and no library. Throws if it has a key that may not be replaced. */
async function isUnused(target: Deployment, job: Job): Promise<boolean> {
  for (const database of (await target.keyCounts()).keys()) {
    if (job.selection.sourceOf(database) === null) continue;
    for await (const all of scanKeys(target, database)) {
      const [key] = await selectKeys(target, database, all, job.selection);
      if (key === undefined) continue;
      if (job.existing === 'replace') return false;
      throw new UserError(
        `The target already has keys, such as ${quote(key.subarray(0, 100))}. Use --replace to let the copy overwrite keys.`,
      );
    }
  }
  const [library] = job.selection.hasFunctions ? unionOf(await readLibraries(target)).keys() : [];
  if (library === undefined || job.existing === 'replace') return library === undefined;
  throw new UserError(
    `The target already has the function library ${library}. Use --replace to let the copy overwrite it.`,
  );
}
