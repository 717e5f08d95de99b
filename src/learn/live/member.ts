/**
 * One node of a watched cluster. It keeps the connection that `sextet status` would open, and reads over it what
 * `status` and `doctor` judge. A node that does not reply holds up one survey, and is then awaited in the background.
 */
import { formatAddress, resolveClusterPeer } from '../../parsers/address.js';
import type { NodeLine } from '../../parsers/cluster-nodes.js';
import { isShardWaiting } from '../../parsers/durability.js';
import { count, type Fields, hasKeyspaceSection, parseInfo } from '../../parsers/info.js';
import { encodeRequest } from '../../resp/encode-request.js';
import { type Reply, ReplyError } from '../../resp/reply-reader.js';
import { type Contact, contactNode, contactPeer, endpointOf } from '../../admin/survey.js';
import { FAILURE_SETTINGS } from '../../admin/doctor/diagnose.js';
import { isFailing } from '../../admin/doctor/finding.js';
import { clockOf, emptyReport, settingsOf, shardExplanationIn, viewOf } from '../../admin/doctor/inspect.js';
import type { ServerReport } from '../../admin/doctor/server-report.js';
import { SLOT_COUNT } from '../../slots/role-plan.js';
import { connect, type Endpoint, REPLY_TIMEOUT_MS } from '../../client/access.js';
import type { Connection } from '../../client/connection.js';
import { NoReply, withoutArguments } from '../../client/errors.js';
import type { View } from '../../parsers/topology.js';
import { UserError } from '../../system/user-error.js';
import { pause, within } from '../../system/wait.js';
import { KeyEvents } from './key-events.js';

export interface Reading {
  readonly contact: Contact;
  readonly server: ServerReport;
  /** The reply to CLUSTER EXPLAIN. Null if the node sees no problem or lacks the command. */
  readonly explained: Reply;
}

/** A line about a node, and the node whose CLUSTER NODES has it. */
export interface Listing {
  readonly line: NodeLine;
  readonly by: Endpoint;
}

/** After this time without a reply, the last reading says too little about the node to be shown. */
const SILENT_AFTER_MS = 1_000;

/** These go out in one write, so that the node's flags and its message counters are of the same moment. */
const QUERY = [['INFO'], ['CLUSTER', 'NODES'], ['CLUSTER', 'INFO']];

export class Member {
  readonly keyEvents = new KeyEvents(() => connect(this.endpoint));
  /** The last line that another node had about this one. Null if none has ever listed it. */
  listing: Listing | null = null;
  private contact: Contact | null = null;
  private latest: Reading | null = null;
  private pending: Promise<Reading> | null = null;
  /** The commands that the node has refused on this connection. A repetition would only fill its error statistics. */
  private readonly refused = new Set<string>();
  private isClosed = false;

  /** `endpoint` is where the node has last replied. */
  constructor(
    readonly id: string,
    public endpoint: Endpoint,
  ) {}

  /** Unless `mustWait` is set, a node that was unreachable gets the result of its last completed attempt. */
  async read(mustWait: boolean): Promise<Reading> {
    const { latest } = this;
    this.pending ??= this.query().then((reading) => {
      this.pending = null;
      this.latest = reading;
      return reading;
    });
    const { pending } = this;
    if (latest?.server.view === null && !mustWait) return latest;
    const limitMs = latest === null ? REPLY_TIMEOUT_MS : SILENT_AFTER_MS;
    // If this process was itself suspended, the timer fires before the reply that has arrived is read.
    const reading = (await within(limitMs, pending)) ?? (await Promise.race([pending, pause(20)]));
    this.latest = reading ?? this.failed('is not responding');
    return this.latest;
  }

  /** Sends a read-only command over the node's connection. Returns null if the node is unreachable. */
  async ask(...args: (string | number)[]): Promise<Reply> {
    const connection = this.latest?.contact.connection;
    return connection ? connection.ask(...args).catch(() => null) : null;
  }

  close(): void {
    this.isClosed = true;
    this.disconnect();
  }

  /** The next reading connects again. */
  disconnect(): void {
    this.keyEvents.unsubscribe();
    this.contact?.connection?.close();
  }

  private async query(): Promise<Reading> {
    const kept = this.contact?.connection?.isLost === false ? this.contact : null;
    const contact = kept ?? (await this.connect());
    const { connection } = contact;
    if (connection === null) return unreachable(contact);
    try {
      return await this.readFrom(contact, connection);
    } catch (error) {
      if (!(error instanceof UserError)) throw error;
      if (error instanceof NoReply) return this.failed('is not responding');
      // A new connection fails with the reason that `sextet status` gives.
      return kept && !this.isClosed ? this.query() : this.failed('has closed the connection');
    }
  }

  /** The address that has worked comes first, because the one that the cluster announces may be unusable from here. */
  private async connect(): Promise<Contact> {
    const { listing } = this;
    const { address, ...login } = this.endpoint;
    const listed = listing && formatAddress(resolveClusterPeer(listing.line, listing.by.address));
    const known = listed === formatAddress(address) ? null : await contactNode(address, login, this.id);
    const contact = known?.connection || listing === null ? known! : await contactPeer(listing.line, listing.by);
    this.contact = contact;
    this.refused.clear();
    contact.connection?.limitSilence(REPLY_TIMEOUT_MS);
    if (contact.connection)
      this.endpoint = endpointOf({ connection: contact.connection }, (contact === known ? login : listing!.by).key);
    if (this.isClosed) contact.connection?.close();
    return contact;
  }

  private async readFrom(contact: Contact, connection: Connection): Promise<Reading> {
    const sentAt = Date.now();
    const request = Buffer.concat(QUERY.map((args) => encodeRequest(args)));
    const replies = (await connection.exchange(request, QUERY.length)) as Reply[];
    const repliedAt = Date.now();
    // A node of the course project may have only CLUSTER NODES.
    const refusal = replies.find((reply, i) => reply instanceof ReplyError && (i === 1 || reply.code !== 'ERR'));
    if (refusal instanceof ReplyError) return this.failed(`refuses to report its state: ${withoutArguments(refusal)}`);
    const [text = '', nodes = '', state = ''] = replies.map((reply) => (Buffer.isBuffer(reply) ? String(reply) : ''));
    const view = viewOf(nodes);
    if (view?.viewer !== this.id) return this.failed(`is no longer node ${this.id}`);
    const keys = hasKeyspaceSection(text) ? null : await this.askUnlessRefused(connection, 'DBSIZE');
    const [info, cluster] = [parseInfo(`cluster_enabled:1\r\n${text}`), parseInfo(state)];
    const isTroubled = seesProblem(view, cluster, info);
    const [explained = null, ...settings] = await Promise.all(
      (isTroubled ? [['CLUSTER', 'EXPLAIN'], ...FAILURE_SETTINGS.map((name) => ['CONFIG', 'GET', name])] : []).map(
        (args) => this.askUnlessRefused(connection, ...args),
      ),
    );
    const server: ServerReport = {
      ...emptyReport(connection.address, { kind: 'open' }),
      info,
      cluster,
      view,
      settings: settingsOf(settings.flatMap((pair) => pair ?? [])),
      clock: clockOf(info, sentAt, repliedAt),
      shardExplanation: shardExplanationIn(explained),
    };
    const keyspace = typeof keys === 'number' ? `\r\ndb0:keys=${keys}` : '';
    return { contact: { ...contact, info: text + keyspace }, server, explained };
  }

  private async askUnlessRefused(connection: Connection, ...args: string[]): Promise<Reply> {
    const reply = this.refused.has(args.join()) ? null : await connection.ask(...args);
    if (!(reply instanceof ReplyError)) return reply;
    this.refused.add(args.join());
    return null;
  }

  private failed(what: string): Reading {
    const { address } = this.endpoint;
    const member = { name: formatAddress(address), port: address.port };
    const failure = `${member.name} ${what}`;
    return unreachable({ member, host: address.host, pid: null, id: this.id, connection: null, info: '', failure });
  }
}

function unreachable(contact: Contact): Reading {
  const address = { host: contact.host, port: contact.member.port };
  const server = emptyReport(address, { kind: 'unreachable', reason: contact.failure ?? '' });
  return { contact, server, explained: null };
}

function seesProblem(view: View, cluster: Fields, info: Fields): boolean {
  const hasFailedWrite = ['aof_last_write_status', 'aof_last_bgrewrite_status', 'rdb_last_bgsave_status'].some(
    (name) => info.get(name) === 'err',
  );
  return (
    cluster.get('cluster_state') !== 'ok' ||
    count(cluster, 'cluster_slots_assigned') < SLOT_COUNT ||
    [...view.lines.values()].some((line) => isFailing(line) || line.port === 0) ||
    isShardWaiting(info) ||
    hasFailedWrite
  );
}
