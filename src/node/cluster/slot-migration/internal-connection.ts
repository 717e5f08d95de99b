/**
 * The source's side of the handshake in Redis' slot migration protocol (slots/atomic/redis.ts), on a connection that
 * has authenticated with the cluster's secret. Redis lets such a connection run any command. Here it can only start or
 * join a migration, so the secret gives no more access than the cluster bus does.
 */
import type { Cluster } from '../../../gossip/cluster.js';
import { isNodeId } from '../../../gossip/bus/malformed.js';
import type { Request } from '../../../resp/request.js';
import { slotsOf } from '../../../slots/atomic/dialect.js';
import { NOT_READY, SNAPSHOT_FOLLOWS, SYNC_ACCEPTED } from '../../../slots/atomic/redis.js';
import { SLOT_COUNT, type SlotRange } from '../../../slots/slot-set.js';
import { argumentsOf, isSyncSlots } from './job-runner.js';
import type { ChannelListener, PeerChannel } from './peer-channel.js';
import type { SlotMigrations } from './slot-migrations.js';

/** A request of the handshake is at most this large: a list of 8,192 slot ranges. */
const MAX_REQUEST_BYTES = 256 * 1024;

export class InternalConnection implements ChannelListener {
  private targetId = '';

  constructor(
    private readonly channel: PeerChannel,
    private readonly migrations: SlotMigrations,
    private readonly cluster: Cluster,
  ) {}

  onInput(): void {
    const { channel } = this;
    const error = channel.parseChunk((count) => {
      for (let k = 0; k < count && channel.listener === this; k++) {
        const reply = this.serve(channel.parser.reqs[k]!);
        if (reply !== null) channel.writeLine(reply);
      }
      return channel.listener === this;
    });
    if (error !== null || channel.parser.pendingBytes > MAX_REQUEST_BYTES || channel.queuedBytes > MAX_REQUEST_BYTES)
      channel.close();
  }

  onDown(): void {}

  /** Returns the reply, or null if it has been sent. */
  private serve(request: Request): string | null {
    if (request.is(0, 'ping')) return '+PONG';
    if (!isSyncSlots(request)) return '-ERR An internal connection can only run CLUSTER SYNCSLOTS';
    const [name = '', ...rest] = argumentsOf(request, 3);
    if (request.is(2, 'sync')) return this.sync(name, rest.map(Number));
    if (request.is(2, 'rdbchannel')) return this.attachSnapshot(name);
    if (!request.is(2, 'conf')) return '-ERR syntax error';
    if (name.toLowerCase() !== 'node-id') return '+OK';
    if (this.cluster.node(rest[0] ?? '') === null) return '-ERR Node not found in cluster';
    this.targetId = rest[0]!;
    return '+OK';
  }

  private sync(name: string, bounds: readonly number[]): string {
    const { cluster, migrations, targetId } = this;
    const ranges: SlotRange[] = [];
    for (let i = 0; i < bounds.length; i += 2) ranges.push({ from: bounds[i]!, to: bounds[i + 1]! });
    const isInOrder = ({ from, to }: SlotRange, i: number): boolean =>
      Number.isInteger(from) &&
      Number.isInteger(to) &&
      from > (ranges[i - 1]?.to ?? -1) &&
      from <= to &&
      to < SLOT_COUNT;
    if (!isNodeId(name) || ranges.length === 0 || !ranges.every(isInOrder)) return '-ERR Invalid task or slot ranges';
    if (targetId === '' || targetId === cluster.myId) return '-ERR The destination node is not known';
    if (cluster.role === 'replica') return '-ERR CLUSTER SYNCSLOTS subcommands are only allowed for master';
    if (migrations.openSlots !== null) return '-ERR all slot states must be STABLE to start a slot migration task.';
    for (const slot of slotsOf(ranges))
      if (!cluster.slots.isMine(slot)) return '-ERR This node is not the owner of the slots';
    if (!migrations.isReadyToExport) return `${NOT_READY} Cluster is not ready to migrate slots`;
    migrations.runnerOf(name)?.abort({ why: 'link-lost', channel: 'main' });
    migrations.cancelFailedImports();
    if (migrations.records().some(({ isActive }) => isActive)) return '-ERR Another ASM task is already in progress';
    migrations
      .acceptExport({ name, side: 'source', sourceId: cluster.myId, targetId, ranges })
      .attach('main', this.channel);
    return SYNC_ACCEPTED;
  }

  private attachSnapshot(name: string): string | null {
    const runner = this.migrations.runnerOf(name);
    if (runner?.job.phase !== 'handshake' || runner.job.spec.side !== 'source')
      return '-ERR No slot migration task with this ID waits for its snapshot channel';
    this.channel.writeLine(SNAPSHOT_FOLLOWS);
    runner.attach('snapshot', this.channel);
    runner.step({ kind: 'Attached' });
    return null;
  }
}
