/** Commands that run on a client's private link, because they would hold up a shared one. */
import { ERRORS } from '../../base/errors.js';
import { ConnectionError } from '../../resp/connection.js';
import { ReplyError } from '../../resp/reply-parser.js';
import type { Request } from '../../resp/request.js';
import { type Link, receiver } from '../backend/link.js';
import type { Call } from '../clients/call.js';
import type { ProxyClient } from '../clients/client.js';
import { callAll, type NodeRequest, replyOf, send, type Task } from '../clients/task.js';
import { encodeRequest, error, type Frame, isError, lineOf, textOf } from '../frames.js';
import type { CommandSpec } from '../routing/catalog.js';

const UNBLOCK_RETRY_MS = 50;
export const UNBLOCKED = error(ERRORS.UNBLOCKED_BY_CLIENT);

export function runOnPrivateLink(
  client: ProxyClient,
  spec: CommandSpec,
  request: Request,
  slot: number,
  isBlocking: boolean,
): Task {
  const script = spec.isScript ? client.proxy.scripts.observe(spec, request) : '';
  const nodeRequest = {
    command: encodeRequest(request),
    slot,
    links: client.privateLinks,
    // A second XREAD with the ID `$` would skip the entries added in between, and a second FT.CURSOR READ rows.
    isRepeatable: spec.isReadOnly && !isBlocking && spec.name !== 'ft.cursor',
    isWrite: !spec.isReadOnly,
    isScript: spec.isScript,
    scripts: script === '' ? [] : [script],
  };
  return isBlocking ? block(client, nodeRequest) : send(client, nodeRequest);
}

function* block(client: ProxyClient, request: NodeRequest): Task {
  return afterBlocking(client, replyOf((yield* blockOnAll(client, [request]))[0]));
}

/** A server drops a client that leaves while it is blocked. It gets no reply, and no later request runs. */
export function afterBlocking(client: ProxyClient, reply: Frame): Frame {
  if (!client.hasLeft || reply.length !== UNBLOCKED.length || reply.toString() !== UNBLOCKED) return reply;
  client.closeAfterReplies();
  return '';
}

function addressIn(clientInfo: string): string {
  return / addr=(\S+)/.exec(clientInfo)?.[1] ?? '';
}

/** Runs blocking commands, which `client.unblock` can end. */
export function* blockOnAll(client: ProxyClient, requests: readonly NodeRequest[]): Task<Call[]> {
  const { discovery, host } = client.proxy;
  const links = new Set<Link>();
  const beforeSend = (link: Link): void => {
    links.add(link);
    if (link.clientId !== '') return;
    const onId = (reply: Buffer): void => void (link.clientId = isError(reply) ? '' : lineOf(reply));
    const onInfo = (reply: Buffer): void => void (link.clientAddress = addressIn(reply.toString('latin1')));
    link.send(['CLIENT', 'INFO'], receiver(onInfo));
    link.send(['CLIENT', 'ID'], receiver(onId));
  };
  // A node that has restarted gives the same IDs to other clients, and after a power failure the link still looks open.
  // The address shows whose ID it is. If a node refuses CLIENT INFO or CLIENT LIST, the ID has to be trusted.
  const unblockOn = (link: Link, withError: boolean): void => {
    const { node, clientId, clientAddress } = link;
    discovery.ask(node.description, ['CLIENT', 'LIST', 'ID', clientId], (answer) => {
      if (answer instanceof ConnectionError || client.unblock !== unblock) return;
      if (answer instanceof ReplyError || clientAddress === '' || addressIn(textOf(answer)) === clientAddress)
        discovery.ask(node.description, ['CLIENT', 'UNBLOCK', clientId, withError ? 'ERROR' : 'TIMEOUT'], () => {});
    });
  };
  // The node must end the command, because closing the link could lose an element that was just popped. The request is
  // repeated, because it can arrive before the command does.
  const unblock = (withError: boolean): void => {
    if (client.unblock !== unblock || client.isClosed) return;
    for (const link of links) if (link.isBlocked && link.clientId !== '') unblockOn(link, withError);
    host.after(UNBLOCK_RETRY_MS, () => unblock(withError));
  };
  client.unblock = unblock;
  client.wake(); // the client may have closed its side already
  const calls = yield* callAll(
    client,
    requests.map((request) => ({ ...request, isBlocking: true, beforeSend })),
  );
  client.unblock = null;
  return calls;
}
