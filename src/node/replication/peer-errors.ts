/**
 * Reports unexpected replies on a replication link: an error in either direction, or any reply to a replica.
 *
 * An error means that the two datasets differ, or that the peer is not a real replica. Redis logs it as critical. With
 * propagation-error-behavior, a replica can be configured to panic instead of continuing.
 */
import { REDACTED } from '../../base/text.js';
import type { Request } from '../../resp/request.js';
import type { Client } from '../client.js';
import type { Node } from '../node.js';

const MAX_LOGGED_LENGTH = 4096;

/** Logs that a command from the primary or from a replica produced an error. */
export function reportErrorToPeer(node: Node, client: Client, command: number, error: string): void {
  const [localRole, peerRole] = client.fromPrimary ? ['replica', 'master'] : ['master', 'replica'];
  const name = node.table.commands[command]?.name ?? '<unknown>';
  const end = `to its ${peerRole}`;
  const what = `after processing the command '${name}'`;
  const text = node.config.hideUserDataFromLog ? REDACTED : asLogged(error).slice(0, MAX_LOGGED_LENGTH);
  node.replication.log('warning', `== CRITICAL == This ${localRole} is sending an error ${end}: '${text}' ${what}`);
  node.replication.countUnexpectedError();
  const behavior = node.config.propagationErrorBehavior;
  const mayPanic = behavior === 'panic' || behavior === 'panic-on-replicas';
  if (client.fromPrimary && node.config.replicaReadOnly && mayPanic)
    node.fatal(`This ${localRole} panicked sending an error ${end} ${what}`);
}

/** Formats an error as Redis logs it: the code ERR is omitted, and any other code is prefixed with a dash. */
function asLogged(error: string): string {
  return error.startsWith('ERR ') ? error.slice('ERR '.length) : `-${error}`;
}

/**
 * Executes a command from a replica, or from a client that is about to become one. A replica is disconnected if its
 * command produces a reply.
 */
export function serveReplica(node: Node, client: Client, request: Request): void {
  const { out, dispatcher } = node;
  const wasReplica = client.isReplica;
  const mark = out.mark();
  const errors = out.errorCount;
  dispatcher.execute(request, client);
  if (!wasReplica || client.gone || out.mark() === mark) return;
  out.dropFrom(mark);
  const name = node.table.commands[request.command]?.name ?? '<unknown>';
  const line = node.clientsApi.describeForLog(client);
  node.log('warning', `Replica generated a reply to command '${name}', disconnecting it: ${line}`);
  if (out.errorCount !== errors) reportErrorToPeer(node, client, request.command, out.lastError);
  node.drop(client);
}
