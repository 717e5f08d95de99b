/**
 * Polls one node over a persistent connection with three cheap commands, reconnecting when needed.
 *
 *   CLUSTER NODES ─┐
 *   CLUSTER INFO ──┼──▶ told       timeout ──▶ silent       unreachable ──▶ gone       access denied ──▶ locked
 *   INFO ──────────┘
 */
import { type Fields, hasKeyspaceSection, parseInfo } from '../../client/info.js';
import { type Reply, ReplyError, textOf } from '../../resp/reply-reader.js';
import { Connection } from '../net/connection.js';
import { type AccessFailure, connect, type Endpoint, SILENT, whyLost } from '../net/access.js';
import { parseView, type View } from '../topology.js';
import { within } from '../wait.js';
import { KeyEvents } from './key-events.js';

export type PollResult =
  | NodeState
  | { readonly kind: 'silent' }
  | { readonly kind: 'gone'; readonly access: AccessFailure }
  | { readonly kind: 'locked'; readonly access: AccessFailure };

export interface NodeState {
  readonly kind: 'told';
  readonly view: View;
  readonly cluster: Fields;
  readonly info: Fields;
  /** How far the node's clock is ahead of the local clock. */
  readonly aheadMs: number;
  /** The CLUSTER EXPLAIN reply. Null if the node reports no problem or does not support the command. */
  readonly explained: Reply;
}

/** The timeout for one poll. A healthy node replies well within this time, even over a WAN. */
const POLL_TIMEOUT_MS = 800;

export class NodePoller {
  /** The node id, as reported by the node itself or by another node's CLUSTER NODES output. Null until it is known. */
  id: string | null;
  result: PollResult = { kind: 'silent' };
  readonly keyEvents = new KeyEvents(() => connect(this.endpoint));
  private connection: Connection | null = null;
  private pendingPoll: Promise<PollResult> | null = null;
  private canExplain = true;
  private isClosed = false;

  constructor(
    readonly endpoint: Endpoint,
    id: string | null,
  ) {
    this.id = id;
  }

  /** Polls the node. No new request is sent while an earlier one is pending. */
  async poll(): Promise<void> {
    if (this.isClosed) return;
    this.pendingPoll ??= this.examine().finally(() => {
      this.pendingPoll = null;
    });
    this.result = (await within(POLL_TIMEOUT_MS, this.pendingPoll)) ?? { kind: 'silent' };
    if (this.result.kind === 'told') this.id = this.result.view.viewer;
  }

  /**
   * Stops polling and closes the connection. A connection that is still being opened is closed once it is established.
   */
  close(): void {
    this.isClosed = true;
    this.keyEvents.unsubscribe();
    this.connection?.close();
  }

  private async examine(): Promise<PollResult> {
    try {
      if (this.connection === null || this.connection.isLost) {
        this.connection = null;
        const connected = await connect(this.endpoint);
        if (!(connected instanceof Connection)) return failureResult(connected);
        this.connection = connected;
        if (this.isClosed) connected.close();
      }
      return await this.question(this.connection);
    } catch (error) {
      return failureResult(await whyLost(error, this.endpoint.address, this.endpoint.key.tls));
    }
  }

  private async question(connection: Connection): Promise<PollResult> {
    const asked = Date.now();
    const replies = [connection.ask('CLUSTER', 'NODES'), connection.ask('CLUSTER', 'INFO'), connection.ask('INFO')];
    const [nodes, state, facts] = await Promise.all(replies);
    const middle = (asked + Date.now()) / 2;
    const refusal = [nodes, state, facts].find((reply) => reply instanceof ReplyError);
    if (refusal !== undefined) return { kind: 'locked', access: { kind: 'refused', text: refusal.text } };
    const view = parseView(textOf(nodes) ?? '');
    const text = textOf(facts) ?? '';
    const keyspace = hasKeyspaceSection(text) ? '' : `\ndb0:keys=${await connection.ask('DBSIZE')}`;
    const [cluster, info] = [parseInfo(textOf(state) ?? ''), parseInfo(text + keyspace)];
    const aheadMs = Number(info.get('server_time_usec') ?? middle * 1000) / 1000 - middle;
    const explained = seesProblem(view, cluster) ? await this.explain(connection) : null;
    return { kind: 'told', view, cluster, info, aheadMs, explained };
  }

  private async explain(connection: Connection): Promise<Reply> {
    const reply = this.canExplain ? await connection.ask('CLUSTER', 'EXPLAIN') : null;
    if (!(reply instanceof ReplyError)) return reply;
    this.canExplain = false; // Redis has no such command
    return null;
  }
}

function seesProblem(view: View, cluster: Fields): boolean {
  if (cluster.get('cluster_state') !== 'ok') return true;
  return [...view.lines.values()].some(({ flags }) => flags.includes('fail') || flags.includes('fail?'));
}

function failureResult(access: AccessFailure): PollResult {
  if (access === SILENT) return { kind: 'silent' };
  return access.kind === 'unreachable' ? { kind: 'gone', access } : { kind: 'locked', access };
}
