/** The last packets and commands of a stage, as lines for the student. */
import type { GossipEntry, Malformed, Packet } from '../../gossip/bus/packet-codec.js';
import { FLAG } from '../../gossip/bus/packet-layout.js';
import { formatRanges, rangesIn } from '../../slots/slot-set.js';

const MAX_LINES = 12;
const MAX_RANGES = 6;

export class Trace {
  readonly lines: string[] = [];
  /** The name of each node ID. */
  readonly names = new Map<string, string>();
  /** What the heartbeats have last said, by speaker and subject. */
  private readonly statements = new Map<string, string>();

  add(line: string): void {
    if (line !== this.lines.at(-1) && this.lines.push(line) > MAX_LINES) this.lines.shift();
  }

  /** Leaves out a heartbeat that says nothing new, because those would push out the packets that matter. */
  addPacket(from: string, to: string, packet: Packet): void {
    const route = `${from} -> ${to}: ${packet.type}`;
    if (packet.body.kind === 'gossip') {
      const news = packet.body.entries.filter((entry) => this.isNews(from + entry.nodeId, this.describeEntry(entry)));
      if (!this.isNews(route, this.describeHeader(packet)) && news.length === 0) return;
    }
    this.add(`${route} ${this.describe(packet)}`);
  }

  describeHeader({ sender }: Packet): string {
    const roles = (['primary', 'replica'] as const).filter((role) => sender.flags & FLAG[role]).join('+') || 'no role';
    const role = sender.primaryId === '' ? roles : `${roles} of ${this.nameOf(sender.primaryId)}`;
    return `${role}, currentEpoch ${sender.currentEpoch}, ${describeClaim(sender)}`;
  }

  private isNews(subject: string, statement: string): boolean {
    const previous = this.statements.get(subject);
    this.statements.set(subject, statement);
    return statement !== previous;
  }

  private describe(packet: Packet): string {
    const { body } = packet;
    if (body.kind === 'fail') return `about ${this.nameOf(body.nodeId)}`;
    if (body.kind === 'update') return `about ${this.nameOf(body.nodeId)}: ${describeClaim(body)}`;
    const entries = body.kind === 'gossip' ? body.entries.map((entry) => this.describeEntry(entry)) : [];
    return `(${this.describeHeader(packet)})${entries.length > 0 ? ` gossip: ${entries.sort().join(' ')}` : ''}`;
  }

  private describeEntry({ nodeId, flags }: GossipEntry): string {
    return `${this.nameOf(nodeId)}${flags & FLAG.suspected ? '=PFAIL' : ''}${flags & FLAG.failed ? '=FAIL' : ''}`;
  }

  private nameOf(id: string): string {
    return this.names.get(id) ?? id.slice(0, 8);
  }
}

function describeClaim({ configEpoch, slots }: { configEpoch: number; slots: Uint8Array }): string {
  const ranges = rangesIn(slots);
  const text = formatRanges(ranges.slice(0, MAX_RANGES)) || 'none';
  return `configEpoch ${configEpoch}, slots ${text}${ranges.length > MAX_RANGES ? ' ...' : ''}`;
}

/** Names the wrong field as docs/PROJECT-FORMATS.md does. */
export function describeField(malformed: Malformed): string {
  switch (malformed.why) {
    case 'wrong-signature':
      return 'signature is not "RCmb", or totalLength of the previous packet was wrong';
    case 'too-short':
      return `totalLength is ${malformed.received}, less than a header`;
    case 'wrong-version':
      return `version is ${malformed.version} instead of 1`;
    case 'unknown-type':
      return `type is ${malformed.type}, which does not exist`;
    case 'wrong-length':
      return `totalLength is ${malformed.stated}, but this ${malformed.type} needs ${malformed.expected} bytes`;
    case 'entries-outside':
      return `count is ${malformed.count}, but so many entries do not fit in a totalLength of ${malformed.stated}`;
    case 'extension-outside':
    case 'extension-length':
    case 'extension-unterminated':
      return 'extensionCount announces an extension that is missing or invalid';
    case 'number-too-large':
      return `${malformed.field} is above 2^53; numbers are big-endian`;
    case 'bad-text':
      return `${malformed.field} is not ${malformed.field.endsWith('Id') ? '40 lowercase hex digits' : 'an address'}`;
  }
}
