/**
 * The lease that allows one change of a cluster at a time. It is the name of the holder's connections, so it writes no
 * key, and ends when the last of the connections on which it was taken is closed or lost.
 *
 * A command first names its connections to all nodes, and then lists the clients of each. Of two commands that share a
 * node, at least one therefore sees the other. Replicas are included, so that the lease survives a failover.
 */
import { ReplyError } from '../resp/reply-reader.js';
import { randomId } from '../copy/random-id.js';
import { withoutArguments } from '../client/errors.js';
import { Refusal } from './errors.js';
import { ask, type CommandTarget } from './operations.js';

const PREFIX = 'sextet-change:';
const LISTED_HOLDER = /^id=(\d+) addr=(\S+) .*? name=(sextet-change:([\w-]+):\S*)/gm;

export const LEASE_ENDED = 'This command has lost its connections, and with them its lease to change the cluster.';

export interface Holder {
  /** The name of its connections. */
  readonly lease: string;
  readonly operation: string;
  /** The address of its connection, as the node sees it. */
  readonly address: string;
}

export function newLease(operation: string, { connection }: CommandTarget): string {
  return `${PREFIX}${operation}:${randomId(connection.host)}`;
}

/** Returns the holders in the reply of CLIENT LIST. */
export function holdersIn(clientList: string): Holder[] {
  return [...clientList.matchAll(LISTED_HOLDER)].map(([, , address = '', lease = '', operation = '']) => ({
    lease,
    operation,
    address,
  }));
}

export function describeHolder({ operation, address }: Holder): string {
  return `Another command is changing the cluster: ${operation}, connected from ${address}`;
}

/** Takes the lease until the connections close. If it returns another holder, the caller must close them. */
export async function takeLease(nodes: readonly CommandTarget[], lease: string): Promise<Holder | null> {
  // A command that only waits must not look like the holder to a third one.
  const holder = await otherHolder(nodes, lease);
  if (holder !== null) return holder;
  await extendLease(nodes, lease);
  return otherHolder(nodes, lease);
}

/**
 * Like `takeLease`, for the stand-in of redis-cli, whose plan would be outdated after a wait. redis-cli needs no
 * permission for CLIENT, so a refusal of that command only returns a warning.
 */
export async function requireLease(nodes: readonly CommandTarget[], operation: string): Promise<string | null> {
  const outcome = await takeLease(nodes, newLease(operation, nodes[0]!)).catch((error: unknown) =>
    error instanceof Refusal ? error.problem : Promise.reject(error),
  );
  if (outcome === null || typeof outcome === 'string') return outcome;
  throw new Refusal(`${describeHolder(outcome)}. Try again when it has ended`);
}

/**
 * Adds further connections to the lease that was taken on those of `held`. It is never taken anew: another command may
 * have run meanwhile, and the holder would undo its result.
 */
export async function renewLease(
  held: readonly CommandTarget[],
  nodes: readonly CommandTarget[],
  lease: string,
): Promise<void> {
  const lost = held.filter(({ connection }) => connection.isLost);
  // The other command may be unable to reach the nodes that still have the lease.
  if (lost.length === held.length || (lost.length > 0 && (await otherHolder(nodes, lease))))
    throw new Refusal(LEASE_ENDED);
  await extendLease(nodes, lease);
}

async function extendLease(nodes: readonly CommandTarget[], lease: string): Promise<void> {
  await Promise.all(nodes.map((node) => sendClient(node, 'SETNAME', lease)));
}

async function otherHolder(nodes: readonly CommandTarget[], own: string): Promise<Holder | null> {
  const lists = await Promise.all(nodes.map((node) => sendClient(node, 'LIST', 'TYPE', 'normal')));
  return lists.flatMap(holdersIn).find(({ lease }) => lease !== own) ?? null;
}

async function sendClient(node: CommandTarget, subcommand: string, ...args: string[]): Promise<string> {
  const reply = await ask(node, 'CLIENT', subcommand, ...args);
  if (!(reply instanceof ReplyError)) return String(reply);
  throw new Refusal(
    `${node.member.name} refused CLIENT ${subcommand}: ${withoutArguments(reply)}\nCLIENT SETNAME and CLIENT LIST keep ` +
      'two commands from changing a cluster at once. Allow them with the ACL rules +client|setname +client|list',
  );
}
