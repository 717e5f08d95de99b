/**
 * A run's trace, and a checksum of its events.
 *
 *      12.345  7004  Starting a failover: asking for votes in epoch 7.    a log line
 *      12.345  7004  FAILOVER_AUTH_REQUEST epoch 7 → 7001 7002            a bus packet (heartbeats are omitted)
 *      12.000   ·    7001 is killed and stays down for 6.0 s              a note from the simulator
 *
 * Formatting trace lines takes longer than the run itself, so tracing is off by default. Rerun a seed to get its trace.
 *
 * The checksum covers the network traffic and its timing, but no log lines or notes.
 */
import type { LogLevel } from '../../base/host.js';
import { LIGHT_BIT, LIGHT_HEADER_SIZE } from '../../gossip/bus/light-packet.js';
import { HEADER_SIZE, MESSAGES } from '../../gossip/bus/packet-layout.js';
import { typeNumberOf, decodePacket, type Packet } from '../../gossip/bus/packet-codec.js';
import { readNumber } from '../../gossip/bus/record.js';
import type { Machine } from './machine.js';

const SIGNATURE = 0x5243_6d62; // "RCmb"
const HEARTBEATS = 3; // packet types 0 to 2: PING, PONG, MEET
const ID = /[0-9a-f]{40}/g;
const PRIME = 0x0100_0193;

export class Trace {
  readonly lines: string[] = [];
  isEnabled = false;
  /** If true, the checksum covers the contents of received chunks as well as their lengths. */
  hashesContents = false;
  private sum = 0x811c_9dc5 | 0;
  private lastSent: Uint8Array | null = null;
  private readonly names = new Map<string, string>();

  constructor(private readonly now: () => number) {}

  /** A 32-bit checksum of the events so far. Identical runs have identical checksums. */
  get checksum(): string {
    return (this.sum >>> 0).toString(16).padStart(8, '0');
  }

  /** Mixes a number and the current time into the checksum. */
  mix(value: number): void {
    this.sum = Math.imul(this.sum ^ (value | 0), PRIME);
    this.sum = Math.imul(this.sum ^ ((this.now() * 1000) | 0), PRIME);
  }

  mixBytes(bytes: Uint8Array): void {
    if (this.hashesContents)
      for (let i = 0; i < bytes.length; i++) this.sum = Math.imul(this.sum ^ (bytes[i] ?? 0), PRIME);
  }

  // ── trace lines ───────────────────────────────────────────────────────────

  /** Prints `name` in place of this node ID from now on. */
  setName(id: string, name: string): void {
    this.names.set(id, name);
  }

  log(machine: Machine, level: LogLevel, text: string): void {
    if (this.isEnabled && level !== 'debug' && level !== 'verbose') this.addLine(machine.name, text);
  }

  note(text: string): void {
    if (this.isEnabled) this.addLine(' ·  ', text);
  }

  addLine(source: string, text: string): void {
    this.lastSent = null;
    const stamp = (this.now() / 1000).toFixed(3).padStart(8);
    this.lines.push(`${stamp}  ${source}  ${this.readable(text)}`);
  }

  readable(text: string): string {
    return text.replace(ID, (id) => this.names.get(id) ?? `${id.slice(0, 8)}…`);
  }

  /** Records a sent packet. A broadcast is printed as one line. */
  sent(from: string, to: string, bytes: Uint8Array): void {
    if (!this.isEnabled || !isPacket(bytes)) return;
    if (typeOf(bytes) < HEARTBEATS) return;
    if (this.lastSent === bytes) {
      this.lines[this.lines.length - 1] += ` ${to}`;
      return;
    }
    const decoded = decodePacket(bytes);
    const name = headerSizeOf(bytes) === HEADER_SIZE ? 'an invalid packet' : MESSAGES[typeOf(bytes)]?.[0];
    this.addLine(from, `${decoded.ok ? this.describe(decoded.packet) : name} → ${to}`);
    this.lastSent = bytes;
  }

  private describe({ type, sender, body }: Packet): string {
    switch (body.kind) {
      case 'fail':
        return `${type} ${body.nodeId}`;
      case 'update':
        return `${type} about ${body.nodeId}, config epoch ${body.configEpoch}`;
      default:
        return `${type} epoch ${sender.currentEpoch}`;
    }
  }
}

export function isPacket(bytes: Uint8Array): boolean {
  return bytes.length >= headerSizeOf(bytes) && readNumber(bytes, 0, 4) === SIGNATURE;
}

export function headerSizeOf(bytes: Uint8Array): number {
  return (typeNumberOf(bytes) & LIGHT_BIT) === 0 ? HEADER_SIZE : LIGHT_HEADER_SIZE;
}

/** Returns the packet's type number, as defined in gossip/bus/packet-layout.ts. */
export function typeOf(bytes: Uint8Array): number {
  return typeNumberOf(bytes) & ~LIGHT_BIT;
}
