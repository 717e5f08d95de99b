/**
 * Parses CLUSTER NODES as a client: unknown flags and fields of newer servers are ignored. A node reads its own
 * `nodes.conf` with a strict parser instead.
 */
import { SLOT_COUNT, type SlotRange } from '../slots/slot-set.js';
import { type Address, parseAddress } from './address.js';

/** A line of CLUSTER NODES. The host may be unknown; see `resolveUnknownHost`. */
export interface NodeLine extends Address {
  readonly id: string;
  readonly busPort: number;
  /** The announced host name, or ''. */
  readonly hostname: string;
  readonly flags: readonly string[];
  readonly role: 'primary' | 'replica';
  /** The ID of this node's primary, or null if it has none. */
  readonly primaryId: string | null;
  readonly configEpoch: number;
  /** Also true while a connection is being attempted, and for a node that is frozen. */
  readonly linked: boolean;
  /** True from a ping, or a failed attempt to connect, until the node answers. */
  readonly isPingPending: boolean;
  readonly slots: readonly SlotRange[];
  /** The slots that this node is migrating or importing. CLUSTER NODES lists them only on the `myself` line. */
  readonly moves: readonly SlotMove[];
}

/** An open slot: `[93->-id]` is migrating to that node, and `[93-<-id]` is importing from it. */
export interface SlotMove {
  readonly slot: number;
  readonly way: 'to' | 'from';
  readonly peerId: string;
}

/** Lines that describe no node, such as empty ones, are left out. */
export function parseClusterNodes(text: string): NodeLine[] {
  return text.split('\n').flatMap((line) => parseLine(line.trim()) ?? []);
}

function parseLine(line: string): NodeLine | null {
  const [id = '', endpoints = '', flagList = '', primary = '-', pingAt, , epoch, link, ...slots] = line.split(' ');
  const [ports = '', hostname = ''] = endpoints.split(',');
  const [endpoint = '', busPort = '0'] = ports.split('@');
  const address = parseAddress(endpoint);
  if (address === null || epoch === undefined) return null;
  const flags = flagList.split(',');
  return {
    id,
    ...address,
    busPort: Number(busPort),
    hostname,
    flags,
    role: flags.includes('slave') ? 'replica' : 'primary',
    primaryId: primary === '-' ? null : primary,
    configEpoch: Number(epoch) || 0,
    linked: link === 'connected',
    isPingPending: Number(pingAt) > 0,
    slots: slots.flatMap(parseRange),
    moves: slots.flatMap(parseMove),
  };
}

function parseRange(token: string): SlotRange[] {
  const [, from, to = from] = /^(\d+)(?:-(\d+))?$/.exec(token) ?? [];
  return Number(to) < SLOT_COUNT ? [{ from: Number(from), to: Number(to) }] : [];
}

function parseMove(token: string): SlotMove[] {
  const [, slot, arrow, peerId] = /^\[(\d+)-([<>])-(.*)\]$/.exec(token) ?? [];
  return peerId === undefined ? [] : [{ slot: Number(slot), way: arrow === '>' ? 'to' : 'from', peerId }];
}
