/**
 * Connects the lab to a live cluster: polls the nodes while there are listeners, and performs the user's actions.
 *
 *
 *   seed node ──▶ discovered nodes ──▶ poll each once a second ──▶ a snapshot, and marks for the changes
 *
 * A poll is three commands, plus CLUSTER EXPLAIN if a node sees a problem. The rate rises to four polls a second while
 * the cluster is changing. Polling never changes a node's configuration.
 */
import { describeDeed } from '../../sim/playback/hand/deeds.js';
import type { Answer, Deed, Mark, MarkKind, NodePicture, Question, View } from '../../sim/playback/terms.js';
import { turnsBetween } from '../../sim/playback/film/turns.js';
import type { ClientAddress } from '../connection.js';
import { describeAccess } from '../doctor/access.js';
import type { Door } from '../doctor/door.js';
import { fromHere, placeOf } from '../doctor/patient.js';
import type { NodeLine } from '../topology.js';
import { UserError } from '../trouble.js';
import { pause } from '../wait.js';
import { answerOf } from './answer.js';
import { Contact } from './contact.js';
import { moveSlots } from './move.js';
import { type NameOf, namesFor } from './names.js';
import { at, end, order, type, visit } from './orders.js';
import { photographed } from './photo.js';

const CALM_MS = 1_000;
const BUSY_MS = 250;
/** With the default node timeout, this covers failure detection and the election. */
const BUSY_FOR_MS = 20_000;
const MOST_MARKS = 2_000;
/** Matches command lines that may contain a password. They are not echoed. */
const SECRET = /\b(auth2?|requirepass|masterauth|setuser|\w*-pass)\b/i;

export type Listener = (view: View) => void;

export class Watch {
  private readonly beganAt = performance.now();
  private readonly listeners = new Set<Listener>();
  private contacts: Contact[];
  private nodes: readonly NodePicture[] = [];
  private marks: readonly Mark[] = [];
  private nameOf: NameOf = String;
  private isLooking = false;
  private isClosed = false;

  private constructor(doors: readonly Door[]) {
    this.contacts = doors.map((door) => new Contact(door, null));
  }

  /** Polls once. Rejects unless at least one endpoint is an accessible cluster node. */
  static async begin(doors: readonly Door[]): Promise<Watch> {
    const watch = new Watch(doors);
    await watch.look();
    const closed = watch.contacts.map(({ door, sight }) => ({ place: placeOf(door.address), sight }));
    if (watch.nodes.length > 0) return watch;
    watch.close();
    const [first] = closed;
    if (first === undefined || !('access' in first.sight)) throw new UserError(`${first?.place} is not responding`);
    const { access } = first.sight;
    const isAlone = access.kind === 'refused' && access.text.includes('cluster support disabled');
    if (isAlone) throw new UserError(`${first.place} is not in cluster mode`);
    const [what, remedy] = describeAccess(access);
    throw new UserError(`${first.place} ${what}: ${remedy}`);
  }

  /** Sends the current view with all marks, then every update. Returns a function that unsubscribes. */
  listen(listener: Listener): () => void {
    this.listeners.add(listener);
    listener(this.viewWith(this.marks));
    void this.keepLooking();
    return () => this.listeners.delete(listener);
  }

  close(): void {
    this.isClosed = true;
    this.listeners.clear();
    for (const contact of this.contacts) contact.close();
  }

  private get now(): number {
    return Math.floor(performance.now() - this.beganAt);
  }

  private viewWith(marks: readonly Mark[]): View {
    const atMs = this.now;
    return { picture: { atMs, nodes: this.nodes, clients: [], flights: [], ways: [] }, marks, knownUntilMs: atMs };
  }

  // ── polling ───────────────────────────────────────────────────────────────

  private async keepLooking(): Promise<void> {
    if (this.isLooking) return;
    this.isLooking = true;
    while (this.listeners.size > 0) {
      const happenedAt = this.marks.at(-1)?.atMs ?? Number.NEGATIVE_INFINITY;
      await pause(this.now - happenedAt < BUSY_FOR_MS ? BUSY_MS : CALM_MS);
      if (this.listeners.size > 0) await this.look();
    }
    for (const { keyEvents } of this.contacts) keyEvents.rest();
    this.isLooking = false;
  }

  private async look(): Promise<void> {
    await Promise.all(this.contacts.map((contact) => contact.look()));
    if (this.isClosed) return;
    if (this.meetOthers()) return this.look();
    this.nameOf = namesFor(this.addresses());
    const before = this.nodes;
    this.nodes = photographed(this.contacts, before, this.nameOf);
    this.tell(...this.turnsSince(before), ...this.keyEvents());
  }

  private keyEvents(): Mark[] {
    if (this.listeners.size === 0) return [];
    return this.contacts.flatMap(({ id, sight, keyEvents }) =>
      id === null || sight.kind !== 'told'
        ? []
        : keyEvents.take().map((text) => this.mark('log', this.nameOf(id), text)),
    );
  }

  /** Keeps exactly one poller per known node. Returns true if new nodes were discovered. */
  private meetOthers(): boolean {
    const lines = this.lines();
    const isKnown = ({ id, sight }: Contact) => sight.kind === 'told' || id === null || lines.has(id);
    const byId = new Map<string | null, Contact>();
    for (const contact of this.contacts) {
      if (isKnown(contact) && !(contact.id !== null && byId.has(contact.id))) byId.set(contact.id, contact);
      else contact.close();
    }
    const fresh = [...lines.values()].filter(({ line }) => !byId.has(line.id));
    this.contacts = [...byId.values(), ...fresh.map(({ line, door }) => new Contact(door, line.id))];
    return fresh.length > 0;
  }

  /** Returns the nodes in all views, each with the endpoint to use from this host. */
  private lines(): Map<string, { line: NodeLine; door: Door }> {
    const found = new Map<string, { line: NodeLine; door: Door }>();
    for (const { sight, door } of this.contacts) {
      for (const line of sight.kind === 'told' ? sight.view.lines.values() : []) {
        const isReachable = line.host !== '' && !line.flags.includes('noaddr') && !line.flags.includes('handshake');
        const address = fromHere(line, door.address);
        if (isReachable && !found.has(line.id)) found.set(line.id, { line, door: { address, key: door.key } });
      }
    }
    return found;
  }

  private addresses(): Map<string, ClientAddress> {
    return new Map(this.contacts.flatMap(({ id, door }) => (id === null ? [] : [[id, door.address]])));
  }

  private turnsSince(before: readonly NodePicture[]): Mark[] {
    return this.nodes.flatMap((node, i) => {
      const earlier = before.find(({ id }) => id === node.id);
      const others = [...this.nodes.slice(0, i), ...before];
      return earlier === undefined
        ? []
        : turnsBetween(earlier, node, others).map((text) => this.mark('turn', node.name, text));
    });
  }

  private mark(kind: MarkKind, who: string | null, text: string): Mark {
    return { atMs: this.now, kind, who, text };
  }

  /** Keyspace events are not retained: they would displace important marks and keep the polling rate high. */
  private tell(...marks: readonly Mark[]): void {
    this.marks = [...this.marks, ...marks.filter(({ kind }) => kind !== 'log')].slice(-MOST_MARKS);
    for (const listener of this.listeners) listener(this.viewWith(marks));
  }

  // ── actions and questions ─────────────────────────────────────────────────

  /** Performs an action on the cluster. A rejection becomes a mark, as in the simulator. */
  async act(deed: Deed): Promise<void> {
    const who = 'node' in deed ? deed.node : null;
    const isSecret = 'line' in deed && SECRET.test(deed.line);
    const shown = isSecret ? { ...deed, line: '…' } : deed;
    if (shown.kind === 'type') this.tell(this.mark('typed', who, shown.line));
    else this.tell(this.mark('deed', who, describeDeed(shown)));
    try {
      for (const answer of await this.perform(deed)) this.tell(this.mark('answer', who, answer));
    } catch (error) {
      if (!(error instanceof UserError)) throw error;
      this.tell(this.mark('refusal', who, error.message));
    }
  }

  private async perform(deed: Deed): Promise<readonly string[]> {
    switch (deed.kind) {
      case 'kill':
        await end(this.contact(deed.node).door);
        return [];
      case 'failover': {
        const how = deed.how === 'PLAIN' ? [] : [deed.how];
        await at(this.contact(deed.node).door, (connection) => order(connection, 'CLUSTER', 'FAILOVER', ...how));
        return [];
      }
      case 'move':
        await moveSlots(this.party(deed.from), this.party(deed.to), deed.slots);
        return [];
      case 'type':
        return [await type(this.contact(deed.node).door, deed.line)];
      case 'visit':
        return visit(this.contact(deed.node).door, deed.line);
      default:
        throw new UserError('this action is not available on a live cluster');
    }
  }

  async ask(question: Question): Promise<Answer | null> {
    const otherId = question.about === 'node' ? this.contact(question.other).id : null;
    return answerOf(this.contact(question.node), question, otherId, this.nameOf);
  }

  private contact(name: string): Contact {
    const found = this.contacts.find(({ id }) => id !== null && this.nameOf(id) === name);
    if (found === undefined) throw new UserError(`there is no node ${name}`);
    return found;
  }

  private party(name: string) {
    const { id, door } = this.contact(name);
    const line = this.lines().get(id ?? '')?.line;
    if (line === undefined) throw new UserError(`${name} is not known to the other nodes`);
    return { id: line.id, door, announced: line };
  }
}
