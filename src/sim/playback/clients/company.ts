/**
 * Manages the clients of a run: the background clients, the redis-cli client and the slot migrator. Checks once per
 * second for lost writes.
 */
import type { Machine } from '../../simulation/machine.js';
import type { Simulation } from '../../simulation/simulation.js';
import type { Film } from '../film/film.js';
import type { SlotRange } from '../terms.js';
import { Carrier } from './carrier.js';
import { Promises } from './promises.js';
import { User, type UserEvents } from './user.js';
import { Visitor } from './visitor.js';

const CHECK_MS = 1000;
const VISITOR = 'visitor';

export class Company {
  private readonly users: User[] = [];
  private count = 0;
  private readonly visitor: Visitor;
  private readonly carrier: Carrier;
  private readonly promises: Promises;

  constructor(
    private readonly sim: Simulation,
    private readonly film: Film,
  ) {
    const onChange = (): void => this.show();
    this.promises = new Promises(sim);
    this.visitor = new Visitor(sim, VISITOR, {
      onChange,
      onAnswer: (answer) => film.mark('answer', VISITOR, film.readable(answer)),
      nameAt: this.nameAt,
    });
    this.carrier = new Carrier(sim, { onChange, onRefusal: (refusal) => film.mark('refusal', null, refusal) });
  }

  /** Sets the number of background clients. Surplus clients stop after their current request. */
  resize(count: number): void {
    this.count = count;
    while (this.users.length < count) this.users.push(new User(this.sim, this.users.length + 1, this.events));
    for (const [i, user] of this.users.entries())
      if (i < count) user.start();
      else user.stop();
    this.show();
  }

  visit(machine: Machine, line: string, words: readonly Buffer[]): void {
    this.film.mark('typed', VISITOR, line);
    this.visitor.visit({ line, words, place: placeOf(machine) });
  }

  move(from: Machine, to: Machine, slots: SlotRange): void {
    this.carrier.carry({ from, to, slots });
  }

  /** Called every 100 ms. */
  beat(atMs: number): void {
    if (atMs % CHECK_MS !== 0) return;
    for (const { client, key, count, node } of this.promises.check()) {
      const writes = count === 1 ? 'a write' : `${count} writes`;
      this.film.mark('loss', client, `lost ${writes} to ${key}: acknowledged, but missing on ${node}`);
      this.users.find(({ name }) => name === client)?.lose(count);
    }
  }

  private readonly nameAt = (place: string): string =>
    this.sim.machines.find((machine) => placeOf(machine) === place)?.name ?? place;

  private readonly events: UserEvents = {
    onChange: () => this.show(),
    onAcknowledged: (client, key, value, place) => this.promises.keep(client, key, value, place),
    places: () => this.sim.running.filter(isMember).map(placeOf),
    nameAt: this.nameAt,
  };

  private show(): void {
    const others = [this.visitor.picture, this.carrier.picture].filter((picture) => picture !== null);
    this.film.clientsAre([...this.users.slice(0, this.count).map(({ picture }) => picture), ...others]);
  }
}

function placeOf({ address, port }: Machine): string {
  return `${address}:${port}`;
}

/** Whether the node knows of any assigned slot. */
function isMember(machine: Machine): boolean {
  return (machine.node?.membership?.cluster.facts.slots.assignedCount ?? 0) > 0;
}
