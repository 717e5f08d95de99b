/** A cluster client with a slot map, whose hashing and retry rules an exercise can replace. */
import { formatAddress } from '../../parsers/address.js';
import { SLOT_COUNT } from '../../slots/slot-set.js';
import type { Args, OnReply, RedirectingClient } from '../playback/clients/redirecting-client.js';
import { parseRedirection } from '../playback/routing.js';
import type { Simulation } from '../../sim/simulation/simulation.js';
import type { ClientStep } from './answer-types.js';

const CLUSTER_ERRORS = ['MOVED', 'ASK', 'TRYAGAIN', 'CLUSTERDOWN'] as const;
/** The reads that the situations send. Any other command is treated as a write, which is the safe assumption. */
const READS = /^m?get$/i;
const GIVE_UP_MS = 15_000;
const RETRY_MS = 250;

interface FailedAttempt {
  readonly reply: (typeof CLUSTER_ERRORS)[number] | 'ERROR' | 'UNREACHABLE' | 'NO_REPLY';
  readonly isReadOnly: boolean;
  readonly attempts: number;
  readonly elapsedMs: number;
}

interface ClientRules {
  slotOf(key: string): number;
  nextStep(attempt: FailedAttempt): ClientStep;
}

export function nextStep({ reply, isReadOnly, elapsedMs }: FailedAttempt): ClientStep {
  if (reply === 'ERROR' || elapsedMs >= GIVE_UP_MS) return { action: 'fail' };
  if (reply === 'MOVED') return { action: 'follow', remember: true };
  if (reply === 'ASK') return { action: 'follow', asking: true };
  if (reply === 'NO_REPLY' && !isReadOnly) return { action: 'fail', refresh: true };
  return { action: 'retry', refresh: true, waitMs: RETRY_MS };
}

export class ClusterClient {
  /** The `host:port` of each slot's owner. Empty until the first request. */
  private readonly owners: string[] = [];

  constructor(
    private readonly sim: Simulation,
    private readonly client: RedirectingClient,
    private readonly rules: ClientRules,
  ) {}

  /** Routes a request by its first argument. It goes to `fallback` if it has none, or if the slot has no owner. */
  follow(args: Args, fallback: string, onStep: OnReply, onReply: OnReply): void {
    if (this.owners.length === 0) this.refresh();
    const { clock } = this.sim;
    const slot = args.length > 1 ? this.rules.slotOf(String(args[1])) : -1;
    const isReadOnly = READS.test(String(args[0]));
    const startedAt = clock.now;

    const attempt = (attempts: number, target: string | null, asking: boolean): void => {
      const endpoint = target ?? this.owners[slot] ?? fallback;
      if (asking) this.client.send(['ASKING'], endpoint, () => {});
      this.client.send(args, endpoint, (answer, from, wasSent) => {
        onStep(answer, from);
        const reply = failureOf(answer, wasSent);
        if (reply === null) return onReply(answer, from);
        const step = this.rules.nextStep({ reply, isReadOnly, attempts, elapsedMs: Math.round(clock.now - startedAt) });
        const redirection = parseRedirection(answer);
        const named = redirection && formatAddress(redirection.to);
        clock.after(step.waitMs ?? 0, () => {
          if (step.remember && redirection) this.owners[redirection.slot] = formatAddress(redirection.to);
          if (step.refresh) this.refresh();
          if (step.action === 'fail') onReply(answer, from);
          else attempt(attempts + 1, step.action === 'follow' ? named : null, step.asking ?? false);
        });
      });
    };
    attempt(1, null, false);
  }

  /** Copies the slot map of a running node. This stands for CLUSTER SLOTS, but bypasses the network. */
  private refresh(): void {
    const view = this.sim.running.find(({ isPaused }) => !isPaused)?.node?.membership?.cluster.view;
    if (view === undefined) return;
    this.owners.length = SLOT_COUNT;
    for (const { id, address } of view.voters()) {
      const endpoint = formatAddress({ host: address.ip, port: address.port });
      for (const { from, to } of view.slots.rangesOf(id)) this.owners.fill(endpoint, from, to + 1);
    }
  }
}

/** Returns null if the attempt succeeded. */
function failureOf(answer: string | null, wasSent: boolean): FailedAttempt['reply'] | null {
  if (answer === null) return wasSent ? 'NO_REPLY' : 'UNREACHABLE';
  if (!answer.startsWith('(error) ')) return null;
  return CLUSTER_ERRORS.find((code) => answer.startsWith(`(error) ${code} `)) ?? 'ERROR';
}
