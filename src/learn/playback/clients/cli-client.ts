/** Simulates `redis-cli -c`: sends requests one at a time and follows redirections. */
import type { Simulation } from '../../../sim/simulation/simulation.js';
import type { ClientSnapshot } from '../types.js';
import { RedirectingClient } from './redirecting-client.js';
import { redirectionIn } from '../routing.js';

interface CliRequest {
  readonly args: readonly Buffer[];
  readonly line: string;
  readonly endpoint: string;
}

export interface CliClientEvents {
  readonly onChange: () => void;
  readonly onReply: (answer: string) => void;
  readonly nameAt: (endpoint: string) => string;
}

/** Replaces the way in which the client chooses nodes and retries requests. */
export type Router = (client: RedirectingClient) => Pick<RedirectingClient, 'follow'>;

export class CliClient {
  snapshot: ClientSnapshot | null = null;
  /** True until every request has its final reply. */
  isBusy = false;
  private readonly client: ReturnType<Router>;
  private readonly queue: CliRequest[] = [];

  constructor(
    sim: Simulation,
    readonly name: string,
    private readonly events: CliClientEvents,
    router: Router = (client) => client,
  ) {
    this.client = router(new RedirectingClient(sim, name, '10.0.7.1'));
  }

  visit(visit: CliRequest): void {
    this.queue.push(visit);
    if (!this.isBusy) this.next();
  }

  private next(): void {
    const visit = this.queue.shift();
    this.isBusy = visit !== undefined;
    if (visit === undefined) return;
    this.publish(visit, visit.endpoint, null);
    this.client.follow(
      visit.args,
      visit.endpoint,
      (answer, from) => {
        this.events.onReply(answer ?? `no reply from ${this.events.nameAt(from)}`);
        this.publish(visit, from, answer ?? 'no reply');
      },
      (answer, from) => {
        if (redirectionIn(answer, from)) {
          this.snapshot = { ...this.snapshot!, hasGivenUp: true };
          this.events.onChange();
        }
        this.next();
      },
    );
  }

  private publish({ line }: CliRequest, endpoint: string, answer: string | null): void {
    const node = this.events.nameAt(endpoint);
    const redirection = answer === null ? null : (redirectionIn(answer, node) ?? this.snapshot?.redirection ?? null);
    this.snapshot = { name: this.name, request: line, node, answer, redirection, acknowledged: 0, refused: 0, lost: 0 };
    this.events.onChange();
  }
}
