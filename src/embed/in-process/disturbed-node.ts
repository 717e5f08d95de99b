/**
 * A node whose commands can be disturbed: a few calls end in an error, or their answers are late.
 *
 * Another handler stands in for that of the command until the calls are over. So all checks come before it, as for any
 * command, and nodes without trouble have no cost.
 */
import type { Handler, Session } from '../../commands/handler.js';
import type { Client, Connection } from '../../node/connections/client.js';
import { Node } from '../../node/node.js';
import { LateLink } from './late-link.js';
import { TestError } from '../error.js';
import type { Disturbance } from '../public.js';

export class DisturbedNode extends Node {
  /** The handlers that others stand in for, by the id of their command. */
  private readonly away = new Map<number, Handler>();

  override accept(link: Connection): Client | null {
    return super.accept(new LateLink(link, this.host));
  }

  disturb(name: string, { delayMs = 0, error, times = 1 }: Disturbance): void {
    const command = this.table.byName(Buffer.from(name.replace(' ', '|')));
    if (command === null) throw new TestError(`there is no command '${name}'`);
    const { handlers } = this.table;
    const { id, run } = command;
    this.away.set(id, run);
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

  /** Ends all trouble with commands. */
  calm(): void {
    for (const [id, run] of this.away) this.table.handlers[id] = run;
    this.away.clear();
  }
}

/** The link of a client; null for scripts, files and our primary, which nobody disturbs. */
function linkOf(session: Session): LateLink | null {
  const { link } = session as Client;
  return link instanceof LateLink ? link : null;
}
