/** Helpers for the operations that change a deployment: finding nodes, sending commands and waiting for the result. */
import { type Reply, ReplyError } from '../../resp/reply-reader.js';
import { type Connection, withoutArguments } from '../connection.js';
import { isLoopback } from '../doctor/server-report.js';
import { verdictOf } from '../manager.js';
import { describeDispute } from '../topology.js';
import { firstFew, UserError } from '../user-error.js';
import { until, within } from '../wait.js';
import { isReachable, type ReachableNode, type Survey, type SurveyedNode } from './survey.js';

/** Longer than the timeout of MIGRATE, so that the server reports a slow target first. */
const REPLY_TIMEOUT_MS = 90_000;
const POLLING = { everyMs: 25, atMostMs: 60_000 };
const MIN_ID_PREFIX = 6;

export type CommandTarget = Pick<ReachableNode, 'member' | 'connection'>;

/** Sends a command. Throws on an error reply, without the arguments, which may hold a password or a key. */
export async function send(node: CommandTarget, ...args: Parameters<Connection['ask']>): Promise<Reply> {
  const name = args.slice(0, args[0] === 'CLUSTER' ? 2 : 1).join(' ');
  const result = await within(
    REPLY_TIMEOUT_MS,
    node.connection.ask(...args).then((reply) => ({ reply })),
  );
  if (result === null)
    throw new UserError(`${node.member.name} did not reply to ${name} within ${REPLY_TIMEOUT_MS / 1000} s`);
  if (result.reply instanceof ReplyError)
    throw new UserError(`${node.member.name} refused ${name}: ${withoutArguments(result.reply)}`);
  return result.reply;
}

/** Finds a node by its name, its port, `host:port`, or the start of its ID. */
export function findNode({ nodes }: Survey, reference: string): SurveyedNode {
  const [, host, port] = /^(?:\[?(.+?)\]?:)?(\d{1,5})$/.exec(reference) ?? [];
  const hasHost = (node: SurveyedNode) =>
    host === undefined || host === node.host || host === node.line?.host || (isLoopback(host) && isLoopback(node.host));
  const matches = nodes.filter(
    (node) =>
      node.member.name === reference ||
      (node.member.port === Number(port) && hasHost(node)) ||
      (reference.length >= MIN_ID_PREFIX && node.id?.startsWith(reference)),
  );
  const [first] = matches;
  if (first && matches.length === 1) return first;
  const names = (first ? matches : nodes).map(({ member, id }) => `${member.name} ${id ?? ''}`.trimEnd());
  throw new UserError(
    `${first ? 'More than one' : 'No'} node matches "${reference}". Choose from:\n${firstFew(names)}`,
  );
}

export function requireReachable(node: SurveyedNode): ReachableNode {
  if (isReachable(node)) return node;
  throw new UserError(node.failure ?? `${node.member.name} is unreachable`);
}

export function primariesOf({ nodes }: Survey): ReachableNode[] {
  return nodes.filter(isReachable).filter(({ line }) => line.role === 'primary');
}

export function replicasOf({ nodes }: Survey, primary: SurveyedNode): ReachableNode[] {
  return nodes.filter(isReachable).filter(({ line }) => primary.id !== null && line.primaryId === primary.id);
}

/** Polls until `pending` returns no more descriptions of what is missing. */
export async function waitUntil(goal: string, pending: () => Promise<readonly string[]>): Promise<void> {
  let last: readonly string[] = [];
  const poll = async () => {
    last = (await within(POLLING.atMostMs, pending())) ?? ['a node is not responding'];
    return last.length === 0 || null;
  };
  if (await until(poll, POLLING)) return;
  throw new UserError(`Timed out after ${POLLING.atMostMs / 1000} s waiting for ${goal}:\n${firstFew(last)}`);
}

/**
 * Waits until the cluster nodes agree on each other's roles and slots. With `mustBeUp`, also waits for state `ok`,
 * which a new node reaches two seconds after its start.
 */
export function waitForAgreement(nodes: readonly CommandTarget[], { mustBeUp = false } = {}): Promise<void> {
  const managed = nodes.map(({ member, connection }) => ({ ...member, connection }));
  return waitUntil('the nodes to agree', async () => {
    const { topology, open } = await verdictOf(managed);
    return mustBeUp ? open : topology.disputes.map(describeDispute);
  });
}
