/**
 * A background client that sends random GET and SET commands. Each client has ten keys (`user:10` to `user:19` for
 * client 1) and writes increasing numbers to them. Like a cluster client library, it starts with the slot map and
 * corrects it on MOVED. After an error it falls back to a random node.
 */
import { Random } from '../../../sim/random.js';
import type { Simulation } from '../../../sim/simulation/simulation.js';
import type { ClientSnapshot } from '../types.js';
import { RedirectingClient } from './redirecting-client.js';
import { redirectionIn, slotOf } from '../routing.js';

const THINK_MS = [300, 1200] as const;
const KEYS = 10;
const WRITE_RATIO = 0.6;

export interface BackgroundClientEvents {
  readonly onChange: () => void;
  readonly onAcknowledged: (client: string, key: string, value: number, endpoint: string) => void;
  /** The `host:port` of the proxy, or else of every running cluster member. */
  readonly endpoints: () => readonly string[];
  /** The `host:port` of a running node that claims the slot. Undefined behind a proxy. */
  readonly ownerOf: (slot: number) => string | undefined;
  readonly nameAt: (endpoint: string) => string;
}

export class BackgroundClient {
  readonly name: string;
  snapshot: ClientSnapshot;
  private readonly client: RedirectingClient;
  private readonly random: Random;
  private readonly owners = new Map<number, string>();
  private written = 0;
  private isActive = false;
  private isBusy = false;

  constructor(
    private readonly sim: Simulation,
    private readonly number: number,
    private readonly events: BackgroundClientEvents,
  ) {
    this.name = `client-${number}`;
    this.client = new RedirectingClient(sim, this.name, `10.0.9.${number}`);
    this.random = new Random(sim.seed, 300 + number);
    this.snapshot = { name: this.name, request: '', node: '', answer: null, acknowledged: 0, refused: 0, lost: 0 };
  }

  start(): void {
    if (this.isActive) return;
    this.isActive = true;
    for (let index = 0; index < KEYS; index++) {
      const slot = slotOf(this.keyAt(index));
      const owner = this.events.ownerOf(slot);
      if (owner !== undefined) this.owners.set(slot, owner);
    }
    if (!this.isBusy) this.think();
  }

  stop(): void {
    this.isActive = false;
  }

  lose(count: number): void {
    this.change({ lost: this.snapshot.lost + count });
  }

  private keyAt(index: number): string {
    return `user:${this.number}${index}`;
  }

  private think(): void {
    this.isBusy = this.isActive;
    if (this.isActive) this.sim.clock.after(this.random.between(...THINK_MS), () => this.act());
    else this.client.disconnect();
  }

  private act(): void {
    const endpoints = this.events.endpoints();
    if (!this.isActive || endpoints.length === 0) return this.think();
    const key = this.keyAt(this.random.below(KEYS));
    const slot = slotOf(key);
    const value = this.random.chance(WRITE_RATIO) ? ++this.written : null;
    const args = value === null ? ['GET', key] : ['SET', key, String(value)];
    const endpoint = this.owners.get(slot) ?? this.random.pick(endpoints);
    this.change({ request: args.join(' '), node: this.events.nameAt(endpoint), answer: null, redirection: null });
    this.client.follow(
      args,
      endpoint,
      (answer, from) => {
        const node = this.events.nameAt(from);
        const redirection = redirectionIn(answer, node) ?? this.snapshot.redirection ?? null;
        this.change({ node, answer: answer ?? 'no reply', redirection });
      },
      (answer, from) => {
        const isRefused = answer === null || answer.startsWith('(error) ');
        if (isRefused) this.owners.delete(slot);
        else this.owners.set(slot, from);
        if (isRefused) this.change({ refused: this.snapshot.refused + 1 });
        else if (value !== null) {
          this.change({ acknowledged: this.snapshot.acknowledged + 1 });
          this.events.onAcknowledged(this.name, key, value, from);
        }
        this.think();
      },
    );
  }

  private change(change: Partial<ClientSnapshot>): void {
    this.snapshot = { ...this.snapshot, ...change };
    this.events.onChange();
  }
}
