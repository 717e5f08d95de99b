/** HOTKEYS: the keys that take the most CPU time and network traffic. node/diagnosis/hot-keys.ts does the counting. */
import { ERRORS } from '../../base/errors.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { bitmapOf, rangesIn, SLOT_COUNT } from '../../slots/slot-set.js';
import { integerAt } from '../arguments.js';
import type { ClusterApi } from '../cluster/api.js';
import type { Handler } from '../handler.js';
import { helpHandler } from '../help.js';

export interface HotKeyOptions {
  cpu: boolean;
  net: boolean;
  count: number;
  /** In seconds. */
  duration: number;
  /** One of this many commands is counted for its keys. */
  sample: number;
  /** Null for all slots. */
  slots: ReadonlySet<number> | null;
}

export type HotKeyValue = number | string | readonly HotKeyValue[];
export type HotKeyField = readonly [name: string, value: HotKeyValue];

export interface HotKeyTracking {
  readonly options: HotKeyOptions;
  readonly isActive: boolean;
  stop(): void;
  results(): readonly HotKeyField[];
}

export interface HotKeysApi {
  /** The running or the latest tracking. */
  hotKeys: HotKeyTracking | null;
  trackHotKeys(options: HotKeyOptions): void;
}

const METRICS = ['cpu', 'net'] as const;
const FIRST_METRIC = 4;
const NUMBERS = [
  { name: 'count', max: 64, error: 'ERR COUNT must be between 1 and 64' },
  { name: 'duration', max: 1_000_000, error: 'ERR DURATION must be between 1 and 1000000' },
  { name: 'sample', max: 2 ** 31 - 1, error: 'ERR SAMPLE ratio must be positive' },
] as const;

function parseOptions(request: Request, cluster: ClusterApi | null): HotKeyOptions | string {
  const options: HotKeyOptions = { cpu: false, net: false, count: 10, duration: Infinity, sample: 1, slots: null };
  if (request.argc < FIRST_METRIC || !request.is(2, 'metrics')) return 'ERR METRICS parameter is required';
  const count = integerAt(request, 3);
  if (!(count >= 1 && count <= METRICS.length)) return 'ERR METRICS count must be > 0 and <= 2';
  if (request.argc < FIRST_METRIC + count) return 'ERR METRICS count does not match number of metric types provided';
  for (let i = FIRST_METRIC; i < FIRST_METRIC + count; i++) {
    const metric = METRICS.find((name) => request.is(i, name));
    if (metric === undefined) continue; // Redis accepts an unknown metric beside a known one
    if (options[metric]) return `ERR METRICS ${metric.toUpperCase()} defined more than once!`;
    options[metric] = true;
  }
  if (!options.cpu && !options.net) return 'ERR METRICS no valid metrics passed. Supported: CPU|NET';
  for (let i = FIRST_METRIC + count; i < request.argc; i += 2) {
    const option = NUMBERS.find(({ name }) => request.is(i, name));
    if (i + 1 === request.argc || (option === undefined && !request.is(i, 'slots'))) return ERRORS.SYNTAX;
    const value = integerAt(request, i + 1);
    if (option !== undefined) {
      if (!(value >= 1 && value <= option.max)) return option.error;
      options[option.name] = value;
      continue;
    }
    if (options.slots !== null) return 'ERR SLOTS parameter already specified';
    const slots = parseSlots(request, i + 2, value, cluster);
    if (typeof slots === 'string') return slots;
    options.slots = slots;
    i += value;
  }
  return options;
}

function parseSlots(request: Request, first: number, count: number, cluster: ClusterApi | null): Set<number> | string {
  if (cluster === null) return 'ERR SLOTS parameter cannot be used in non-cluster mode';
  if (!(count >= 1 && count <= SLOT_COUNT)) return 'ERR SLOTS count must be between 1 and 16384';
  if (first + count > request.argc) return 'ERR not enough slot numbers provided';
  const slots = new Set<number>();
  for (let i = first; i < first + count; i++) {
    const slot = integerAt(request, i);
    if (!(slot >= 0 && slot < SLOT_COUNT)) return 'ERR Invalid or out of range slot';
    if (cluster.slots.ownerOf(slot) !== cluster.shardPrimaryId) return `ERR slot ${slot} not handled by this node`;
    if (slots.has(slot)) return 'ERR duplicate slot number';
    slots.add(slot);
  }
  return slots;
}

export const hotkeysStart: Handler = (request, reply, _db, { node }) => {
  const { diagnosis } = node;
  if (diagnosis.hotKeys?.isActive) return reply.error('ERR hotkey tracking session already in progress');
  const options = parseOptions(request, node.clusterApi);
  if (typeof options === 'string') return reply.error(options);
  diagnosis.trackHotKeys(options);
  reply.ok();
};

export const hotkeysStop: Handler = (_request, reply, _db, { node: { diagnosis } }) => {
  if (!diagnosis.hotKeys?.isActive) return reply.nil();
  diagnosis.hotKeys.stop();
  reply.ok();
};

export const hotkeysReset: Handler = (_request, reply, _db, { node: { diagnosis } }) => {
  if (diagnosis.hotKeys?.isActive) return reply.error('ERR hotkey tracking session in progress, stop tracking first');
  diagnosis.hotKeys = null;
  reply.ok();
};

export const hotkeysGet: Handler = (_request, reply, _db, { node: { diagnosis, clusterApi } }) => {
  const tracking = diagnosis.hotKeys;
  if (tracking === null) return reply.nil();
  const { slots, sample } = tracking.options;
  const bitmap = slots === null ? clusterApi?.slots.bitmapOf(clusterApi.shardPrimaryId) : bitmapOf(slots);
  const ranges = bitmap === undefined ? [{ from: 0, to: SLOT_COUNT - 1 }] : rangesIn(bitmap);
  const fields: HotKeyField[] = [
    ['tracking-active', Number(tracking.isActive)],
    ['sample-ratio', sample],
    ['selected-slots', ranges.map(({ from, to }) => (from === to ? [from] : [from, to]))],
    ...tracking.results(),
  ];
  reply.arrayHeader(1);
  reply.mapHeader(fields.length);
  for (const field of fields) for (const value of field) writeValue(reply, value);
};

function writeValue(reply: ReplyWriter, value: HotKeyValue): void {
  if (typeof value === 'number') return reply.integer(Math.round(value));
  if (typeof value === 'string') return reply.bulkText(value);
  reply.arrayHeader(value.length);
  for (const each of value) writeValue(reply, each);
}

const HELP = [
  'HOTKEYS <subcommand> [<arg> [value] [opt] ...]. Subcommands are:',
  'START METRICS <count> [CPU] [NET] [COUNT <k>] [DURATION <seconds>] [SAMPLE <ratio>] [SLOTS <count> <slot> ...]',
  '    Find the <k> keys (default: 10) with the most CPU time or traffic, counting one of <ratio> commands.',
  'STOP',
  '    End the tracking and keep its results.',
  'GET',
  '    Return the results so far.',
  'RESET',
  '    Discard the results of a tracking that has ended.',
];

export const hotkeysHelp = helpHandler(HELP);
