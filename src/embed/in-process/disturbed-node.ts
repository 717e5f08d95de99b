/**
 * A node with fault injection for commands: the next calls of a command fail, their replies are delayed, or an
 * outage closes the connection.
 *
 * The command's handler is replaced until its faults are used up. The usual checks before a command therefore still
 * run, and other commands are not slowed down.
 */
import { Glob } from '../../base/glob.js';
import type { Handler } from '../../commands/handler.js';
import { findKeys, hasKeys, KeyPositions } from '../../commands/keys.js';
import type { Command } from '../../commands/table.js';
import type { Client } from '../../node/client.js';
import type { Connection } from '../../node/connections/base-client.js';
import { Node } from '../../node/node.js';
import type { Request } from '../../resp/request.js';
import { SextetError } from '../error.js';
import type { Disturbance } from '../public.js';
import { DelayedConnection } from './delayed-connection.js';
import { DirectClient } from './direct-client.js';

interface Fault extends Disturbance {
  /** Null stands for every command that has keys. */
  readonly command: Command | null;
  readonly keyPattern: Glob | null;
  callsLeft: number;
}

/**
 * The commands that work during an outage. A test in another language has only the server's port, so it must be able to
 * log in and end the outage.
 */
const DURING_OUTAGE = /^(sextet\|.*|auth|hello|select|client\|set(name|info))$/;

export class DisturbedNode extends Node {
  /** The clients that wait for the reply to a SEXTET command. */
  readonly controllers = new Set<Client>();
  /** The newest fault comes first, and takes precedence. */
  private faults: Fault[] = [];
  hasOutage = false;
  private readonly keyPositions = new KeyPositions();

  override accept(link: Connection): Client | null {
    return super.accept(new DelayedConnection(link, this.host));
  }

  /** Accepts a connection to which no fault applies. */
  acceptUndisturbed(link: Connection): Client | null {
    return super.accept(link);
  }

  /** A sentinel kills the clients of a server that it reconfigures, but SEXTET SETTLE must still get its reply. */
  override drop(client: Client): void {
    if (!this.controllers.has(client)) super.drop(client);
  }

  disturb(name: string, disturbance: Disturbance): void {
    const { key, times = 1 } = disturbance;
    const command = name === '*' ? null : this.commandNamed(name);
    if (command !== null && key !== undefined && !hasKeys(command))
      throw new SextetError('INVALID_ARGUMENT', `Cannot disturb '${name}' by key, because the command has no keys`);
    const keyPattern = key === undefined ? null : new Glob(Buffer.from(key));
    const others = this.faults.filter((fault) => fault.command !== command || fault.key !== key);
    this.setFaults([{ ...disturbance, command, keyPattern, callsLeft: times }, ...others]);
  }

  private commandNamed(name: string): Command {
    const command = this.table.byName(Buffer.from(name.replace(' ', '|')));
    if (command === null) throw new SextetError('INVALID_ARGUMENT', `Cannot disturb unknown command '${name}'`);
    return command;
  }

  setOutage(hasOutage: boolean): void {
    this.hasOutage = hasOutage;
    this.setFaults(this.faults);
    if (!hasOutage) return;
    for (const client of [...this.clients.all.values()]) if (isApplication(client)) this.drop(client);
  }

  clearDisturbances(): void {
    if (this.hasOutage) this.setOutage(false);
    if (this.faults.length > 0) this.setFaults([]);
  }

  private setFaults(faults: Fault[]): void {
    this.faults = faults;
    for (const command of this.table.commands) {
      const own = faults.filter((fault) => appliesTo(fault, command));
      const run = own.length === 0 ? command.run : this.disturbedHandler(command, own);
      this.table.handlers[command.id] = this.hasOutage && !DURING_OUTAGE.test(command.name) ? disconnecting(run) : run;
    }
  }

  /** Commands from scripts, the AOF or the primary have no `DelayedConnection`, so faults do not apply to them. */
  private disturbedHandler(command: Command<Handler>, faults: readonly Fault[]): Handler {
    return (request, reply, db, session) => {
      const { link } = session as Client;
      const fault = faults.find(({ keyPattern }) => keyPattern === null || this.hasKey(command, request, keyPattern));
      if (fault === undefined || !(link instanceof DelayedConnection)) return command.run(request, reply, db, session);
      if (--fault.callsLeft <= 0) this.setFaults(this.faults.filter((each) => each !== fault));
      if (fault.delayMs) link.delay(fault.delayMs);
      if (fault.error === undefined) command.run(request, reply, db, session);
      else reply.error(fault.error);
    };
  }

  private hasKey(command: Command, request: Request, pattern: Glob): boolean {
    const count = Math.max(0, findKeys(command, request, this.keyPositions));
    return this.keyPositions.at.subarray(0, count).some((i) => pattern.matches(request.bytes(i)));
  }
}

/** False for scripts, the AOF, replication links and the connections of the embedded API. */
function isApplication({ link, isReplica }: Client): boolean {
  return link instanceof DelayedConnection && !(link.link instanceof DirectClient) && !isReplica;
}

function disconnecting(run: Handler): Handler {
  return (request, reply, db, session) =>
    isApplication(session as Client) ? session.closeAfterReply() : run(request, reply, db, session);
}

/** A fault for a container command, such as CONFIG, applies to all of its subcommands. */
function appliesTo(fault: Fault, command: Command): boolean {
  return fault.command === null ? hasKeys(command) : fault.command === command || fault.command === command.container;
}
