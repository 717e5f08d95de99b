/**
 * The simulated network. Packets travel as bytes in chunks of random size. Each link preserves order, but the two links
 * between a pair of nodes are independent.
 */

import type { LinkId, Millis } from '../../../src/gossip/node-table.js';
import { decodeLightPacket, LIGHT_BIT } from '../../../src/gossip/bus/light-packet.js';
import { decodePacket, typeNumberOf } from '../../../src/gossip/bus/packet-codec.js';
import type { Effect, Event } from '../../../src/gossip/step.js';
import { type Machine, newPipe, type Pipe } from './machine.js';

const RETRANSMIT_MS = 200;

/** What the network needs from the simulation. */
export interface NetworkHost {
  readonly machines: ReadonlyMap<number, Machine>;
  readonly now: Millis;
  readonly linkBreakRate: number;
  readonly random: () => number;
  later(ms: Millis, run: () => void): void;
  at(at: Millis, run: () => void): void;
  step(machine: Machine, event: Event): Effect[];
}

export class Network {
  readonly cut = new Set<string>();

  constructor(private readonly host: NetworkHost) {}

  connect(from: Machine, link: LinkId, busPort: number): void {
    const to = [...this.host.machines.values()].find((machine) => machine.up && machine.options.busPort === busPort);
    const attempt = (): void => {
      if (!from.up || !pipe.open) return;
      if (!to?.up) return this.disconnect(pipe.other, 'Connection refused');
      if (this.isCut(from, to)) return this.host.later(RETRANSMIT_MS, attempt);
      const accepted = -++to.accepted;
      pipe.link = accepted;
      to.pipes.set(accepted, pipe.other);
      const event: Event = { kind: 'LinkAccepted', link: accepted, remoteIp: '127.0.0.1', localIp: '127.0.0.1' };
      this.arrive(to, () => this.host.step(to, event));
      this.arrive(from, () => this.host.step(from, { kind: 'LinkUp', link }));
    };
    const pipe = newPipe(to ?? from, 0);
    pipe.other = newPipe(from, link);
    pipe.other.other = pipe;
    from.pipes.set(link, pipe);
    this.host.later(1 + this.host.random() * 4, attempt);
  }

  /** Sends bytes in order, in chunks of random size. */
  transmit(from: Machine, pipe: Pipe, bytes: Uint8Array): void {
    for (let start = 0; start < bytes.length; ) {
      const size = 1 + Math.floor(this.host.random() * bytes.length);
      const chunk = bytes.slice(start, start + size);
      start += size;
      pipe.freeAt = Math.max(pipe.freeAt, this.host.now + 1 + this.host.random() * 9);
      this.host.at(pipe.freeAt, () => this.deliver(from, pipe, chunk));
    }
  }

  private deliver(from: Machine, pipe: Pipe, chunk: Uint8Array): void {
    if (!pipe.open || !pipe.to.up) return;
    if (this.isCut(from, pipe.to)) {
      pipe.freeAt = Math.max(pipe.freeAt, this.host.now + RETRANSMIT_MS);
      return this.host.at(pipe.freeAt, () => this.deliver(from, pipe, chunk));
    }
    if (this.host.linkBreakRate > 0 && this.host.random() < this.host.linkBreakRate) {
      this.disconnect(pipe, 'connection reset');
      return this.disconnect(pipe.other, 'connection reset');
    }
    this.arrive(pipe.to, () => this.read(pipe, chunk));
  }

  /** Runs a delivery now, or when a stopped process resumes. */
  private arrive(machine: Machine, run: () => void): void {
    if (machine.stopped) machine.waiting.push(run);
    else run();
  }

  private read(pipe: Pipe, chunk: Uint8Array): void {
    if (!pipe.open || !pipe.to.up) return;
    for (const bytes of pipe.splitter.push(chunk)) {
      const light = (typeNumberOf(bytes) & LIGHT_BIT) === 0 ? null : decodeLightPacket(bytes);
      if (light !== null && !('why' in light)) {
        this.host.step(pipe.to, { kind: 'ReceivedLight', link: pipe.link, packet: light, byteCount: bytes.length });
        continue;
      }
      const decoded = decodePacket(bytes);
      if (!decoded.ok) throw new Error(`the simulated network corrupted a packet: ${decoded.malformed.why}`);
      if (!pipe.open) return; // the previous packet closed the link
      const { packet } = decoded;
      this.host.step(pipe.to, { kind: 'Received', link: pipe.link, packet, byteCount: bytes.length });
    }
  }

  isCut(a: Machine, b: Machine): boolean {
    return !a.plugged || !b.plugged || this.cut.has(`${a.port}-${b.port}`);
  }

  /** Closes a connection. The machine at the end of `pipe` gets a LinkDown event. */
  disconnect(pipe: Pipe, reason: string): void {
    if (!pipe.open) return;
    pipe.open = false;
    pipe.other.open = false;
    pipe.to.pipes.delete(pipe.link);
    const end = (): void => {
      if (pipe.to.up) this.host.step(pipe.to, { kind: 'LinkDown', link: pipe.link, reason });
    };
    if (pipe.to.up) this.host.later(1, () => this.arrive(pipe.to, end));
  }

  close(machine: Machine, link: LinkId): void {
    const pipe = machine.pipes.get(link);
    machine.pipes.delete(link);
    if (pipe) this.disconnect(pipe, 'connection closed');
  }
}
