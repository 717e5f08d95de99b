/** Performs the effects of one cluster-wide command, until it ends, runs out of time or is canceled. */
import type { Host, Timer } from '../../base/host.js';
import { afterSilence } from '../../base/silence.js';
import type { Effect } from './gather.js';
import type { Peers } from './peers.js';
import type { ShardResponse } from './protocol.js';

export const DEADLINE_MS = 15_000;

export class Task {
  private readonly deadline: Timer;
  private delay: Timer | null = null;
  private isOver = false;
  private readonly awaited = new Set<string>();
  private readonly holds = new Map<string, number>();

  /** `timedOut` gets a node that owes a response, if there is one. */
  constructor(
    private readonly host: Host,
    private readonly peers: Pick<Peers<unknown>, 'send'>,
    private readonly effects: Generator<Effect, void, readonly ShardResponse[]>,
    timedOut: (node: string | undefined) => void,
  ) {
    this.deadline = afterSilence(host, DEADLINE_MS, () => {
      this.cancel();
      timedOut([...this.awaited][0]);
    });
  }

  cancel(): void {
    this.isOver = true;
    this.deadline.cancel();
    this.delay?.cancel();
    this.release();
  }

  resume(responses: readonly ShardResponse[] = []): void {
    if (this.isOver) return;
    const { done, value: effect } = this.effects.next(responses);
    if (done) this.cancel();
    else if (effect.kind === 'send') this.send(effect.requests);
    else if (effect.kind === 'wait') this.delay = this.host.after(effect.ms, () => this.resume());
    else {
      this.release();
      this.resume();
    }
  }

  private send(requests: Extract<Effect, { kind: 'send' }>['requests']): void {
    const responses: ShardResponse[] = [];
    if (requests.length === 0) this.host.endOfIteration(() => this.resume());
    for (const [i, [to, request]] of requests.entries()) {
      this.awaited.add(to);
      if (request.kind === 'hold') this.holds.set(to, request.hold);
      this.peers.send(to, request, (response) => {
        responses[i] = response;
        this.awaited.delete(to);
        if (this.awaited.size === 0) this.resume(responses);
      });
    }
  }

  private release(): void {
    for (const [to, hold] of this.holds) this.peers.send(to, { kind: 'release', hold });
    this.holds.clear();
  }
}
