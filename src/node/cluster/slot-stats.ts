/** The CPU time and network traffic of each slot, for CLUSTER SLOT-STATS with `cluster-slot-stats-enabled yes`. */
import { decimalLength } from '../../base/bytes.js';
import type { SlotCounters } from '../../commands/cluster/api.js';
import type { Request } from '../../resp/request.js';
import type { SlotMap } from '../../slots/slot-map.js';
import { SLOT_COUNT } from '../../slots/slot-set.js';
import type { Client } from '../client.js';
import type { Node } from '../node.js';

/** The size of `*1\r\n$5\r\nMULTI\r\n`, which EXEC counts for the transaction's slot. */
const MULTI_BYTES = 15;

export class SlotStats implements SlotCounters {
  readonly cpuMicros = new Float64Array(SLOT_COUNT);
  readonly bytesIn = new Float64Array(SLOT_COUNT);
  readonly bytesOut = new Float64Array(SLOT_COUNT);

  constructor(private readonly node: Node) {}

  /** Runs a command that has passed all checks, and charges it to its slot. */
  measure(request: Request, client: Client): void {
    const { dispatcher, out, host, redirector, replication, table } = this.node;
    const queued = table.commands[request.command]!.name === 'exec' ? (client.transaction?.queued ?? []) : [];
    let slot = redirector?.slotOf(request, request.command) ?? -1;
    let bytesIn = wireSize(request) + (queued.length > 0 ? MULTI_BYTES : 0);
    for (const each of queued) {
      if (slot < 0) slot = redirector?.slotOf(each, each.command) ?? -1;
      bytesIn += wireSize(each);
    }
    const mark = out.mark();
    const { offset } = replication.history;
    const startedAt = host.monotonicMs();
    dispatcher.call(request, client);
    if (slot < 0) return;
    this.cpuMicros[slot]! += (host.monotonicMs() - startedAt) * 1000;
    this.bytesIn[slot]! += bytesIn;
    if (client.fromPrimary) return;
    const replicated = (replication.history.offset - offset) * replication.replicas.size;
    this.bytesOut[slot]! += Math.max(0, out.mark() - mark) + replicated + queued.length * '+QUEUED\r\n'.length;
  }

  reset(): void {
    for (const counters of [this.cpuMicros, this.bytesIn, this.bytesOut]) counters.fill(0);
  }

  /** Resets the slots that our shard does not own, so that a slot starts at zero when it comes back. */
  resetForeign(slots: SlotMap, shardPrimaryId: string): void {
    for (let slot = 0; slot < SLOT_COUNT; slot++)
      if (this.bytesIn[slot]! > 0 && slots.ownerOf(slot) !== shardPrimaryId)
        this.cpuMicros[slot] = this.bytesIn[slot] = this.bytesOut[slot] = 0;
  }
}

/** The size of a request in RESP. */
function wireSize({ argc, len }: Request): number {
  let size = 3 + decimalLength(argc);
  for (let i = 0; i < argc; i++) size += 5 + decimalLength(len[i]!) + len[i]!;
  return size;
}
