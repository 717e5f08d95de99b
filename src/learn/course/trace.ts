/** The packets and commands of a stage, as lines for the student: all in the transcript, and a few in the summary. */
import type { NodeLine } from '../../parsers/cluster-nodes.js';
import type { GossipEntry, Malformed, Packet } from '../../gossip/bus/packet-codec.js';
import { FLAG } from '../../gossip/bus/packet-layout.js';
import { formatRanges, rangesIn } from '../../slots/slot-set.js';

/** Each kind has its own share of the summary, so that polling cannot push out the packets. */
const SUMMARY_LINES = { event: 12, command: 5 };
/** Only a node that sends packets in a loop gets this far. */
const MAX_TRANSCRIPT_LINES = 200_000;
const MAX_REPLY = { summary: 120, transcript: 10_000 };
const MAX_RANGES = 6;

export class Trace {
  readonly transcript: string[] = [];
  private summary: { kind: keyof typeof SUMMARY_LINES; line: string }[] = [];
  private readonly startedAt = performance.now();
  /** The name of each node ID. */
  readonly names = new Map<string, string>();
  /** What the heartbeats have last said, by speaker and subject. */
  private readonly statements = new Map<string, string>();

  get lines(): string[] {
    return this.summary.map(({ line }) => line);
  }

  /** The clock of the transcript. */
  get seconds(): number {
    return (performance.now() - this.startedAt) / 1000;
  }

  /** Forgets the members of the previous cluster. The transcript continues. */
  reset(): void {
    this.summary = [];
    this.names.clear();
    this.statements.clear();
  }

  /** Adds a line only to the transcript. */
  record(line: string): void {
    const { transcript } = this;
    if (transcript.length > MAX_TRANSCRIPT_LINES) return;
    const seconds = this.seconds.toFixed(3).padStart(7);
    transcript.push(`${seconds} ${transcript.length < MAX_TRANSCRIPT_LINES ? line : 'The transcript is full.'}`);
  }

  add(line: string): void {
    this.record(line);
    this.summarize('event', line);
  }

  /** Notes a command before it is sent, because it may crash the node. Returns the function that adds the reply. */
  addCommand(request: string): (reply: string) => void {
    const unanswered = `${request} => (no reply)`;
    this.record(request);
    this.summarize('command', unanswered);
    return (reply) => {
      this.record(`${request} => ${reply.slice(0, MAX_REPLY.transcript).trimEnd()}`);
      // Several lines, as from INFO, differ at each poll and show nothing when they are cut.
      const shown = /\n./.test(reply) ? '(see the transcript)' : shorten(reply);
      this.summary = this.summary.filter(({ line }) => line !== unanswered);
      this.summarize('command', `${request} => ${shown}`);
    };
  }

  /** The summary leaves out a heartbeat that says nothing new, because those would push out the packets that matter. */
  addPacket(from: string, to: string, packet: Packet): void {
    const line = `${from} -> ${to}: ${packet.type} ${this.describe(packet)}`;
    this.record(line);
    if (packet.body.kind === 'gossip' && packet.type !== 'MEET') {
      const news = packet.body.entries.filter((entry) => this.isNews(from + entry.nodeId, this.describeEntry(entry)));
      if (!this.isNews(from, this.describeHeader(packet)) && news.length === 0) return;
    }
    this.summarize('event', line);
  }

  describeMember({ id, flags, primaryId, configEpoch, slots }: NodeLine): string {
    const ranges = formatRanges(slots.slice(0, MAX_RANGES)) || 'none';
    const role = primaryId ? `replica of ${this.nameOf(primaryId)}` : `configEpoch ${configEpoch}, slots ${ranges}`;
    const state = `${flags.includes('fail?') ? ', PFAIL' : ''}${flags.includes('fail') ? ', FAIL' : ''}`;
    return `${this.nameOf(id)}: ${role}${state}`;
  }

  describeHeader({ sender }: Packet): string {
    const roles = (['primary', 'replica'] as const).filter((role) => sender.flags & FLAG[role]).join('+') || 'no role';
    const role = sender.primaryId === '' ? roles : `${roles} of ${this.nameOf(sender.primaryId)}`;
    const offset = sender.primaryId === '' ? '' : `, replOffset ${sender.replOffset}`;
    return `${role}, currentEpoch ${sender.currentEpoch}, ${describeClaim(sender)}${offset}`;
  }

  private summarize(kind: keyof typeof SUMMARY_LINES, line: string): void {
    const entries = [...this.summary.filter((entry) => entry.line !== line), { kind, line }];
    const surplus = entries.filter((entry) => entry.kind === kind).at(-1 - SUMMARY_LINES[kind]);
    this.summary = entries.filter((entry) => entry !== surplus);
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

  nameOf(id: string): string {
    return this.names.get(id) ?? id.slice(0, 8);
  }
}

export function shorten(reply: string): string {
  const line = reply.slice(0, MAX_REPLY.summary).split(/[\r\n]/)[0]!;
  return line === reply ? reply : `${line} ...`;
}

function describeClaim({ configEpoch, slots }: { configEpoch: number; slots: Uint8Array }): string {
  const ranges = rangesIn(slots);
  const text = formatRanges(ranges.slice(0, MAX_RANGES)) || 'none';
  return `configEpoch ${configEpoch}, slots ${text}${ranges.length > MAX_RANGES ? ' ...' : ''}`;
}

/** Names the wrong field as docs/learn/PROJECT-FORMATS.md does. */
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
