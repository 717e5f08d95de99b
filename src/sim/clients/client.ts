/**
 * A simulated cluster client. It caches the owner of each slot, follows MOVED and ASK, retries while the cluster is
 * down, and times out when no reply arrives.
 *
 *
 *   think time ──▶ pick a command ──▶ send to the owner ──▶ reply ──▶ think time
 *                                          ▲   │ MOVED, ASK: follow the redirect
 *                                          └───┘ CLUSTERDOWN, TRYAGAIN, LOADING …: retry after a delay
 *   timeout or disconnect ──▶ the result of a write is unknown, so its key is not written again
 */
import { Random } from '../random.js';
import { type Reply, ReplyError } from '../../resp/reply-reader.js';
import type { End } from '../simulation/end.js';
import type { Party } from '../simulation/network.js';
import type { Simulation } from '../simulation/simulation.js';
import { type Key, type KeyKind, type Ledger, MORTAL_MS, type Place, TAGS, type Write } from './ledger.js';
import { Talk } from './talk.js';

const THINK_MS = [10, 120] as const;
const RETRY_MS = [20, 150] as const;
const PATIENCE_MS = [400, 1500] as const;
const WAIT_MS = 300;
const KEYS = 12;
const MAX_TRIES = 40;
const KINDS: readonly KeyKind[] = ['register', 'register', 'list', 'list', 'deleted', 'volatile'];

export interface ClientHopes {
  /** The number of replicas to pass to WAIT. With 0, the client never sends WAIT. */
  readonly waitFor: number;
  /** Returns the number of replicas of a machine, including failed ones. */
  readonly replicasOf: (machine: string) => number;
  /** Called when WAIT reports that `count` replicas have the write. */
  readonly onWaited: (write: Write, count: number, askedAtMs: number) => void;
  /** Called with each value that is read. `found` is null if the key does not exist. */
  readonly onRead: (key: Key, found: string | null) => void;
}

/** One request, including its retries and redirects. */
interface Errand {
  readonly words: readonly string[];
  readonly key: Key;
  /** Null for a read. */
  readonly write: Write | null;
  tries: number;
  /** The connection on which a reply is pending. Null while no node can be executing the request. */
  asked: Talk | null;
}

export class SimClient implements Party {
  readonly address: string;
  readonly aheadMs = 0;
  readonly ends = new Set<End>();
  private readonly dice: Random;
  private readonly owners = new Map<number, string>(); // slot → host:port
  private readonly talks = new Map<string, Talk>();
  private readonly keys: Key[] = [];
  private keysMade = 0;
  private errand: Errand | null = null;
  private errands = 0;
  private isStopped = false;

  constructor(
    private readonly sim: Simulation,
    readonly name: string,
    index: number,
    private readonly ledger: Ledger,
    private readonly hopes: ClientHopes,
  ) {
    this.address = `10.0.9.${index + 1}`;
    this.dice = new Random(sim.seed, 300 + index);
  }

  deliver(run: () => void): void {
    run();
  }

  start(): void {
    this.think();
  }

  /** Stops issuing new requests. The current one is completed. */
  stop(): void {
    this.isStopped = true;
  }

  get isIdle(): boolean {
    return this.errand === null;
  }

  // ── choosing a request ────────────────────────────────────────────────────

  private think(): void {
    this.errand = null;
    if (this.isStopped) return;
    this.sim.clock.after(this.dice.between(...THINK_MS), () => this.act());
  }

  private act(): void {
    if (this.isStopped || this.errand !== null) return;
    const key = this.dice.chance(0.2) ? this.anyKey() : null;
    if (key === null) return this.write(this.ownKey());
    this.begin(['GET', key.name], key, null, this.dice.chance(0.3) ? this.somebody() : null);
  }

  private anyKey(): Key | null {
    return this.ledger.keys.length === 0 ? null : this.dice.pick(this.ledger.keys);
  }

  private ownKey(): Key {
    const at = this.dice.below(KEYS);
    const key = this.keys[at];
    if (key !== undefined && !key.isRetired) return key;
    const name = `${this.name}:${this.dice.pick(TAGS)}:${++this.keysMade}`;
    const fresh = this.ledger.newKey(name, this.dice.pick(KINDS));
    this.keys[at] = fresh;
    return fresh;
  }

  private write(key: Key): void {
    const isRemoval = key.kind === 'deleted' && key.writes.some(({ state }) => state === 'acknowledged');
    const write = this.ledger.begin(key, isRemoval, this.sim.clock.now);
    if (isRemoval) key.isRetired = true;
    const { token } = write;
    if (token === null) this.begin(['DEL', key.name], key, write);
    else if (key.kind === 'list') this.begin(['APPEND', key.name, `;${token}`], key, write);
    else if (key.kind === 'volatile') this.begin(['SET', key.name, token, 'PX', String(MORTAL_MS)], key, write);
    else this.begin(['SET', key.name, token], key, write);
  }

  // ── sending a request ─────────────────────────────────────────────────────

  /** If `reader` is given, the request goes to that node after READONLY, so a replica of the owner may serve it. */
  private begin(words: readonly string[], key: Key, write: Write | null, reader: string | null = null): void {
    const errand: Errand = { words, key, write, tries: 0, asked: null };
    this.errand = errand;
    const number = ++this.errands;
    if (reader !== null) this.talkTo(reader).ask(['READONLY'], null, () => {});
    this.send(errand, reader ?? this.owners.get(key.slot) ?? this.somebody(), false);
    this.sim.clock.after(this.dice.between(...PATIENCE_MS), () => {
      if (number === this.errands && this.errand === errand) this.giveUp(errand);
    });
  }

  private somebody(): string {
    const { address, port } = this.dice.pick(this.sim.machines);
    return `${address}:${port}`;
  }

  private send(errand: Errand, place: string, isAsking: boolean): void {
    if (this.errand !== errand) return;
    if (++errand.tries > MAX_TRIES) return this.giveUp(errand);
    const talk = this.talkTo(place);
    errand.asked = talk;
    if (errand.write !== null) errand.write.isAsking = isAsking;
    if (isAsking) talk.ask(['ASKING'], null, () => {});
    talk.ask(errand.words, errand.write, (reply) => {
      if (this.errand === errand) this.heard(errand, talk, reply);
    });
  }

  private talkTo(place: string): Talk {
    const known = this.talks.get(place);
    if (known !== undefined && !known.isOver) return known;
    const colon = place.lastIndexOf(':');
    const talk: Talk = new Talk(this.sim.network, this, place.slice(0, colon), Number(place.slice(colon + 1)), () =>
      this.lost(talk, place),
    );
    this.talks.set(place, talk);
    return talk;
  }

  private heard(errand: Errand, talk: Talk, reply: Reply): void {
    if (reply instanceof ReplyError) return this.refused(errand, reply);
    const { write, key } = errand;
    if (write === null) {
      this.hopes.onRead(key, reply === null ? null : String(reply));
      return this.think(); // a replica may have replied, so the slot cache is not updated
    }
    this.owners.set(key.slot, `${talk.host}:${talk.port}`);
    write.state = 'acknowledged';
    write.served ??= this.placeOf(talk); // the write was delayed by a client pause
    if (this.hopes.waitFor > 0 && this.dice.chance(0.3)) return this.wait(errand, write, talk);
    this.think();
  }

  private placeOf(talk: Talk): Place | null {
    const machine = this.sim.machines.find(({ address }) => address === talk.host);
    return machine === undefined ? null : { machine: machine.name, life: machine.lives, atMs: this.sim.clock.now };
  }

  private wait(errand: Errand, write: Write, talk: Talk): void {
    const askedAtMs = this.sim.clock.now;
    talk.ask(['WAIT', String(this.hopes.waitFor), String(WAIT_MS)], null, (reply) => {
      if (this.errand !== errand) return;
      const all = write.served === null ? 0 : this.hopes.replicasOf(write.served.machine);
      if (typeof reply === 'number') this.hopes.onWaited(write, reply, askedAtMs);
      if (typeof reply === 'number' && all > 0 && reply >= all) write.isReplicated = true;
      this.think();
    });
  }

  /** Handles an error reply. The command was not executed, so a retry cannot apply it twice. */
  private refused(errand: Errand, error: ReplyError): void {
    const [, , place = ''] = error.text.split(' ');
    errand.asked = null;
    if (error.code === 'MOVED') {
      this.owners.set(errand.key.slot, place);
      return this.send(errand, place, false);
    }
    if (error.code === 'ASK') return this.send(errand, place, true);
    this.sim.clock.after(this.dice.between(...RETRY_MS), () => {
      this.owners.delete(errand.key.slot);
      this.send(errand, this.somebody(), false);
    });
  }

  /** Called when a connection closes, with or without a pending reply. */
  private lost(talk: Talk, place: string): void {
    if (this.talks.get(place) === talk) this.talks.delete(place);
    if (this.errand?.asked === talk) this.giveUp(this.errand);
  }

  private giveUp(errand: Errand): void {
    const { write } = errand;
    if (write !== null && write.state === 'open') {
      write.state = errand.asked === null ? 'refused' : 'unknown';
      if (write.state === 'unknown') write.key.isRetired = true;
    }
    this.owners.delete(errand.key.slot);
    for (const talk of this.talks.values()) talk.close();
    this.talks.clear();
    this.think();
  }
}
