/** Helpers for the operations that change a deployment: finding nodes, sending commands and waiting for the result. */
import { isLoopback } from '../../client/address.js';
import { encodeRequest, type Reply, ReplyError } from '../../resp/reply-reader.js';
import type { Connection } from '../net/connection.js';
import { verdictOf } from '../up/manager.js';
import { withoutArguments } from '../net/errors.js';
import { describeDispute, parseView, type View } from '../topology.js';
import { firstFew, UserError } from '../user-error.js';
import { pause, until, within } from '../wait.js';
import { isReachable, type ReachableNode, type Survey, type SurveyedNode } from './survey.js';

const REPLY_TIMEOUT_MS = 90_000;
const POLLING = { everyMs: 25, atMostMs: 60_000 };
const MIN_ID_PREFIX = 6;

export interface CommandTarget extends Pick<ReachableNode, 'member' | 'connection'> {
  /** For a command with a timeout of its own, such as MIGRATE, so that the server reports a slow target first. */
  readonly extraWaitMs?: number;
}

type Args = Parameters<Connection['ask']>;

function nameOf(args: Args): string {
  return args.slice(0, args[0] === 'CLUSTER' ? 2 : 1).join(' ');
}

/** Sends a command and returns its reply, which may be an error. Waits while the node loads data from its primary. */
export async function ask({ member, connection, extraWaitMs = 0 }: CommandTarget, ...args: Args): Promise<Reply> {
  const timeoutMs = REPLY_TIMEOUT_MS + extraWaitMs;
  const deadline = performance.now() + timeoutMs;
  for (;;) {
    const result = await within(
      timeoutMs,
      connection.ask(...args).then((reply) => ({ reply })),
    );
    if (result === null)
      throw new UserError(`${member.name} did not reply to ${nameOf(args)} within ${timeoutMs / 1000} s`);
    const { reply } = result;
    if (!(reply instanceof ReplyError) || reply.code !== 'LOADING' || performance.now() > deadline) return reply;
    await pause(POLLING.everyMs);
  }
}

/** Like `ask`, but throws on an error reply. The message omits the arguments, which may hold a password or a key. */
export async function send(node: CommandTarget, ...args: Args): Promise<Reply> {
  const reply = await ask(node, ...args);
  if (!(reply instanceof ReplyError)) return reply;
  throw new UserError(`${node.member.name} refused ${nameOf(args)}: ${withoutArguments(reply)}`);
}

/** Like `send` for thousands of commands that may be repeated, with one write and one timer. */
export async function sendBatch(node: CommandTarget, commands: readonly string[][]): Promise<Reply[]> {
  if (commands.length === 0) return [];
  const bytes = Buffer.concat(commands.map((args) => encodeRequest(args)));
  const replies = await within(REPLY_TIMEOUT_MS, node.connection.exchange(bytes, commands.length));
  if (replies === null) throw new UserError(`${node.member.name} did not reply within ${REPLY_TIMEOUT_MS / 1000} s`);
  // `send` waits out LOADING and reports any other error.
  for (const [i, args] of commands.entries())
    if (replies[i] instanceof ReplyError) replies[i] = await send(node, ...args);
  return replies as Reply[];
}

export async function viewOf(node: CommandTarget): Promise<View> {
  return parseView(String(await send(node, 'CLUSTER', 'NODES')));
}

export async function setSlots(node: CommandTarget, slots: readonly number[], ...state: string[]): Promise<void> {
  await Promise.all(slots.map((slot) => send(node, 'CLUSTER', 'SETSLOT', slot, ...state)));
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

/**
 * Like `waitForAgreement`, but does not leave the news to gossip, which can take half a node timeout. A node sends a
 * MEET, which carries its role and slots, to each node that is out of date about it.
 */
export function spreadChanges(nodes: readonly ReachableNode[], { mustBeUp = false } = {}): Promise<void> {
  const managed = nodes.map(({ member, connection }) => ({ ...member, connection }));
  return waitUntil('the nodes to agree over their cluster bus ports', async () => {
    const { topology, open } = await verdictOf(managed);
    const { disputes, handshakes } = topology;
    const due = disputes.filter(({ what }) => handshakes.length === 0 && ['unknown', 'role', 'slots'].includes(what));
    const views = due.length > 0 ? await Promise.all(nodes.map(viewOf)) : [];
    for (const { about, viewer } of due) {
      // Behind NAT, the address that this program uses may not work between the nodes.
      const to = views
        .map(({ lines }) => lines.get(viewer.id))
        .find((line) => line?.linked && !line.flags.includes('myself'));
      const from = nodes.find(({ id }) => id === about.id);
      if (from && to) await ask(from, 'CLUSTER', 'MEET', to.host, to.port, to.busPort);
    }
    return [...handshakes.map(describeDispute), ...(mustBeUp ? open : disputes.map(describeDispute))];
  });
}
