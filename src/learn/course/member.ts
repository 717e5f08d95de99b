/** What scripted peers and real processes have in common: an identity, a role and a claim to slots. */
import { randomBytes } from 'node:crypto';
import type { GossipEntry } from '../../gossip/bus/packet-codec.js';
import { FLAG } from '../../gossip/bus/packet-layout.js';
import { slotOfText } from '../../slots/key-slot.js';
import { divideSlots, emptyBitmap, formatRanges, hasSlot, rangesIn, setRange } from '../../slots/slot-set.js';
import { BUS_OFFSET, LOCALHOST } from '../../deploy/ports.js';
import type { Session } from './session.js';

/** The current epoch at the start of a stage. It is above every config epoch. */
export const FIRST_EPOCH = 10;

export class Member {
  id: string;
  configEpoch: number;
  slots = emptyBitmap();
  primary: Member | null = null;
  busPort: number;
  readonly address: string;

  /** IDs and config epochs ascend in the order of creation. */
  constructor(
    protected readonly session: Session,
    readonly name: string,
    readonly port = session.freePorts.shift()!,
  ) {
    this.configEpoch = session.trace.names.size + 1;
    this.id = this.configEpoch.toString(16) + randomBytes(20).toString('hex').slice(1);
    this.busPort = port + BUS_OFFSET;
    this.address = `${LOCALHOST}:${port}`;
    session.trace.names.set(this.id, name);
  }

  /** Returns a random key in one of this member's slots. The key is a hash tag, so a suffix keeps the slot. */
  pickKey(): { key: string; slot: number } {
    for (;;) {
      const key = `{${randomBytes(3).toString('hex')}}`;
      const slot = slotOfText(key);
      if (hasSlot(this.slots, slot)) return { key, slot };
    }
  }

  entry(failureFlags = 0): GossipEntry {
    const { id: nodeId, port, busPort } = this;
    const flags = (this.primary ? FLAG.replica : FLAG.primary) | failureFlags;
    return { nodeId, ip: LOCALHOST, port, busPort, flags, plainPort: 0, pingSentSec: 0, pongReceivedSec: 0 };
  }

  /** The nodes.conf with which this member knows `others`. It has only what docs/learn/PROJECT-FORMATS.md describes. */
  nodesConf(others: readonly Member[]): string {
    const lines = [this, ...others].map((member) => {
      const { id, address, busPort, primary, slots } = member;
      const role = `${member === this ? 'myself,' : ''}${primary ? `slave ${primary.id}` : 'master -'}`;
      const claim = `${(primary ?? member).configEpoch} connected ${formatRanges(rangesIn(slots))}`;
      return `${id} ${address}@${busPort} ${role} 0 0 ${claim}`.trimEnd();
    });
    return `${lines.join('\n')}\nvars currentEpoch ${FIRST_EPOCH} lastVoteEpoch 0\n`;
  }
}

export function shareSlots(...primaries: Member[]): void {
  for (const [i, range] of divideSlots(primaries.length).entries()) setRange(primaries[i]!.slots, range);
}
