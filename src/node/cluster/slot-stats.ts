/** The CPU time and network traffic of each slot, for CLUSTER SLOT-STATS with `cluster-slot-stats-enabled yes`. */
import { decimalLength } from '../../base/bytes.js';
import type { SlotCounters } from '../../commands/cluster/api.js';
import { FLAG } from '../../commands/row.js';
import type { Request } from '../../resp/request.js';
import { SCRIPT_FLAG } from '../../scripting/shebang.js';
import { keySlot } from '../../slots/key-slot.js';
import type { SlotMap } from '../../slots/slot-map.js';
import { SLOT_COUNT } from '../../slots/slot-set.js';
import type { Client } from '../client.js';
import type { Node } from '../node.js';

/** The size of `*1\r\n$5\r\nMULTI\r\n`, which EXEC counts for the transaction's slot. */
const MULTI_BYTES = 15;
const STAR = 42;
const LF = 10;

export class SlotStats implements SlotCounters {
  readonly cpuMicros = new Float64Array(SLOT_COUNT);
  readonly bytesIn = new Float64Array(SLOT_COUNT);
  readonly bytesOut = new Float64Array(SLOT_COUNT);
  private readonly blocked = new WeakMap<Client, { slot: number; id: number; bytesIn: number }>();

  constructor(private readonly node: Node) {}

  get enabled(): SlotCounters['enabled'] {
    return this.node.config.clusterSlotStatsEnabled;
  }

  /**
   * Runs a command that has passed all checks, or its next slice, and charges it to its slot. A blocked or suspended
   * command is charged at its end.
   */
  measure(request: Request, client: Client): void {
    const { dispatcher, out, blocking, table, scripting } = this.node;
    const id = request.command;
    const transaction = client.transaction ?? client.runningTransaction;
    const queued = table.commands[id]!.name === 'exec' ? (transaction?.queued ?? []) : [];
    let slot = this.slotOf(request);
    const isResumed = client.suspension !== null; // the request is then a copy, without its framing
    let bytesIn = (isResumed ? wireSize(request) : receivedSize(request)) + (queued.length > 0 ? MULTI_BYTES : 0);
    for (const each of queued) {
      if (slot < 0) slot = this.slotOf(each);
      bytesIn += wireSize(each);
    }
    const isScript = (table.flags[id]! & FLAG.NO_MANDATORY_KEYS) !== 0;
    if (slot < 0 && !isScript) return dispatcher.call(request, client);
    if (!isResumed) scripting.takeLastSlot();
    const mark = out.mark();
    const position = this.streamPosition(client);
    dispatcher.flushTimings();
    const before = Math.round(dispatcher.stats.micros[id]!);
    dispatcher.call(request, client);
    dispatcher.flushTimings();
    if (client.suspension !== null) return;
    if (slot < 0) slot = scripting.takeLastSlot(); // a script without declared keys gets the slot of its first command
    if (slot < 0) return;
    if (client.waiting && blocking.bytesOf(client) > 0) return void this.blocked.set(client, { slot, id, bytesIn });
    // INFO commandstats rounds its totals, and the slots get exactly what it shows.
    this.cpuMicros[slot]! += Math.max(0, Math.round(dispatcher.stats.micros[id]!) - before);
    this.bytesIn[slot]! += bytesIn;
    if (client.fromPrimary) return;
    const replies = Math.max(0, out.mark() - mark) + queued.length * '+QUEUED\r\n'.length;
    this.bytesOut[slot]! += replies + this.replicatedSince(position);
  }

  /** Returns -1 if no slot is charged: the request has no keys, may use several slots, or belongs to an import. */
  private slotOf(request: Request): number {
    const { redirector, engine, table, scripting } = this.node;
    const slot = redirector?.slotOf(request, request.command) ?? -1;
    if (slot < 0 || engine.importing?.has(slot)) return -1;
    if ((table.flags[request.command]! & FLAG.NO_MANDATORY_KEYS) === 0) return slot;
    return ((scripting.declaredBy(request) ?? 0) & SCRIPT_FLAG['allow-cross-slot-keys']) === 0 ? slot : -1;
  }

  /** The replication offset at which the client's next write will start. A SELECT belongs to no slot. */
  streamPosition(client: Client): number {
    const { replication, dispatcher } = this.node;
    return replication.history.offset + dispatcher.propagation.selectBytes(client.database);
  }

  private replicatedSince(position: number): number {
    const { history, replicas } = this.node.replication;
    return Math.max(0, history.offset - position) * replicas.size;
  }

  /** Charges a command that was blocked. `position` is the `streamPosition` from before it was served. */
  countUnblocked(client: Client, replyBytes: number, position: number): void {
    const command = this.blocked.get(client);
    if (command === undefined) return;
    this.blocked.delete(client);
    const total = this.node.dispatcher.stats.micros[command.id]!; // includes the time before the command blocked
    this.cpuMicros[command.slot]! += Math.round(total) - Math.round(total - client.blockedMicros);
    this.bytesIn[command.slot]! += command.bytesIn;
    this.bytesOut[command.slot]! += replyBytes + this.replicatedSince(position);
  }

  /** Charges the time that it took to serve a blocked command. Call this before the command statistics get it. */
  countServing(request: Request, micros: number): void {
    const slot = this.slotOf(request);
    const total = this.node.dispatcher.stats.micros[request.command]!;
    if (slot >= 0) this.cpuMicros[slot]! += Math.round(total + micros) - Math.round(total);
  }

  /** Charges the delivery of a message to the subscribers of a shard channel. */
  readonly countMessage = (channel: string, bytes: number): void => {
    this.bytesOut[keySlot(Buffer.from(channel, 'latin1'), 0, channel.length)]! += bytes;
  };

  reset(): void {
    for (const counters of [this.cpuMicros, this.bytesIn, this.bytesOut]) counters.fill(0);
  }

  /** Resets the slots that our shard does not own, so that a slot starts at zero when it comes back. */
  resetForeign(slots: SlotMap, shardPrimaryId: string): void {
    for (let slot = 0; slot < SLOT_COUNT; slot++)
      if (this.bytesIn[slot]! + this.bytesOut[slot]! > 0 && slots.ownerOf(slot) !== shardPrimaryId)
        this.cpuMicros[slot] = this.bytesIn[slot] = this.bytesOut[slot] = 0;
  }
}

/** The size of a request that is still in the read buffer, where it may be an inline command. */
function receivedSize(request: Request): number {
  const { buf, start, off, argc } = request;
  return buf[start] === STAR ? wireSize(request) : buf.indexOf(LF, off[argc - 1]! + request.len[argc - 1]!) + 1 - start;
}

/** The size of a request in RESP. */
function wireSize({ argc, len }: Request): number {
  let size = 3 + decimalLength(argc);
  for (let i = 0; i < argc; i++) size += 5 + decimalLength(len[i]!) + len[i]!;
  return size;
}
