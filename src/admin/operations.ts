/** Helpers for the operations that change a deployment: finding nodes, sending commands and waiting for the result. */
import { textOfBytes } from '../base/raw-text.js';
import { isLoopback } from '../parsers/address.js';
import type { NodeLine } from '../parsers/cluster-nodes.js';
import { fieldOf, type Fields, parseInfo } from '../parsers/info.js';
import { type Reply, ReplyError } from '../resp/reply-reader.js';
import { type Argument, Batch } from '../client/batch.js';
import { clockOf, sleep } from '../client/client-host.js';
import type { Connection } from '../client/connection.js';
import { verdictOf } from '../deploy/up/manager.js';
import { Interrupted, withoutArguments } from '../client/errors.js';
import { arrayOf } from '../client/reply-decoder.js';
import {
  addressedLineOf,
  describeDispute,
  layoutDisputesOf,
  mergeViews,
  parseView,
  type View,
} from '../parsers/topology.js';
import { firstFew } from '../system/user-error.js';
import { until } from '../system/wait.js';
import { ChangeError, NodeDown, Refusal } from './errors.js';
import { isReachable, type ReachableNode, type Survey, type SurveyedNode } from './survey.js';

const TIMEOUT_MS = 60_000;
/** Most waits end with a packet that is already on its way, so the first polls follow each other quickly. */
const POLLING = [
  { everyMs: 2, atMostMs: 10 },
  { everyMs: 25, atMostMs: Number.POSITIVE_INFINITY },
];
const LOADING_RETRY_MS = 25;
/** A change that a node has broadcast arrives within this time. Any other waits for a heartbeat. */
const BROADCAST_MS = 200;
const MIN_ID_PREFIX = 6;
/** After the stop signal, a wait gets this long to end by itself, so that open slots can still be closed. */
const STOPPING_MS = 2000;
/** This many SETSLOT commands fit into one TCP segment. The number is even, because some come in pairs. */
const SETSLOTS_AT_ONCE = 12;
const DEFAULT_NODE_TIMEOUT_MS = 15_000;
/** The delays of an election that do not depend on the node timeout. */
const ELECTION_DELAY_MS = 5000;

/** A write that is replicated and changes nothing. The payload has no library: only RDB version 10 and its CRC-64. */
export const EMPTY_WRITE = ['FUNCTION', 'RESTORE', Buffer.from('0a005d9b5c400f7fa2da', 'hex')];

export type CommandTarget = Pick<ReachableNode, 'member' | 'connection' | 'signal'> & { readonly info?: string };

export type Server = CommandTarget & { readonly info: string };

type Args = Parameters<Connection['ask']>;

function nameOf(args: Args): string {
  return args.slice(0, ['CLUSTER', 'CONFIG', 'ACL'].includes(String(args[0])) ? 2 : 1).join(' ');
}

/** Sends a command and returns its reply, which may be an error. Waits while the node loads data from its primary. */
export async function ask({ connection }: CommandTarget, ...args: Args): Promise<Reply> {
  for (let waitedMs = 0; ; waitedMs += LOADING_RETRY_MS) {
    const reply = await connection.ask(...args);
    if (!(reply instanceof ReplyError) || reply.code !== 'LOADING' || waitedMs > TIMEOUT_MS) return reply;
    await sleep(connection.host, LOADING_RETRY_MS);
  }
}

/** Like `ask`, but throws on an error reply. The message omits the arguments, which may hold a password or a key. */
export async function send(node: CommandTarget, ...args: Args): Promise<Reply> {
  const reply = await ask(node, ...args);
  if (!(reply instanceof ReplyError)) return reply;
  throw replyFailure(`${node.member.name} refused ${nameOf(args)}`, reply);
}

/** `what` names the node and the command. */
export function replyFailure(what: string, reply: ReplyError): ChangeError {
  const code = reply.code === 'NOREPLICAS' ? 'unacknowledged' : 'error-reply';
  return new ChangeError(code, `${what}: ${withoutArguments(reply)}`);
}

/** Sends commands as a pipeline. An error reply is a value. A string must be ASCII. */
export async function askBatch(node: CommandTarget, commands: readonly (readonly Argument[])[]): Promise<Reply[]> {
  if (commands.length === 0) return [];
  if (commands.length > SETSLOTS_AT_ONCE && mayStall(node, commands)) {
    const replies: Reply[] = [];
    for (let at = 0; at < commands.length; at += SETSLOTS_AT_ONCE)
      replies.push(...(await askBatch(node, commands.slice(at, at + SETSLOTS_AT_ONCE))));
    return replies;
  }
  const batch = new Batch(0);
  for (const args of commands) batch.add(args);
  return (await node.connection.exchange(batch.endUnit(0).bytesOf([0]), commands.length)) as Reply[];
}

/** Sends one command for each key. `isImporting` means that the node does not own their slots, and needs ASKING. */
export async function askForKeys<Key>(
  node: CommandTarget,
  keys: readonly Key[],
  commandOf: (key: Key) => readonly Argument[],
  isImporting: boolean,
): Promise<Reply[]> {
  const commands = keys.flatMap((key) => (isImporting ? [['ASKING'], commandOf(key)] : [commandOf(key)]));
  return (await askBatch(node, commands)).filter((_, i) => !isImporting || i % 2 === 1);
}

/**
 * On a real Valkey, SETSLOT blocks until the replicas have it. Valkey 9.1 never runs the part of a pipeline that it
 * reads meanwhile.
 */
function mayStall({ info = '' }: CommandTarget, commands: readonly (readonly Argument[])[]): boolean {
  const isValkey = fieldOf(info, 'valkey_version') !== '' && fieldOf(info, 'sextet_version') === '';
  return isValkey && Number(fieldOf(info, 'connected_slaves')) > 0 && commands.some((args) => args[1] === 'SETSLOT');
}

/** Like `send` for thousands of commands that may be repeated. */
export async function sendBatch(node: CommandTarget, commands: readonly (readonly Argument[])[]): Promise<Reply[]> {
  const replies = await askBatch(node, commands);
  // `send` waits out LOADING and reports any other error.
  for (const [i, args] of commands.entries())
    if (replies[i] instanceof ReplyError) replies[i] = await send(node, ...args);
  return replies;
}

export async function viewOf(node: CommandTarget): Promise<View> {
  return parseView(String(await send(node, 'CLUSTER', 'NODES')));
}

/** Returns what a node says about itself now. */
export async function ownLineOf(node: CommandTarget): Promise<NodeLine> {
  const { lines, viewer } = await viewOf(node);
  return lines.get(viewer) as NodeLine;
}

export async function infoOf(node: CommandTarget, section: string): Promise<Fields> {
  return parseInfo(String(await send(node, 'INFO', section)));
}

/** Returns null if the node refuses CONFIG GET or lacks the directive. */
export async function configOf(node: CommandTarget, name: string): Promise<string | null> {
  const value = arrayOf(await ask(node, 'CONFIG', 'GET', name))[1];
  return Buffer.isBuffer(value) ? textOfBytes(value) : null;
}

/** Returns the time within which the cluster notices that a primary has failed, and promotes its replica. */
export async function electionTimeOf(node: CommandTarget | undefined): Promise<number> {
  return (
    2 * Number((node && (await configOf(node, 'cluster-node-timeout'))) ?? DEFAULT_NODE_TIMEOUT_MS) + ELECTION_DELAY_MS
  );
}

/** Converts a reply that is a list of maps. */
export function recordsIn(reply: Reply): Map<string, string>[] {
  return arrayOf(reply)
    .map(arrayOf)
    .map((fields) => {
      const record = new Map<string, string>();
      for (let i = 0; i + 1 < fields.length; i += 2) record.set(String(fields[i]), String(fields[i + 1]));
      return record;
    });
}

export async function isReplica(node: CommandTarget): Promise<boolean> {
  return (await infoOf(node, 'replication')).get('role') === 'slave';
}

export async function setSlots(node: Server, slots: readonly number[], ...state: string[]): Promise<void> {
  const commands = slots.map((slot) => ['CLUSTER', 'SETSLOT', slot, ...state]);
  // Under Valkey's profile, each SETSLOT outside a transaction waits for the replicas. This relies on sextet.
  const isBatched = slots.length > 1 && ['sextet_version', 'valkey_version'].every((name) => fieldOf(node.info, name));
  if (isBatched && !(await askBatch(node, [['MULTI'], ...commands, ['EXEC']])).flat().some(isError)) return;
  await sendBatch(node, commands);
}

export function isError(reply: Reply | undefined): boolean {
  return reply instanceof ReplyError;
}

/** Finds a node by its name, its port, `host:port`, or the start of its ID. */
export function findNode({ nodes, views }: Survey, reference: string): SurveyedNode {
  const [, host, port] = /^(?:\[?(.+?)\]?:)?(\d{1,5})$/.exec(reference) ?? [];
  const isAt = ({ id, member, host: used }: SurveyedNode): boolean => {
    const listed = addressedLineOf(views, id ?? '');
    const hosts = [used, listed?.host, listed?.hostname];
    return [member.port, listed?.port].includes(Number(port)) && (host === undefined || hosts.includes(host));
  };
  const isNamed = (node: SurveyedNode): boolean =>
    node.member.name === reference ||
    isAt(node) ||
    (reference.length >= MIN_ID_PREFIX && !!node.id?.startsWith(reference));
  // Nodes on this machine may each have a loopback address of their own, so an exact match comes first.
  const isAtLoopback = (node: SurveyedNode): boolean =>
    node.member.port === Number(port) && isLoopback(host ?? '') && isLoopback(node.host);
  const matches = nodes.filter(nodes.some(isNamed) ? isNamed : isAtLoopback);
  const [first] = matches;
  if (first && matches.length === 1) return first;
  const names = (first ? matches : nodes).map(({ member, id }) => `${member.name} ${id ?? ''}`.trimEnd());
  throw new Refusal(`${first ? 'More than one' : 'No'} node matches "${reference}". Choose from:\n${firstFew(names)}`);
}

export function requireReachable(node: SurveyedNode): ReachableNode {
  if (isReachable(node)) return node;
  throw new NodeDown(node.failure ?? `${node.member.name} is unreachable`);
}

export function primariesOf({ nodes }: Survey): ReachableNode[] {
  return nodes.filter(isReachable).filter(({ line }) => line.role === 'primary');
}

/** Returns the primary of a node's shard: the node itself, or its present primary. */
export function shardPrimaryOf({ nodes }: Survey, node: SurveyedNode): SurveyedNode {
  return nodes.find(({ id }) => id !== null && id === node.line?.primaryId) ?? node;
}

export function replicasOf({ nodes }: Survey, primary: SurveyedNode): ReachableNode[] {
  return nodes.filter(isReachable).filter(({ line }) => primary.id !== null && line.primaryId === primary.id);
}

/** Polls on the clock of `node` until `pending` returns no more descriptions of what is missing. */
export async function waitUntil(
  node: CommandTarget | undefined,
  goal: string,
  pending: () => Promise<readonly string[]>,
): Promise<void> {
  const missing = await missingAfter(TIMEOUT_MS, node, pending);
  if (missing.length > 0)
    throw new ChangeError(
      'timeout',
      `Timed out after ${TIMEOUT_MS / 1000} s waiting for ${goal}:\n${firstFew(missing)}`,
    );
}

/** Like `waitUntil`, but returns what is still missing after `ms`. */
export async function missingAfter(
  ms: number,
  node: CommandTarget | undefined,
  pending: () => Promise<readonly string[]>,
): Promise<readonly string[]> {
  const clock = clockOf(node?.connection.host);
  const startedAt = clock.now();
  let last: readonly string[] = [];
  const poll = async (): Promise<true | null> => {
    if (node?.signal?.aborted && last.length > 0 && clock.now() - startedAt > STOPPING_MS)
      throw new ChangeError('failed', `Interrupted during a wait:\n${firstFew(last)}`);
    last = await pending().catch((error) => {
      if (error instanceof Interrupted && error.message.includes(': LOADING ')) return [error.message];
      throw error;
    });
    return last.length === 0 || null;
  };
  for (const { everyMs, atMostMs } of POLLING)
    if (await until(poll, { everyMs, atMostMs: Math.min(atMostMs, ms), clock })) break;
  return last;
}

function verdictOn(nodes: readonly CommandTarget[]): ReturnType<typeof verdictOf> {
  return verdictOf(nodes.map(({ member, connection }) => ({ ...member, connection })));
}

/**
 * Waits until the nodes know each other's roles and slots. Nodes that lack a link between them do not prevent that.
 * With `mustBeUp`, also waits for state `ok`, which a new node reaches two seconds after its start.
 */
export function waitForAgreement(nodes: readonly CommandTarget[], { mustBeUp = false } = {}): Promise<void> {
  const clock = clockOf(nodes[0]?.connection.host);
  let announceAt = clock.now() + BROADCAST_MS;
  let hasAnnounced = false;
  return waitUntil(nodes[0], 'the nodes to agree', async () => {
    const verdict = mustBeUp ? await verdictOn(nodes) : null;
    const views = verdict?.views ?? (await Promise.all(nodes.map(viewOf)));
    const disputes = layoutDisputesOf(views);
    // A node that another one does not know may have been forgotten on purpose.
    const due = clock.now() < announceAt ? [] : disputes.filter(({ what }) => what !== 'unknown');
    for (const { about, viewer } of due) await announce(nodes, views, about.id, viewer.id);
    if (due.length > 0) [announceAt, hasAnnounced] = [clock.now() + BROADCAST_MS, true];
    const handshakes = hasAnnounced ? mergeViews(views).handshakes : [];
    return [...[...disputes, ...handshakes].map(describeDispute), ...(verdict?.unready ?? [])];
  });
}

/**
 * Waits until the nodes agree and have all their links. It does not leave the news to gossip, which can take half a
 * node timeout, and also introduces the nodes that do not know each other.
 */
export function spreadChanges(nodes: readonly CommandTarget[], { mustBeUp = false } = {}): Promise<void> {
  return waitUntil(nodes[0], 'the nodes to agree over their cluster bus ports', async () => {
    const { topology, open, views } = await verdictOn(nodes);
    const { disputes, handshakes } = topology;
    const due = disputes.filter(({ what }) => handshakes.length === 0 && ['unknown', 'role', 'slots'].includes(what));
    for (const { about, viewer } of due) await announce(nodes, views, about.id, viewer.id);
    return [...handshakes.map(describeDispute), ...(mustBeUp ? open : disputes.map(describeDispute))];
  });
}

/** Makes a node send a MEET, which carries its role, epoch and slots. `views` are those of `nodes`. */
export async function announce(
  nodes: readonly CommandTarget[],
  views: readonly View[],
  fromId: string,
  toId: string,
): Promise<void> {
  // Behind NAT, the address that this program uses may not work between the nodes.
  const to = addressedLineOf(views, toId);
  const from = nodes[views.findIndex(({ viewer }) => viewer === fromId)];
  if (from && to && !to.flags.includes('myself')) await ask(from, 'CLUSTER', 'MEET', to.host, to.port, to.busPort);
}
