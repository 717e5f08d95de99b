/** Commands that run on a client's private link, because they would hold up a shared one. */
import type { Request } from '../../resp/request.js';
import { receiver } from '../backend/link.js';
import type { Call } from '../clients/call.js';
import type { ProxyClient } from '../clients/client.js';
import { type NodeRequest, replyOf, send, startCall, type Task, waitFor } from '../clients/task.js';
import { encodeRequest, isError, lineOf } from '../frames.js';
import type { CommandSpec } from '../routing/catalog.js';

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
    // A second XREAD with the ID `$` would skip the entries that were added in between.
    isRepeatable: spec.isReadOnly && !isBlocking,
    isWrite: !spec.isReadOnly,
    isScript: spec.isScript,
    scripts: script === '' ? [] : [script],
  };
  return isBlocking ? block(client, nodeRequest) : send(client, nodeRequest);
}

function* block(client: ProxyClient, request: NodeRequest): Task {
  const { discovery } = client.proxy;
  const finished = yield* waitFor<Call>((done) => {
    let unblock: (() => void) | null = null;
    // The node must end the command. Closing the link instead could lose an element that was just popped.
    client.unblock = (withError) => {
      unblock = () => {
        const { link } = call;
        if (link === null || link.clientId === '') return;
        discovery.ask(
          link.node.description,
          ['CLIENT', 'UNBLOCK', link.clientId, withError ? 'ERROR' : 'TIMEOUT'],
          () => {},
        );
      };
      unblock();
    };
    const beforeSend: NodeRequest['beforeSend'] = (link) => {
      if (link.clientId !== '') return;
      const onId = (reply: Buffer): void => {
        if (!isError(reply)) link.clientId = lineOf(reply);
        unblock?.();
      };
      link.send(['CLIENT', 'ID'], receiver(onId));
    };
    const call = startCall(client, { ...request, isBlocking: true, beforeSend }, done);
  });
  client.unblock = null;
  return replyOf(finished);
}
