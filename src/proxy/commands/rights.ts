/** The commands that can change who may do what: CONFIG SET, ACL SETUSER, ACL DELUSER and ACL LOAD. */
import type { ProxyClient } from '../clients/client.js';
import { askWorkers, type Task, waitFor } from '../clients/task.js';
import { bytesOf, decode, error, fieldsOf, isError, textOf } from '../frames.js';
import { combine } from '../routing/combine.js';
import { exceptFor } from './client.js';
import { sendToNodes, workingNodes } from './fan-out.js';

/** The directives that `enable-protected-configs` covers in any profile. */
const PROTECTED = ['dir', 'dbfilename', 'lua-enable-insecure-api', 'lua-enable-deprecated-api'];

export function* changeRights(client: ProxyClient, command: readonly string[]): Task<Buffer> {
  const replies = yield* sendToNodes(client, workingNodes(client), { command }, true);
  yield* waitFor<void>((done) => client.proxy.onRightsChange(done));
  return bytesOf(combine('all_succeeded', replies));
}

/**
 * A node sees the proxy's address, which may be local when the client is not. A remote client can therefore change a
 * protected directive only if all nodes allow that to everyone.
 */
export function* configSet(client: ProxyClient, command: readonly string[]): Task {
  // A server compares names as C strings, so a name ends at a NUL byte.
  const isProtected = (arg: string): boolean => PROTECTED.includes(arg.split('\0', 1)[0].toLowerCase());
  const name = command.find((arg, i) => i >= 2 && i % 2 === 0 && isProtected(arg));
  if (name !== undefined && !client.isLocal) {
    const request = { command: ['CONFIG', 'GET', 'enable-protected-configs'], isRepeatable: true };
    const replies = yield* sendToNodes(client, workingNodes(client), request, true);
    // Redis 6 has no such directive, and protects nothing.
    const isOpen = (reply: Buffer): boolean =>
      !isError(reply) && textOf(fieldsOf(decode(reply)).get(request.command[2]) ?? bytesOf('yes')) === 'yes';
    if (!replies.every(isOpen))
      return error(`ERR CONFIG SET failed (possibly related to argument '${name}') - can't set protected config`);
  }
  return yield* changeRights(client, command);
}

/** A server closes the connections of the users that it deletes. */
export function* deleteUsers(client: ProxyClient, command: readonly string[]): Task {
  const reply = yield* changeRights(client, command);
  if (isError(reply)) return reply;
  const users = command.slice(2);
  yield* askWorkers(client, { kind: 'kill-clients', filter: [{ name: 'user', values: users }, exceptFor(client)] });
  if (users.some((user) => user === client.login.user)) client.closeAfterReplies();
  return reply;
}
