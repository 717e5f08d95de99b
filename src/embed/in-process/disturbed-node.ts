/**
 * A node with fault injection for commands: the next calls of a command fail, or their replies are delayed.
 *
 * The command's handler is replaced for the requested number of calls. The usual checks before a command therefore
 * still run, and other commands are not slowed down.
 */
import type { Handler, Session } from '../../commands/handler.js';
import type { Client } from '../../node/client.js';
import type { Connection } from '../../node/connections/base-client.js';
import { Node } from '../../node/node.js';
import { DelayedConnection } from './delayed-connection.js';
import { SextetError } from '../error.js';
import type { Disturbance } from '../public.js';

export class DisturbedNode extends Node {
  /** The original handlers of the commands with injected faults, keyed by command ID. */
  private readonly originalHandlers = new Map<number, Handler>();

  override accept(link: Connection): Client | null {
    return super.accept(new DelayedConnection(link, this.host));
  }

  disturb(name: string, { delayMs = 0, error, times = 1 }: Disturbance): void {
    const command = this.table.byName(Buffer.from(name.replace(' ', '|')));
    if (command === null) throw new SextetError('INVALID_ARGUMENT', `Cannot disturb unknown command '${name}'`);
    const { handlers } = this.table;
    const { id, run } = command;
    this.originalHandlers.set(id, run);
    let left = times;
    handlers[id] = (request, reply, db, session) => {
      const link = linkOf(session);
      if (link === null) return run(request, reply, db, session);
      if (--left <= 0) handlers[id] = run;
      if (delayMs > 0) link.delay(delayMs);
      if (error === undefined) run(request, reply, db, session);
      else reply.error(error);
    };
  }

  /** Removes all injected faults by restoring the original handlers. */
  clearDisturbances(): void {
    for (const [id, run] of this.originalHandlers) this.table.handlers[id] = run;
    this.originalHandlers.clear();
  }
}

/**
 * Returns the client's connection. Returns null for commands from scripts, the AOF or the primary, because `disturb`
 * does not apply to them.
 */
function linkOf(session: Session): DelayedConnection | null {
  const { link } = session as Client;
  return link instanceof DelayedConnection ? link : null;
}
