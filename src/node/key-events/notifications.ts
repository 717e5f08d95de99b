/**
 * Keyspace notifications: publishes key changes to the subscribers on this node.
 *
 *   SET user:1 x   ─▶  __keyspace@0__:user:1  "set"         K of notify-keyspace-events
 *                  ─▶  __keyevent@0__:set     "user:1"      E
 *
 * Notifications are local and never cross the cluster bus. While `notify-keyspace-events` is empty, the engine does not
 * call this module.
 */
import { copyOf } from '../../base/bytes.js';
import { EVENT_CLASS, EVENT_NAME } from '../../keyspace/events.js';
import { NOTIFY_BITS } from '../config/specials.js';

export interface Publisher {
  readonly hasSubscribers: boolean;
  broadcast(channel: string, message: Uint8Array): number;
}

const BITS: ReadonlyMap<string, number> = new Map(NOTIFY_BITS.map(([letter, bit]) => [letter, bit]));
const BY_KEY = bitOf('K');
const BY_EVENT = bitOf('E');
const NAMES: readonly Buffer[] = EVENT_NAME.map((name) => Buffer.from(name));

export class Notifications {
  /** True if any events are published. */
  isOn = false;
  private byKey = false;
  private byEvent = false;
  /** Indexed by event number: 1 if the event is published. */
  private wanted = new Uint8Array(EVENT_NAME.length);

  constructor(private readonly publisher: Publisher) {}

  /** Applies the value of notify-keyspace-events. */
  applyConfig(flags: number): void {
    this.byKey = (flags & BY_KEY) !== 0;
    this.byEvent = (flags & BY_EVENT) !== 0;
    this.wanted = Uint8Array.from(EVENT_CLASS, (letter) => ((flags & bitOf(letter)) !== 0 ? 1 : 0));
    this.isOn = (this.byKey || this.byEvent) && this.wanted.includes(1);
  }

  /** Publishes an event if its class is enabled. The key is the `length` bytes at `offset`. */
  onKeyEvent(database: number, bytes: Uint8Array, offset: number, length: number, event: number): void {
    if (this.wanted[event] !== 1 || !this.publisher.hasSubscribers) return;
    const key = copyOf(bytes, offset, length);
    const name = NAMES[event] as Buffer;
    if (this.byKey) this.publisher.broadcast(`__keyspace@${database}__:${key.toString('latin1')}`, name);
    if (this.byEvent) this.publisher.broadcast(`__keyevent@${database}__:${EVENT_NAME[event]}`, key);
  }
}

function bitOf(letter: string): number {
  return BITS.get(letter) ?? 0;
}
