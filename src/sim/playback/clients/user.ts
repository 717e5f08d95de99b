/**
 * A background client that sends random GETs and SETs. Client 1 uses the keys `user:10` to `user:19` and writes
 * increasing numbers. It caches slot owners like a cluster client library, and falls back to a random node after an
 * error.
 */
import { keySlot } from '../../../slots/key-slot.js';
import { Random } from '../../random.js';
import type { Simulation } from '../../simulation/simulation.js';
import type { ClientPicture } from '../terms.js';
import { Courier } from './courier.js';

const THINK_MS = [300, 1200] as const;
const KEYS = 10;
const WRITES = 0.6;

export interface UserEvents {
  readonly onChange: () => void;
  readonly onAcknowledged: (client: string, key: string, value: number, place: string) => void;
  /** The `host:port` of every running cluster member. */
  readonly places: () => readonly string[];
  readonly nameAt: (place: string) => string;
}

export class User {
  readonly name: string;
  picture: ClientPicture;
  private readonly courier: Courier;
  private readonly dice: Random;
  private readonly owners = new Map<number, string>();
  private written = 0;
  private isActive = false;
  private isBusy = false;

  constructor(
    private readonly sim: Simulation,
    private readonly number: number,
    private readonly events: UserEvents,
  ) {
    this.name = `client-${number}`;
    this.courier = new Courier(sim, this.name, `10.0.9.${number}`);
    this.dice = new Random(sim.seed, 300 + number);
    this.picture = { name: this.name, request: '', node: '', answer: null, acknowledged: 0, refused: 0, lost: 0 };
  }

  start(): void {
    this.isActive = true;
    if (!this.isBusy) this.think();
  }

  stop(): void {
    this.isActive = false;
  }

  lose(count: number): void {
    this.change({ lost: this.picture.lost + count });
  }

  private think(): void {
    this.isBusy = this.isActive;
    if (this.isActive) this.sim.clock.after(this.dice.between(...THINK_MS), () => this.act());
    else this.courier.leave();
  }

  private act(): void {
    const places = this.events.places();
    if (!this.isActive || places.length === 0) return this.think();
    const key = `user:${this.number}${this.dice.below(KEYS)}`;
    const slot = keySlot(Buffer.from(key), 0, key.length);
    const value = this.dice.chance(WRITES) ? ++this.written : null;
    const words = value === null ? ['GET', key] : ['SET', key, String(value)];
    const place = this.owners.get(slot) ?? this.dice.pick(places);
    this.change({ request: words.join(' '), node: this.events.nameAt(place), answer: null });
    this.courier.follow(
      words,
      place,
      (answer, from) => this.change({ node: this.events.nameAt(from), answer: answer ?? 'no reply' }),
      (answer, from) => {
        const isRefused = answer === null || answer.startsWith('(error) ');
        if (isRefused) this.owners.delete(slot);
        else this.owners.set(slot, from);
        if (isRefused) this.change({ refused: this.picture.refused + 1 });
        else if (value !== null) {
          this.change({ acknowledged: this.picture.acknowledged + 1 });
          this.events.onAcknowledged(this.name, key, value, from);
        }
        this.think();
      },
    );
  }

  private change(change: Partial<ClientPicture>): void {
    this.picture = { ...this.picture, ...change };
    this.events.onChange();
  }
}
