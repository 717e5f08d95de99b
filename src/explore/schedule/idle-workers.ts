/**
 * Lets each run start with its workers waiting for work. A reset ends their blocked commands, and a worker that was
 * still on its way back would send its requests in the column of an actor.
 */
import type { Client } from '../../node/client.js';
import { until } from '../../system/wait.js';
import { isApplication } from '../../faults/disturbed-node.js';
import type { InProcessNode } from '../../embed/in-process/node.js';

const RETURN_MS = 1000;

/** The clients that have been blocked outside `together`. False for one that then failed to block again. */
const returns = new WeakMap<Client, boolean>();

function clientsOf(nodes: readonly InProcessNode[]): Client[] {
  return nodes.flatMap((node) => [...node.clients.all.values()]).filter(isApplication);
}

export function noteWorkers(nodes: readonly InProcessNode[]): void {
  for (const client of clientsOf(nodes)) if (client.waiter !== null && !returns.has(client)) returns.set(client, true);
}

export async function untilWorkersWait(nodes: readonly InProcessNode[]): Promise<void> {
  const isAway = (client: Client): boolean => returns.get(client) === true && client.waiter === null;
  await until(async () => (clientsOf(nodes).some(isAway) ? null : true), { everyMs: 1, atMostMs: RETURN_MS });
  for (const client of clientsOf(nodes)) if (returns.has(client)) returns.set(client, client.waiter !== null);
}
