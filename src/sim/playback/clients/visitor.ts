/** Simulates `redis-cli -c`: sends requests one at a time and follows redirections. */
import type { Simulation } from '../../simulation/simulation.js';
import type { ClientPicture } from '../terms.js';
import { Courier } from './courier.js';

interface Visit {
  readonly words: readonly Buffer[];
  readonly line: string;
  readonly place: string;
}

export interface VisitorEvents {
  readonly onChange: () => void;
  readonly onAnswer: (answer: string) => void;
  readonly nameAt: (place: string) => string;
}

export class Visitor {
  picture: ClientPicture | null = null;
  private readonly courier: Courier;
  private readonly visits: Visit[] = [];
  private isBusy = false;

  constructor(
    sim: Simulation,
    readonly name: string,
    private readonly events: VisitorEvents,
  ) {
    this.courier = new Courier(sim, name, '10.0.7.1');
  }

  visit(visit: Visit): void {
    this.visits.push(visit);
    if (!this.isBusy) this.next();
  }

  private next(): void {
    const visit = this.visits.shift();
    this.isBusy = visit !== undefined;
    if (visit === undefined) return;
    this.show(visit, visit.place, null);
    this.courier.follow(
      visit.words,
      visit.place,
      (answer, from) => {
        this.events.onAnswer(answer ?? `no reply from ${this.events.nameAt(from)}`);
        this.show(visit, from, answer ?? 'no reply');
      },
      () => this.next(),
    );
  }

  private show({ line }: Visit, place: string, answer: string | null): void {
    const node = this.events.nameAt(place);
    this.picture = { name: this.name, request: line, node, answer, acknowledged: 0, refused: 0, lost: 0 };
    this.events.onChange();
  }
}
