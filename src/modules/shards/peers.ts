/** Delivers requests to other nodes and to this one. Each request gets one response, never within the call. */
import type { ByteLink, LinkEvents } from '../../base/host.js';
import { Channel } from './channel.js';
import { Credentials } from './credentials.js';
import { admit, initiate } from './handshake.js';
import type { ShardRequest, ShardResponse } from './protocol.js';
import type { Respond, Responder } from './responder.js';
import type { Member, ShardNode } from './shard-node.js';

/** The first byte of a connection, by module. */
const TAGS = { search: '\xf1', timeseries: '\xf2' };
const EQUIVALENT_COMMANDS = { search: ['ft.create', 'ft.search', 'ft.dropindex'], timeseries: ['ts.mrange'] };
const VERSION = 1;
const UNREACHABLE = 'it is not reachable';
/** A node that rejects a connection logs a warning, so the next attempt waits. */
const REJECTED_MS = 500;
const MAX_QUIET_MS = 60_000;
/** A connection that owes a response for this long is replaced. */
const SILENCE_MS = 30_000;

export type ShardedModule = keyof typeof TAGS;

interface Peer {
  readonly channel: Channel;
  readonly pending: Map<number, Respond>;
  activeAt: number;
}

export class Peers<Q> {
  private readonly peers = new Map<string, Peer>();
  /** When a node has rejected a connection first and last, since its last response. */
  private readonly rejections = new Map<string, { readonly firstAt: number; readonly lastAt: number }>();
  private readonly credentials: Credentials;
  private lastId = 0;

  constructor(
    private readonly node: ShardNode,
    private readonly module: ShardedModule,
    private readonly responder: Responder<Q>,
  ) {
    this.credentials = new Credentials(node, EQUIVALENT_COMMANDS[module]);
  }

  /** Omit `respond` for a request that has no response. */
  send(to: string, request: ShardRequest, respond?: Respond): void {
    const { host, membership } = this.node;
    const later: Respond = (response) => host.endOfIteration(() => respond?.(response));
    if (to === membership!.cluster.myId)
      return host.endOfIteration(() => this.responder.serve('local:', request, later));
    const member = membership!.cluster.node(to);
    if (member?.health !== 'ok' || member.address.ip === '') return later({ kind: 'lost', reason: UNREACHABLE });
    if (this.hasRejected(to, REJECTED_MS)) return later({ kind: 'refused', reason: this.rejection });
    this.peers.get(to)?.channel.closeIfRevoked();
    const peer = this.peers.get(to) ?? this.connect(member);
    const id = ++this.lastId;
    if (peer.pending.size === 0) peer.activeAt = host.monotonicMs();
    if (respond !== undefined) peer.pending.set(id, respond);
    peer.channel.send(id, request);
  }

  /**
   * Whether background work should leave a node alone, because it does not seem to speak the protocol. A node that
   * does not know this one yet, or that crashes, closes a connection in the same way. The pause therefore lasts only
   * as long as the node has been rejecting connections.
   */
  isQuiet(id: string): boolean {
    const { firstAt = 0, lastAt = 0 } = this.rejections.get(id) ?? {};
    return this.hasRejected(id, Math.min(lastAt - firstAt, MAX_QUIET_MS));
  }

  private hasRejected(id: string, withinMs: number): boolean {
    const at = this.rejections.get(id)?.lastAt;
    return at !== undefined && this.node.host.monotonicMs() - at < withinMs;
  }

  tick(): void {
    const { host, membership } = this.node;
    for (const [id, { channel, pending, activeAt }] of this.peers) {
      const isSilent = pending.size > 0 && host.monotonicMs() - activeAt > SILENCE_MS;
      if (isSilent || membership?.cluster.node(id)?.health !== 'ok') channel.close(UNREACHABLE);
    }
  }

  accept(firstByte: number, link: ByteLink): LinkEvents | null {
    if (firstByte !== TAGS[this.module].charCodeAt(0)) return null;
    const { cluster } = this.node.membership!;
    const origin = `${++this.lastId}:`;
    const isMember = (line: string): boolean =>
      cluster.view.table.all().some(({ id }) => line === this.greeting(id, cluster.myId));
    const channel: Channel = new Channel(this.node.host, () => link, {
      handshake: (send) => admit(this.node.host, this.credentials, isMember, send),
      received: (id, request) => this.serve(origin, channel, id, request as ShardRequest),
      closed: () => this.responder.holds.releaseAll(origin),
    });
    return channel;
  }

  /** A request of another shape, as from another version, must not stop this node. */
  private serve(origin: string, channel: Channel, id: number, request: ShardRequest): void {
    try {
      this.responder.serve(origin, request, (response) => channel.send(id, response));
    } catch (error) {
      if (!(error instanceof TypeError)) throw error;
      this.node.host.log.log(
        'warning',
        `Invalid ${this.module} request on the cluster bus: ${JSON.stringify(error.message)}`,
      );
      channel.close('');
    }
  }

  private greeting(from: string, to: string): string {
    return `${TAGS[this.module]}sextet ${VERSION} ${from} ${to}`;
  }

  private get rejection(): string {
    return `it closed the connection; every shard must be a sextet server with the ${this.module} module`;
  }

  private connect({ id, address }: Member): Peer {
    const { host, membership } = this.node;
    const pending = new Map<number, Respond>();
    const channel: Channel = new Channel(host, (events) => membership!.openLink(address.ip, address.busPort, events), {
      handshake: (send) => initiate(host, this.credentials, this.greeting(membership!.cluster.myId, id), send),
      received: (requestId, response) => {
        const respond = pending.get(requestId);
        pending.delete(requestId);
        peer.activeAt = host.monotonicMs();
        this.rejections.delete(id);
        respond?.(response as ShardResponse);
      },
      closed: (reason) => {
        const isRejected = channel.isUp && !channel.hasReceived && reason !== UNREACHABLE;
        const lastAt = host.monotonicMs();
        if (isRejected) this.rejections.set(id, { firstAt: this.rejections.get(id)?.firstAt ?? lastAt, lastAt });
        this.peers.delete(id);
        for (const respond of pending.values()) respond({ kind: 'lost', reason: isRejected ? this.rejection : reason });
      },
    });
    const peer: Peer = { channel, pending, activeAt: 0 };
    this.peers.set(id, peer);
    return peer;
  }
}
