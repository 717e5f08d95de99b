/**
 * Keyspace notifications: publishes key changes to the subscribers on this node.
 *
 *   SET user:1 x   ─▶  __keyspace@0__:user:1  "set"         K of notify-keyspace-events
 *                  ─▶  __keyevent@0__:set     "user:1"      E
 *
 *   HSET h a 1 bb 2  ─▶  __subkeyspace@0__:h            "hset|1:a,2:bb"    S
 *                    ─▶  __subkeyevent@0__:hset         "1:h|1:a,2:bb"     T
 *                    ─▶  __subkeyspaceitem@0__:h\na     "hset"             I, once per field
 *                    ─▶  __subkeyspaceevent@0__:hset|h  "1:a,2:bb"         V
 *
 * Notifications are local and never cross the cluster bus. While `notify-keyspace-events` is empty, the engine does not
 * call this module.
 */
import { copyOf } from '../../base/bytes.js';
import { EVENT_CLASS, EVENT_NAME } from '../../keyspace/events.js';
import { MAX_TEXT_BYTES } from '../../resp/request.js';
import { NOTIFY_BITS } from '../config/specials.js';

export interface Publisher {
  readonly hasSubscribers: boolean;
  broadcast(channel: string, message: Uint8Array): number;
}

const BITS: ReadonlyMap<string, number> = new Map(NOTIFY_BITS.map(([letter, bit]) => [letter, bit]));
const BY_KEY = bitOf('K');
const BY_EVENT = bitOf('E');
const SUBKEY_BITS = bitOf('S') | bitOf('T') | bitOf('I') | bitOf('V');
const NAMES: readonly Buffer[] = EVENT_NAME.map((name) => Buffer.from(name));
const [COMMA, BAR] = [Buffer.from(','), Buffer.from('|')];

export class Notifications {
  /** True if any events are published. */
  isOn = false;
  /** The flags of the subkey channels that are on. */
  subkeyFlags = 0;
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
    this.subkeyFlags = (flags & bitOf('h')) === 0 ? 0 : flags & SUBKEY_BITS;
    this.isOn = (this.byKey || this.byEvent || this.subkeyFlags !== 0) && this.wanted.includes(1);
  }

  /** Publishes an event if its class is enabled. The key is the `length` bytes at `offset`. */
  onKeyEvent(database: number, bytes: Uint8Array, offset: number, length: number, event: number): void {
    if (this.wanted[event] !== 1 || !this.publisher.hasSubscribers) return;
    const key = copyOf(bytes, offset, length);
    const name = NAMES[event] as Buffer;
    if (this.byKey) this.publisher.broadcast(`__keyspace@${database}__:${key.toString('latin1')}`, name);
    if (this.byEvent) this.publisher.broadcast(`__keyevent@${database}__:${EVENT_NAME[event]}`, key);
  }

  /** Publishes the fields that an event of a hash is about. */
  onSubkeyEvent(database: number, key: string, event: number, fields: readonly string[]): void {
    if (this.wanted[event] !== 1 || !this.publisher.hasSubscribers) return;
    const name = EVENT_NAME[event] as string;
    const sized = (text: string): Buffer => Buffer.from(`${text.length}:${text}`, 'latin1');
    const list = Buffer.concat(fields.flatMap((field, i) => (i === 0 ? [sized(field)] : [COMMA, sized(field)])));
    const publish = (letter: string, kind: string, subject: string, ...message: Buffer[]): void => {
      if ((this.subkeyFlags & bitOf(letter)) === 0) return;
      this.publisher.broadcast(`__${kind}@${database}__:${subject}`, Buffer.concat(message));
    };
    publish('S', 'subkeyspace', key, Buffer.from(name), BAR, list);
    publish('T', 'subkeyevent', name, sized(key), BAR, list);
    // A newline separates the key from the field, so a key that contains one would be ambiguous.
    const items = key.includes('\n') ? [] : fields.filter((field) => key.length + field.length < MAX_TEXT_BYTES);
    for (const field of items) publish('I', 'subkeyspaceitem', `${key}\n${field}`, Buffer.from(name));
    publish('V', 'subkeyspaceevent', `${name}|${key}`, list);
  }
}

function bitOf(letter: string): number {
  return BITS.get(letter) ?? 0;
}
