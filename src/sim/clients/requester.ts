/** A client that sends each request over a new connection. It follows no redirect and repeats nothing. */
import { ERRORS } from '../../base/errors.js';
import { type Reply, ReplyError } from '../../resp/reply-reader.js';
import type { Endpoint } from '../simulation/endpoint.js';
import type { Machine } from '../simulation/machine.js';
import type { Party } from '../simulation/network.js';
import type { Simulation } from '../simulation/simulation.js';
import { SimConnection } from './connection.js';

/** The reply to the last command, or undefined after a timeout or a disconnect. */
export type Outcome = Reply | undefined;

export const REQUEST_TIMEOUT_MS = 3000;

export const isSuccess = (outcome: Outcome): outcome is Reply =>
  outcome !== undefined && !(outcome instanceof ReplyError);

export class Requester implements Party {
  readonly aheadMs = 0;
  readonly ends = new Set<Endpoint>();

  constructor(
    private readonly sim: Simulation,
    readonly name: string,
    readonly address: string,
  ) {}

  deliver(run: () => void): void {
    run();
  }

  send(machine: Machine, commands: readonly (readonly string[])[], done: (outcome: Outcome) => void = () => {}): void {
    const { sim } = this;
    let isOver = false;
    const end = (outcome?: Reply): void => {
      if (isOver) return;
      isOver = true;
      connection.close();
      const describe = (): string => `${commands.flat().join(' ')} on ${machine.name}: ${describeOutcome(outcome)}`;
      if (sim.trace.isEnabled) sim.trace.note(`${this.name}: ${describe()}`);
      // Faults explain other errors, but this one reports a bug.
      if (outcome instanceof ReplyError && outcome.text.startsWith(ERRORS.INTERNAL_ERROR))
        sim.violate('0: no node throws', describe());
      done(outcome);
    };
    const connection = new SimConnection(sim.network, this, machine.address, machine.port, end);
    for (const [i, args] of commands.entries()) connection.send(args, null, i === commands.length - 1 ? end : () => {});
    sim.clock.after(REQUEST_TIMEOUT_MS, end);
  }
}

export function describeOutcome(outcome: Outcome): string {
  if (outcome === undefined) return 'no reply';
  if (Array.isArray(outcome))
    return outcome.length > 8 ? `${outcome.length} elements` : `[${outcome.map(describeOutcome)}]`;
  return outcome instanceof ReplyError ? outcome.text : String(outcome);
}
