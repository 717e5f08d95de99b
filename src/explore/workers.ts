/**
 * Recognizes the workers that outlive a search, so that a reset leaves them blocked. A pop with the timeout 0 never
 * returns null on a real server, and bee-queue's worker stops permanently when it does.
 *
 * A worker is known by the pop in which it waited before the search, because a fault gives it a new connection. The
 * keys of that pop are absent from the snapshot, so a reset cannot serve it. Stream readers are not spared, because
 * their position would not fit the restored stream.
 */
import type { Client } from '../node/client.js';
import type { EmbeddedServer } from '../embed/in-process/server.js';

const POP = /^b[lrz]/i;

export class Workers {
  private readonly pops: ReadonlySet<string>;

  constructor(servers: readonly EmbeddedServer[]) {
    const clients = servers.flatMap(({ instance }) => [...(instance?.node.clients.all.values() ?? [])]);
    this.pops = new Set(clients.flatMap((client) => endlessPopOf(client) ?? []));
  }

  /** Returns true for a worker, and cancels a fault that still waits for its reply, which would hit the next case. */
  spare(server: EmbeddedServer, clientId: number): boolean {
    const client = server.instance?.node.clients.all.get(clientId);
    if (client === undefined || !this.pops.has(endlessPopOf(client) ?? '')) return false;
    server.instance!.node.cancelEnd(client);
    return true;
  }
}

function endlessPopOf({ waiter, database }: Client): string | null {
  if (waiter?.wait.timeoutMs !== 0) return null;
  const { request } = waiter;
  const words = Array.from({ length: request.argc }, (_, i) => Buffer.from(request.bytes(i)).toString('latin1'));
  // Some workers rotate their queues.
  return POP.test(words[0]!) ? JSON.stringify([database, words.sort()]) : null;
}
