/**
 * Connects the lab to a live cluster: surveys the nodes while there are listeners, and performs the user's actions.
 *
 *                               ┌─▶ snapshots of the nodes
 *   Surveyor ──▶ observation ───┼─▶ a report: the headline, and what `status` and `doctor` say
 *                               └─▶ marks, the entries of the event log
 *
 * The consoles belong to one page, and so do their commands and replies. All other marks go to every page.
 *
 * Times are Unix times, as in the logs of the nodes. A survey never changes a node's configuration.
 */
import type { NodeLine } from '../../parsers/cluster-nodes.js';
import { describeAction } from '../playback/actions/action-runner.js';
import { validateAction } from '../playback/bounds.js';
import type {
  Answer,
  Action,
  LiveAction,
  Mark,
  MarkKind,
  NodeSnapshot,
  Question,
  Snapshot,
  View,
} from '../playback/types.js';
import { moveSlots, type Operator, promote } from '../../admin/changes.js';
import { withSurvey } from '../../admin/survey.js';
import type { Endpoint } from '../../client/access.js';
import { slotsIn } from '../../slots/role-plan.js';
import { UserError } from '../../system/user-error.js';
import { pause } from '../../system/wait.js';
import { answerOf } from './answer.js';
import { runWithRedirects, shutDownNode } from './commands.js';
import { NodeConsole } from './console.js';
import type { Deployment } from './deployment.js';
import { EventTeller } from './events.js';
import { isLinkChange } from './link-changes.js';
import type { Member } from './member.js';
import { Reporter } from './report.js';
import { redactLine, withoutPassword } from './secrets.js';
import { SlotTracker } from './slot-tracker.js';
import { snapshotOf } from './snapshot.js';
import { type Observation, type ObservedNode, type Seeds, Surveyor } from './surveyor.js';

/** The pause between two surveys, and thus about the time by which an event is dated later than in the node's log. */
const POLL_MS = 250;
const MAX_MARKS = 2_000;

const FAILOVER_MODES = { PLAIN: 'coordinated', FORCE: 'force', TAKEOVER: 'takeover' } as const;

export type Listener = (view: View) => void;

/** One page's access to the cluster. */
export interface PageSession {
  /**
   * Performs the actions in order. Resolves to false if one is refused, and publishes the reason as a mark, as the
   * simulator does. It does not wait for the reply to a command, which arrives as a mark too.
   */
  act(actions: readonly LiveAction[]): Promise<boolean>;
  /** Ends the updates, and closes the connections of the page's consoles. */
  close(): void;
}

interface Page {
  readonly listener: Listener;
  /** By node ID. */
  readonly consoles: Map<string, NodeConsole>;
  /** True until the page has its first view. */
  isNew: boolean;
}

export class Watch {
  private readonly pages = new Set<Page>();
  private readonly events = new EventTeller();
  private readonly reporter = new Reporter();
  private slots = new SlotTracker();
  private picture: Snapshot;
  /** These fix the positions and colours, so that a reload does not change them. */
  private readonly initialNodes: readonly NodeSnapshot[];
  private marks: readonly Mark[] = [];
  private isPolling = false;
  private isMoving = false;

  private constructor(
    private readonly surveyor: Surveyor,
    private observation: Observation,
    private readonly deployment: Deployment | null,
  ) {
    this.picture = this.pictureOf(observation);
    this.initialNodes = this.picture.nodes;
    this.events.tell(observation, this.slots);
  }

  /**
   * Creates a `Watch` and surveys the cluster once. Rejects if none of the endpoints is an accessible cluster node.
   * With `deployment`, the page can also see and inject faults.
   */
  static async begin(
    endpoints: readonly Endpoint[],
    seeds: Seeds = async () => endpoints,
    deployment: Deployment | null = null,
  ): Promise<Watch> {
    const surveyor = await Surveyor.begin(endpoints, seeds);
    return new Watch(surveyor, await surveyor.observe(), deployment);
  }

  /** Calls `listener` with a current view and all marks so far, and then with every update. */
  listen(listener: Listener): PageSession {
    const page: Page = { listener, consoles: new Map(), isNew: true };
    this.pages.add(page);
    if (this.isPolling) this.publish();
    else void this.keepPolling();
    return { act: (actions) => this.act(page, actions), close: () => this.leave(page) };
  }

  close(): void {
    for (const page of this.pages) this.leave(page);
    this.surveyor.close();
  }

  private leave(page: Page): void {
    this.pages.delete(page);
    for (const console of page.consoles.values()) console.close();
  }

  // ── polling ───────────────────────────────────────────────────────────────

  private async keepPolling(): Promise<void> {
    this.isPolling = true;
    while (this.pages.size > 0) {
      this.observation = await this.surveyor.observe();
      this.picture = this.pictureOf(this.observation);
      const { atMs } = this.observation;
      const faults = (this.deployment?.takeChanges() ?? []).map((text) => ({ ...this.mark('turn', null, text), atMs }));
      this.publish(...faults, ...this.events.tell(this.observation, this.slots), ...this.keyEvents());
      await pause(POLL_MS);
    }
    for (const { keyEvents } of this.surveyor.members.values()) keyEvents.unsubscribe();
    this.isPolling = false;
  }

  private pictureOf(observation: Observation): Snapshot {
    const { atMs, nameOf, isContinuous } = observation;
    if (!isContinuous) this.slots = new SlotTracker();
    this.slots.update(observation);
    const nodes = observation.nodes.map((node) => snapshotOf(node, this.slots.ranges.get(node.id) ?? [], nameOf));
    const faults = this.deployment?.faultsOf(observation.nodes);
    const report = this.reporter.report(observation, this.slots, faults?.lines);
    const picture = { atMs, nodes, clients: [], flights: [], ways: [], report };
    if (!faults) return picture;
    // That fault spares the open connections of sextet's tools. The page must show what a new connection meets.
    for (const { id, name, line } of observation.nodes)
      if (line !== null && faults.unreachable.includes(name)) this.surveyor.members.get(id)?.disconnect();
    return {
      ...picture,
      nodes: nodes.map((node) => ({ ...node, ...faults.processes.get(node.id) })),
      ways: faults.ways,
      report: { ...report, deployment: faults.deployment },
    };
  }

  private keyEvents(): Mark[] {
    return this.observation.nodes.flatMap(({ id, name, line }) => {
      const events = line && this.surveyor.members.get(id)?.keyEvents.take();
      return (events ?? []).map((text) => this.mark('log', name, text));
    });
  }

  private mark(kind: MarkKind, who: string | null, text: string): Mark {
    const passwords = new Set([...this.surveyor.members.values()].map(({ endpoint }) => endpoint.key.password));
    return { atMs: Date.now(), kind, who, text: [...passwords].reduce(withoutPassword, text) };
  }

  /**
   * Sends new marks to the listeners and adds them to the history. Keyspace events are left out of the history, because
   * they would push out more important events.
   */
  private publish(...marks: readonly Mark[]): void {
    this.marks = [...this.marks, ...marks.filter(({ kind }) => kind !== 'log')].slice(-MAX_MARKS);
    for (const page of this.pages) this.send(page, marks);
  }

  private send(page: Page, marks: readonly Mark[]): void {
    if (!this.pages.has(page)) return;
    const atMs = Date.now();
    const view = { picture: { ...this.picture, atMs }, marks, knownUntilMs: atMs };
    page.listener(page.isNew ? { ...view, marks: this.marks, initialNodes: this.initialNodes } : view);
    page.isNew = false;
  }

  // ── actions and questions ─────────────────────────────────────────────────

  private async act(page: Page, actions: readonly LiveAction[]): Promise<boolean> {
    // The two directions of a partition must begin together.
    const links = actions.filter(isLinkChange);
    if (links.length > 0 && !(await this.attempt(links, () => this.local().changeLinks(links)))) return false;
    for (const action of actions) {
      if ('line' in action) void this.enter(page, action);
      else if (!isLinkChange(action) && !(await this.attempt([action], () => this.perform(action)))) return false;
    }
    return true;
  }

  private async attempt(actions: readonly LiveAction[], perform: () => Promise<void>): Promise<boolean> {
    const who = actions.find((action) => 'node' in action)?.node ?? null;
    const texts = actions.map((action) => (action.kind === 'heal' ? 'all faults are ended' : describeAction(action)));
    this.publish(...texts.map((text) => this.mark('deed', who, text)));
    try {
      const problem = actions.map((action) => (action.kind === 'heal' ? null : validateAction(action))).find(Boolean);
      if (problem) throw new UserError(problem);
      await perform();
      return true;
    } catch (error) {
      if (!(error instanceof UserError)) throw error;
      this.publish(this.mark('refusal', who, error.message));
      return false;
    }
  }

  private local(): Deployment {
    if (this.deployment === null) throw new UserError('this action needs a cluster of "sextet up" on this machine');
    return this.deployment;
  }

  /** Whatever happens to the command, the node's console gets an answer. */
  private async enter(page: Page, { kind, node, line }: Extract<Action, { line: string }>): Promise<void> {
    const show = (text: string): void => this.send(page, [this.mark('answer', node, text)]);
    this.send(page, [this.mark('typed', node, redactLine(line))]);
    try {
      const { id, endpoint } = this.member(node);
      if (kind === 'visit') return await runWithRedirects(endpoint, line, show);
      const console = page.consoles.get(id) ?? new NodeConsole();
      page.consoles.set(id, console);
      console.enter(endpoint, line, show);
    } catch (error) {
      if (!(error instanceof UserError)) throw error;
      show(error.message);
    }
  }

  private async perform(action: LiveAction): Promise<void> {
    switch (action.kind) {
      case 'kill':
        if (this.deployment?.has(action.node)) return this.deployment.control('kill', action.node);
        return shutDownNode(this.member(action.node).endpoint);
      case 'start':
      case 'pause':
      case 'resume':
        return this.local().control(action.kind, action.node);
      case 'heal':
        return this.local().heal();
      case 'failover':
        // For a primary, `promote` would choose a replica, which the user has not confirmed.
        if ((await this.ownLineOf(action.node))?.role !== 'replica')
          throw new UserError(`${action.node} is not a replica`);
        await promote(this.operatorAt(action.node), this.node(action.node).id, FAILOVER_MODES[action.how]);
        return;
      case 'move':
        // The second migration would take the open slots of the first for the remains of a failure.
        if (this.isMoving) throw new UserError('the lab is already migrating slots; wait until that has ended');
        this.isMoving = true;
        return this.move(action).finally(() => (this.isMoving = false));
      default:
        throw new UserError('this action is not available on a live cluster');
    }
  }

  private async move({ from, to, slots: [first, last] }: Extract<Action, { kind: 'move' }>): Promise<void> {
    const slots = slotsIn([{ from: first, to: last }]);
    const owned = new Set(slotsIn((await this.ownLineOf(from))?.slots ?? []));
    const foreign = slots.find((slot) => !owned.has(slot));
    if (foreign !== undefined) throw new UserError(`${from} does not own slot ${foreign}`);
    await moveSlots(this.operatorAt(from), slots, this.node(to).id);
  }

  /** Returns null if the node is unreachable, or if either node has left since the page has chosen it. */
  async ask(question: Question): Promise<Answer | null> {
    const { nodes, nameOf } = this.observation;
    const otherId = question.about === 'node' ? nodes.find(({ name }) => name === question.other)?.id : null;
    const node = nodes.find(({ name }) => name === question.node);
    const member = node && this.surveyor.members.get(node.id);
    return member && otherId !== undefined ? answerOf(member, node.server, question, otherId, nameOf) : null;
  }

  private node(name: string): ObservedNode {
    const found = this.observation.nodes.find((node) => node.name === name && this.surveyor.members.has(node.id));
    if (found === undefined) throw new UserError(`there is no node ${name}`);
    return found;
  }

  private member(name: string): Member {
    return this.surveyor.members.get(this.node(name).id)!;
  }

  /** The page may be out of date, so an action asks the node again. */
  private ownLineOf(name: string): Promise<NodeLine | null | undefined> {
    return withSurvey(this.member(name).endpoint, ({ nodes }) => nodes[0]?.line);
  }

  private operatorAt(name: string): Operator {
    const { endpoint } = this.member(name);
    return {
      withSurvey: (work) => withSurvey(endpoint, work),
      progress: { step() {}, note: (text) => this.publish(this.mark('answer', null, text)) },
      advice: '',
    };
  }
}
