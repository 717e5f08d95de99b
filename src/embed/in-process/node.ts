/** A node inside the test process: one with faults, plus the hooks of `explore` and of the SEXTET command. */
import { DisturbedNode, isApplication } from '../../faults/disturbed-node.js';
import type { Client } from '../../node/client.js';
import type { Request } from '../../resp/request.js';
import type { EmbeddedHost } from './host.js';

/** Sees each request of an application before it runs. Returns false to keep it from running. */
export type RequestFilter = (node: InProcessNode, request: Request, client: Client) => boolean;

/** Can delay the input of applications, as a network does. A filter cannot see what follows a postponed request. */
export interface InputGate {
  /** Returns true if it has copied the first `length` bytes of the node's read buffer, to pass them on later. */
  takes(node: InProcessNode, client: Client, length: number): boolean;
  /** Returns true if it still has input of the client, and will report the end of the connection after that. */
  takesEnd(client: Client): boolean;
}

export class InProcessNode extends DisturbedNode {
  declare readonly host: EmbeddedHost;
  /** The clients that wait for the reply to a SEXTET command. */
  readonly controllers = new Set<Client>();

  /** A sentinel kills the clients of a server that it reconfigures, but SEXTET SETTLE must still get its reply. */
  override drop(client: Client): void {
    if (!this.controllers.has(client)) super.drop(client);
  }

  protected override arrived(client: Client, length: number): void {
    const gate = this.host.context.inputGate;
    if (gate === undefined || !isApplication(client) || !gate.takes(this, client, length))
      super.arrived(client, length);
  }

  override ended(client: Client): void {
    if (!this.host.context.inputGate?.takesEnd(client)) super.ended(client);
  }

  protected override get hasFilter(): boolean {
    return this.host.context.requestFilter !== undefined;
  }

  protected override filter(request: Request, client: Client): boolean {
    return this.host.context.requestFilter?.(this, request, client) !== false;
  }
}
