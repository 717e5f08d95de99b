/** A standalone server as the backend of the REST endpoint. */
import { FLAG } from '../../commands/row.js';
import type { Client } from '../../node/client.js';
import type { Node } from '../../node/node.js';
import { type BackendClient, feedText, type RestBackend } from './backend.js';

type WhenActive = (run: () => void) => void;

/** Requests are run through `whenActive`, which defers them while an embedded node is paused. */
export function nodeBackend(node: Node, whenActive: WhenActive = (run) => run()): RestBackend {
  const { config, table } = node;
  return {
    host: node.host,
    settings: {
      port: config.restPort,
      bind: config.restBind,
      token: config.restToken,
      readOnlyToken: config.restReadonlyToken,
      backlog: config.tcpBacklog,
      keepAliveSeconds: config.tcpKeepalive,
    },
    limits: () => ({
      bodyBytes: config.clientQueryBufferLimit,
      argumentBytes: config.protoMaxBulkLen,
      uploadBytes: node.clientEviction.limit,
    }),
    describe(request) {
      const command = table.commands[table.find(request)];
      if (command === undefined) return null;
      const { name, flags } = command;
      return { name, isReadOnly: (flags & FLAG.READONLY) !== 0, isBlocking: (flags & FLAG.BLOCKING) !== 0 };
    },
    accept(link) {
      const client = node.accept(link);
      return client && backendClient(node, client, whenActive);
    },
  };
}

function backendClient(node: Node, client: Client, whenActive: WhenActive): BackendClient {
  const received = (length: number): void => void (client.gone || node.received(client, length));
  return {
    logIn() {
      const user = node.access.users.find(node.config.restUser);
      if (!user?.enabled) return false;
      client.setUser(user, true);
      return true;
    },
    touch: () => void (client.lastActiveAt = node.host.monotonicMs()),
    send: (requests) => whenActive(() => feedText(requests, node.requestHandler.readBuffer, received)),
    gone: () => whenActive(() => node.gone(client)),
  };
}
