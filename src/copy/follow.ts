/** `copy --follow` and `--cutover`: gives events to the state machine (core/follower.ts) and performs its effects. */
import type { Timer } from '../base/host.js';
import { quote } from '../base/quoting.js';
import { type FollowState, formatState, newState, parseState } from './core/follow-state.js';
import { Follower, type FollowerSettings } from './core/follower.js';
import type { Plan } from './core/plan.js';
import type { Effect, Event, Outcome, Status } from './core/protocol.js';
import type { Definition } from '../modules/module.js';
import { REAL_HOST } from '../client/client-host.js';
import { countKeys } from '../client/databases.js';
import { Deployment, type Location } from '../client/deployment.js';
import { Interrupted } from '../client/errors.js';
import { UserError } from '../system/user-error.js';
import type { Comparison } from './compare.js';
import { copiesDefinitions, distinctDefinitions, readAuxRecords, stopTimers } from './definitions.js';
import { FollowSession } from './follow-session.js';
import type { Claim, FollowStore } from './follow-store.js';
import { readLibraries, unionOf } from './functions.js';
import { databasesOf, type Job, withPlan } from './job.js';
import { scanKeys, selectKeys } from './key-reader.js';
import { OwnedKeys } from './owned-keys.js';
import { makePlan } from './preflight.js';
import { randomId } from './random-id.js';
import { SessionName } from './session-name.js';
import { readStatuses } from './statuses.js';
import { waitForReplicas } from './target-guard.js';
import { checkBeforeFlush, flush } from './transfer.js';

export interface FollowOptions extends FollowerSettings {
  readonly store: FollowStore;
  /** Describes the source, the target and the filters, without passwords. */
  readonly description: string;
  readonly signal: AbortSignal;
  onStatus(status: Status): void;
}

export interface FollowResult {
  readonly outcome: Exclude<Outcome, 'failed'>;
  /** The verification of a cutover, if it has come that far. */
  readonly comparison: Comparison | null;
  /** The time for which the source stays paused from now on, if the outcome is `verified`. */
  readonly holdLeftMs: number;
  /** The number of things that could not be copied, including those of earlier runs. */
  readonly problems: number;
}

export class FollowRunner {
  private readonly state: FollowState;
  private readonly machine: Follower;
  private readonly earlierProblems: number;
  private readonly host;
  private owned: OwnedKeys | null = null;
  private session: FollowSession | null = null;
  /** The deployments of the session, from the moment that they are open. */
  private opened: Deployment[] = [];
  private reminder: Timer | null = null;
  private wake: () => void = () => {};
  private isAbandoned = false;
  private comparison: Comparison | null = null;
  /** What `stop-timers` undoes. The job knows which commands the target refuses. */
  private timers: { readonly definitions: readonly Definition[]; readonly job: Job } | null = null;
  private outcome: Outcome | null = null;
  private holdLeftMs = 0;

  constructor(
    private readonly source: Location,
    private readonly target: Location,
    private readonly job: Job,
    private readonly options: FollowOptions,
  ) {
    this.host = source.host ?? REAL_HOST;
    this.state = loadState(options) ?? newState(options.description, job.flushesTarget === true);
    this.state.id ||= randomId(this.host);
    this.earlierProblems = this.state.problems;
    this.machine = new Follower(this.state, options);
  }

  /** Returns the plan without changing anything, for a dry run. */
  async plan(): Promise<Plan> {
    return (await this.openAndPlan().finally(() => this.disconnect())).plan;
  }

  async run(claim?: Claim): Promise<FollowResult> {
    const { signal } = this.options;
    const stop = (): void => void this.dispatch({ kind: 'stop' });
    signal.addEventListener('abort', stop);
    if (signal.aborted) stop();
    let failure: unknown = null;
    for (let event: Event | null = { kind: 'start' }; this.outcome === null; ) {
      try {
        if (event === null) throw new Error('the follower waits for an effect without a result');
        if ('survey' in event) await claim?.(event.survey);
        event = await this.dispatch(event);
      } catch (error) {
        failure = error;
        const reason = error instanceof Error ? error.message : String(error);
        event = { kind: 'failed', reason, isTransient: error instanceof Interrupted };
      }
    }
    signal.removeEventListener('abort', stop);
    if (this.outcome === 'failed') throw failure;
    const { outcome, holdLeftMs, problems } = this;
    const hasVerdict = outcome === 'verified' || outcome === 'different';
    return { outcome, comparison: hasVerdict ? this.comparison : null, holdLeftMs, problems };
  }

  private get problems(): number {
    return this.earlierProblems + this.job.report.problems;
  }

  /** Returns the result of the last effect. */
  private async dispatch(event: Event): Promise<Event | null> {
    let result: Event | null = null;
    for (const effect of this.machine.step(event, this.host.monotonicMs()))
      result = (await this.perform(effect)) ?? null;
    return result;
  }

  private async perform(effect: Effect): Promise<Event | undefined> {
    const { report } = this.job;
    switch (effect.kind) {
      case 'connect':
        return { kind: 'connected', survey: await (await this.connect()).survey(false) };
      case 'save':
        this.owned?.sync();
        this.state.problems = this.problems;
        return void (await this.options.store.save(formatState(this.state)));
      case 'forget-deleted':
        return void this.owned?.settleDeletions(true);
      case 'sleep':
        await this.sleep(effect.ms);
        return { kind: 'woke' };
      case 'wake':
        return void this.wake();
      case 'remind':
        // A renewal that fails needs no report of its own: the lease lapses, and the next pause meets the same error.
        this.reminder = this.host.after(effect.ms, () => void this.renewLease().catch(ignoreUserError));
        return undefined;
      case 'abandon':
        this.isAbandoned = true;
        return void this.closeDeployments();
      case 'disconnect':
        return void this.disconnect();
      case 'stop-timers':
        return void (await this.stopTimers());
      case 'note':
        return void report.note(effect.text);
      case 'problem':
        return void report.problem({ database: 0, key: null, reason: effect.text });
      case 'status':
        return void this.options.onStatus(effect.status);
      case 'fail':
        throw new (effect.isTransient ? Interrupted : UserError)(effect.reason);
      case 'finish':
        this.holdLeftMs = effect.holdLeftMs ?? 0;
        return void (this.outcome = effect.outcome);
      default:
        return this.performInSession(effect, this.session as FollowSession);
    }
  }

  private async performInSession(effect: SessionEffect, session: FollowSession): Promise<Event | undefined> {
    const { report } = this.job;
    switch (effect.kind) {
      case 'count-losses':
        return { kind: 'losses-counted', losses: await session.mirror.countLosses() };
      case 'open-feeds':
        return session.openFeeds(effect.from);
      case 'flush-target':
        await flush(session.target);
        return { kind: 'flushed' };
      case 'adopt-keys':
        return void (await session.mirror.adoptKeys());
      case 'copy':
        await session.copy();
        return { kind: 'copied' };
      case 'take-changes':
        return { kind: 'changes-taken', ...session.takeChanges() };
      case 'apply':
        return { kind: 'applied', ...(await session.apply(effect.audits, effect.movedSlots)) };
      case 'survey':
        return { kind: 'surveyed', survey: await session.survey(effect.isThorough) };
      case 'wait-for-replicas':
        return {
          kind: 'replicas-waited',
          isConfirmed: await waitForReplicas(session.target, this.state.written, report),
        };
      case 'acknowledge':
        return void session.acknowledge(effect.offsets, this.state.checkpoints);
      case 'inspect-fence':
        return { kind: 'fence-inspected', nodes: await session.fence.inspect() };
      case 'check-target': {
        const target = await readStatuses(session.target);
        session.fence.checkConnections();
        return { kind: 'target-checked', target };
      }
      case 'pause':
        await session.fence.pause(effect.ms, effect.hasReplicas);
        return { kind: 'paused', effect };
      case 'unpause':
        for (const node of await session.fence.unpause()) report.note(`${node} has not confirmed CLIENT UNPAUSE.`);
        return undefined;
      case 'compare': {
        this.comparison = await session.compare();
        const isEqual = this.comparison.differences.length + this.comparison.unlisted === 0;
        return { kind: 'compared', isEqual, timedLabels: session.mirror.timedDefinitions.map(({ label }) => label) };
      }
      case 'start-timers':
        this.timers = { definitions: session.mirror.timedDefinitions, job: session.job };
        await session.mirror.startTimers(effect);
        return { kind: 'timers-started' };
      default:
        return effect satisfies never;
    }
  }

  /** The session's connections may be the reason for which the cutover has failed. */
  private async stopTimers(): Promise<void> {
    if (this.timers === null) return;
    const { definitions, job } = this.timers;
    this.timers = null;
    try {
      const target = await Deployment.open(this.target, this.state.targetNodes);
      const name = this.newSessionName();
      await target
        .prepareLinks((link) => name.takeOver(link))
        .then(() => stopTimers(target, definitions, job))
        .finally(() => target.close());
    } catch (error) {
      if (!(error instanceof UserError)) throw error;
      job.report.note(
        'A TEMPORARY index of the target may be missing, or may delete its documents, until the copy has run again. ' +
          error.message,
      );
    }
  }

  private async renewLease(): Promise<void> {
    const { session } = this;
    const paused = await this.dispatch({ kind: 'lease-due' });
    if (paused !== null && session === this.session) await this.dispatch(paused);
  }

  private sleep(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.host.after(ms, resolve);
      this.wake = () => {
        timer.cancel();
        resolve();
      };
    });
  }

  private async openAndPlan(): Promise<{ source: Deployment; target: Deployment; plan: Plan }> {
    const { state, job } = this;
    const open = async (location: Location, nodes: FollowState['sourceNodes']): Promise<Deployment> => {
      const deployment = await Deployment.open(location, nodes);
      this.opened.push(deployment);
      if (this.isAbandoned) throw new Interrupted('The copy was stopped.');
      return deployment;
    };
    const source = await open(this.source, state.sourceNodes);
    const target = await open(this.target, state.targetNodes);
    const request = { ...job, flushesTarget: state.needsFlush };
    const mode = this.options.holdMs === null ? 'follow' : 'cutover';
    const plan = await makePlan(source, target, { ...request, existing: 'replace' }, mode);
    if (state.read.length === 0 && job.existing !== 'replace' && !state.needsFlush) await refuseUsedTarget(target, job);
    if (plan.needsDryRun)
      await checkBeforeFlush(target, withPlan(request, plan), (transfer) => transfer.fromPrimaries(source));
    return { source, target, plan };
  }

  private async connect(): Promise<FollowSession> {
    const { state, options } = this;
    const { source, target, plan } = await this.openAndPlan();
    if (this.owned === null) {
      this.owned = new OwnedKeys(options.store.files, options.store.ledgerDirectory);
      if (state.read.length === 0) this.owned.clear();
      else if (!this.owned.wasFound) state.ledger = 'missing';
    }
    this.owned.settleDeletions(false);
    const job = withPlan({ ...this.job, existing: 'replace', flushesTarget: false }, plan);
    const name = this.newSessionName();
    this.session = new FollowSession(source, target, job, state, this.owned, name, (event) => this.dispatch(event));
    return this.session;
  }

  private newSessionName(): SessionName {
    const isFirst = this.state.read.length === 0;
    return new SessionName(this.state.id, this.host, (node, command) => {
      const risk = 'Commands that an interrupted connection has left in the network may still arrive.';
      if (!isFirst) this.job.report.noteOnce(`${node} refuses ${command}. ${risk}`);
    });
  }

  private closeDeployments(): void {
    this.session?.closeFeeds();
    for (const deployment of this.opened) deployment.close();
  }

  private disconnect(): void {
    this.closeDeployments();
    this.reminder?.cancel();
    this.session?.fence.close();
    this.session = null;
    this.opened = [];
  }
}

type RunnerEffect = 'connect' | 'save' | 'forget-deleted' | 'sleep' | 'wake' | 'remind' | 'abandon' | 'disconnect';
type ReportEffect = 'note' | 'problem' | 'status' | 'fail' | 'finish';
type SessionEffect = Exclude<Effect, { kind: RunnerEffect | ReportEffect | 'stop-timers' }>;

function ignoreUserError(error: unknown): void {
  if (!(error instanceof UserError)) throw error;
}

/** Returns null if there is no file. */
function loadState({ store, description }: FollowOptions): FollowState | null {
  const text = store.load();
  if (text === null) return null;
  const state = parseState(text);
  if (state === null)
    throw new UserError(`${store.path} is not a state file of this version. Remove it to start again.`);
  if (state.job !== description)
    throw new UserError(`${store.path} belongs to another copy (${state.job}). Use --state to choose another file.`);
  return state;
}

/** Throws if the target has a selected key, a definition or a library, which a follower would overwrite. */
async function refuseUsedTarget(target: Deployment, job: Job): Promise<void> {
  const { selection } = job;
  for (const database of (await countKeys(target, databasesOf(selection).target)).keys()) {
    if (selection.sourceOf(database) === null) continue;
    for await (const all of scanKeys(target, database)) {
      const [key] = await selectKeys(target, database, all, selection);
      if (key === undefined) continue;
      throw new UserError(
        `The target already has keys, such as ${quote(key.subarray(0, 100))}. Use --replace to let the copy overwrite keys.`,
      );
    }
  }
  const records = copiesDefinitions(job) ? await readAuxRecords(target) : null;
  const [definition] = distinctDefinitions(records ?? [], job.report);
  if (definition !== undefined)
    throw new UserError(`The target already has the ${definition.label}. Use --replace to let the copy overwrite it.`);
  const [library] = selection.hasFunctions ? unionOf((await readLibraries(target)) ?? []).keys() : [];
  if (library !== undefined)
    throw new UserError(
      `The target already has the function library ${library}. Use --replace to let the copy overwrite it.`,
    );
}
