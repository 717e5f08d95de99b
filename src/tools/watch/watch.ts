/**
 * Connects the lab to a live cluster: surveys the nodes while there are listeners, and performs the user's actions.
 *
 *                               ┌─▶ snapshots of the nodes
 *   Surveyor ──▶ observation ───┼─▶ a report: the headline, and what `status` and `doctor` say
 *                               └─▶ marks, the entries of the event log
 *
 * Times are Unix times, as in the logs of the nodes. A survey never changes a node's configuration.
 */
import type { NodeLine } from '../../client/cluster-nodes.js';
import { describeAction } from '../../sim/playback/actions/action-runner.js';
import type {
  Answer,
  Action,
  Mark,
  MarkKind,
  NodeSnapshot,
  Question,
  Snapshot,
  View,
} from '../../sim/playback/types.js';
import { moveSlots, type Operator, promote } from '../admin/changes.js';
import { withSurvey } from '../admin/survey.js';
import type { Endpoint } from '../net/access.js';
import { slotsIn } from '../plan.js';
import { UserError } from '../user-error.js';
import { pause } from '../wait.js';
import { answerOf } from './answer.js';
import { shutDownNode, runLine, runWithRedirects } from './commands.js';
import { EventTeller } from './events.js';
import type { Member } from './member.js';
import { Reporter } from './report.js';
import { SlotTracker } from './slot-tracker.js';
import { snapshotOf } from './snapshot.js';
import { type Observation, type ObservedNode, type Seeds, Surveyor } from './surveyor.js';

/** The pause between two surveys, and thus about the time by which an event is dated later than in the node's log. */
const POLL_MS = 250;
const MAX_MARKS = 2_000;
/** Matches command lines that may contain a password, so that they can be hidden from the timeline. */
const SECRET = /\b(auth2?|requirepass|masterauth|setuser|\w*-pass)\b/i;

const FAILOVER_MODES = { PLAIN: 'coordinated', FORCE: 'force', TAKEOVER: 'takeover' } as const;

export type Listener = (view: View) => void;

export class Watch {
  private readonly listeners = new Set<Listener>();
  /** The listeners that have yet to get their first view. */
  private readonly newcomers = new Set<Listener>();
  private readonly events = new EventTeller();
  private readonly reporter = new Reporter();
  private slots = new SlotTracker();
  private picture: Snapshot;
  /** These fix the positions and colours, so that a reload does not change them. */
  private readonly initialNodes: readonly NodeSnapshot[];
  private marks: readonly Mark[] = [];
  private isPolling = false;

  private constructor(
    private readonly surveyor: Surveyor,
    private observation: Observation,
  ) {
    this.picture = this.pictureOf(observation);
    this.initialNodes = this.picture.nodes;
    this.events.tell(observation, this.slots);
  }

  /** Creates a `Watch` and surveys the cluster once. Rejects if none of the endpoints is an accessible cluster node. */
  static async begin(endpoints: readonly Endpoint[], seeds: Seeds = async () => endpoints): Promise<Watch> {
    const surveyor = await Surveyor.begin(endpoints, seeds);
    return new Watch(surveyor, await surveyor.observe());
  }

  /**
   * Calls `listener` with a current view and all marks so far, and then with every update. Returns a function that
   * unsubscribes.
   */
  listen(listener: Listener): () => void {
    this.listeners.add(listener);
    this.newcomers.add(listener);
    if (this.isPolling) this.publish();
    else void this.keepPolling();
    return () => {
      this.listeners.delete(listener);
      this.newcomers.delete(listener);
    };
  }

  close(): void {
    this.listeners.clear();
    this.surveyor.close();
  }

  // ── polling ───────────────────────────────────────────────────────────────

  private async keepPolling(): Promise<void> {
    this.isPolling = true;
    while (this.listeners.size > 0) {
      this.observation = await this.surveyor.observe();
      this.picture = this.pictureOf(this.observation);
      this.publish(...this.events.tell(this.observation, this.slots), ...this.keyEvents());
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
    return { atMs, nodes, clients: [], flights: [], ways: [], report: this.reporter.report(observation, this.slots) };
  }

  private keyEvents(): Mark[] {
    return this.observation.nodes.flatMap(({ id, name, line }) => {
      const events = line && this.surveyor.members.get(id)?.keyEvents.take();
      return (events ?? []).map((text) => this.mark('log', name, text));
    });
  }

  private mark(kind: MarkKind, who: string | null, text: string): Mark {
    return { atMs: Date.now(), kind, who, text };
  }

  /**
   * Sends new marks to the listeners and adds them to the history. Keyspace events are left out of the history, because
   * they would push out more important events.
   */
  private publish(...marks: readonly Mark[]): void {
    this.marks = [...this.marks, ...marks.filter(({ kind }) => kind !== 'log')].slice(-MAX_MARKS);
    const atMs = Date.now();
    const view = { picture: { ...this.picture, atMs }, marks, knownUntilMs: atMs };
    for (const listener of this.listeners)
      listener(
        this.newcomers.delete(listener) ? { ...view, marks: this.marks, initialNodes: this.initialNodes } : view,
      );
  }

  // ── actions and questions ─────────────────────────────────────────────────

  /**
   * Performs an action on the cluster. If the action is rejected, the error is published as a timeline event, as in the
   * simulator.
   */
  async act(action: Action): Promise<void> {
    const who = 'node' in action ? action.node : null;
    const isSecret = 'line' in action && SECRET.test(action.line);
    const shown = isSecret ? { ...action, line: '…' } : action;
    if (shown.kind === 'type') this.publish(this.mark('typed', who, shown.line));
    else this.publish(this.mark('deed', who, describeAction(shown)));
    try {
      for (const answer of await this.perform(action)) this.publish(this.mark('answer', who, answer));
    } catch (error) {
      if (!(error instanceof UserError)) throw error;
      this.publish(this.mark('refusal', who, error.message));
    }
  }

  private async perform(action: Action): Promise<readonly string[]> {
    switch (action.kind) {
      case 'kill':
        await shutDownNode(this.member(action.node).endpoint);
        return [];
      case 'failover':
        // For a primary, `promote` would choose a replica, which the user has not confirmed.
        if ((await this.ownLineOf(action.node))?.role !== 'replica')
          throw new UserError(`${action.node} is not a replica`);
        await promote(this.operatorAt(action.node), this.node(action.node).id, FAILOVER_MODES[action.how]);
        return [];
      case 'move': {
        const [from, to] = action.slots;
        const slots = slotsIn([{ from, to }]);
        const owned = new Set(slotsIn((await this.ownLineOf(action.from))?.slots ?? []));
        const foreign = slots.find((slot) => !owned.has(slot));
        if (foreign !== undefined) throw new UserError(`${action.from} does not own slot ${foreign}`);
        await moveSlots(this.operatorAt(action.from), slots, this.node(action.to).id);
        return [];
      }
      case 'type':
        return [await runLine(this.member(action.node).endpoint, action.line)];
      case 'visit':
        return runWithRedirects(this.member(action.node).endpoint, action.line);
      default:
        throw new UserError('this action is not available on a live cluster');
    }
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
