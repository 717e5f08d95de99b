/**
 * The names and classes of keyspace events.
 *
 * A handler reports an event by its number. The engine's `KeyObserver`, if any, then updates WATCH, notifications and
 * client tracking.
 */
import { type ModuleEventName, MODULES } from '../base/modules.js';

/**
 * Each event with its class character in `notify-keyspace-events`: g generic, $ string, l list, s set, h hash, z sorted
 * set, t stream, d module, x expired, e evicted, n new, m miss, o overwritten, c type changed. A suffix after a slash
 * distinguishes events that are published under the same name.
 */
/* biome-ignore format: a table */
const CORE_ROWS = [
  ['', 'none'],            ['g', 'del'],           ['g', 'rename_from'],    ['g', 'rename_to'],    ['g', 'expire'],
  ['g', 'persist'],        ['g', 'move_from'],     ['g', 'move_to'],        ['g', 'copy_to'],      ['g', 'restore'],
  ['$', 'set'],            ['$', 'setrange'],      ['$', 'incrby'],         ['$', 'incrbyfloat'],  ['$', 'append'],
  ['$', 'setbit'],         ['$', 'pfadd'],         ['l', 'sortstore'],
  ['l', 'lpush'],          ['l', 'rpush'],         ['l', 'lpop'],           ['l', 'rpop'],         ['l', 'linsert'],
  ['l', 'lset'],           ['l', 'lrem'],          ['l', 'ltrim'],          ['s', 'sadd'],         ['s', 'srem'],
  ['s', 'spop'],           ['s', 'sinterstore'],   ['s', 'sunionstore'],    ['s', 'sdiffstore'],   ['h', 'hset'],
  ['h', 'hdel'],           ['h', 'hincrby'],       ['h', 'hincrbyfloat'],   ['z', 'zadd'],         ['z', 'zincr'],
  ['z', 'zrem'],           ['z', 'zremrangebyscore'], ['z', 'zremrangebyrank'], ['z', 'zremrangebylex'],
  ['z', 'zpopmin'],
  ['z', 'zpopmax'],        ['z', 'zinterstore'],   ['z', 'zunionstore'],    ['z', 'zdiffstore'],   ['z', 'zrangestore'],
  ['z', 'geosearchstore'], ['z', 'georadiusstore'],
  ['t', 'xadd'],           ['t', 'xdel'],          ['t', 'xtrim'],          ['t', 'xsetid'],
  ['t', 'xgroup-create'],  ['t', 'xgroup-setid'],  ['t', 'xgroup-destroy'],
  ['t', 'xgroup-createconsumer'],                  ['t', 'xgroup-delconsumer'],
  ['x', 'expired'],        ['e', 'evicted'],       ['n', 'new'],            ['m', 'keymiss'],
  ['o', 'overwritten'],    ['c', 'type_changed'],
  ['h', 'hexpire'],        ['h', 'hpersist'],      ['h', 'hexpired'],       ['x', 'hexpired/active'],
] as const;

const ROWS: readonly (readonly [letter: string, name: string])[] = [
  ...CORE_ROWS,
  ...Object.values(MODULES)
    .flatMap(({ events }) => Object.entries(events))
    .flatMap(([letter, names]) => names.map((name) => [letter, name] as const)),
];

export type EventName = (typeof CORE_ROWS)[number][1] | ModuleEventName;

/** Maps an event name to its number, for example `EVENT.set`. */
export const EVENT = Object.fromEntries(ROWS.map(([, name], id) => [name, id])) as Record<EventName, number>;
export const EVENT_CLASS: readonly string[] = ROWS.map(([letter]) => letter);
export const EVENT_NAME: readonly string[] = ROWS.map(([, name]) => name.split('/')[0]);

/** Events for which Redis does not call `signalModifiedKey`: they do not abort WATCH. */
export const NON_MODIFYING_EVENTS: ReadonlySet<number> = new Set(
  EVENT_NAME.flatMap((name, id) => (name === 'xsetid' || name.startsWith('xgroup-') ? [id] : [])),
);

/** A listener for all changes to keys. The `bytes` argument is valid only during the call. */
export interface KeyObserver {
  keyChanged(database: number, bytes: Uint8Array, offset: number, length: number, event: number): void;
  /** Called after a change that has no event. See `Database.wroteSilently`. */
  keyChangedSilently?(database: number, bytes: Uint8Array, offset: number, length: number): void;
  /** Called after an expired key has been deleted. */
  keyExpired(database: number, bytes: Uint8Array, offset: number, length: number): void;
  /** Called when a read finds no key. */
  keyMissed?(database: number, bytes: Uint8Array, offset: number, length: number): void;
  /** Called before a database is emptied, or before it is swapped with database `other`. */
  replacing(database: number, other: number | null): void;
  /** Called once per flush or swap of databases, even if they have no keys. */
  flushed?(): void;
}
