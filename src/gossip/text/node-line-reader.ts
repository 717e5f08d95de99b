/**
 * Parses one node line of nodes.conf. Errors name the invalid field.
 *
 * Numbers may contain only digits. Epochs must be below 2^53, ports below 2^16, and slots below 16,384.
 */

import { type AuxField, SHARD_ID_FIELD } from '../node-details.js';
import type { SlotMove } from '../../slots/slot-moves.js';
import { SLOT_COUNT, type SlotRange } from '../../slots/slot-set.js';
import { FLAG_NAMES, NO_FLAGS } from './node-line.js';
import type { Health, NodeId, Role, SavedNode } from '../node-table.js';
import { FLAG } from '../bus/packet-layout.js';
import { isAddressText, isAnnouncedIp, isNodeId } from '../bus/malformed.js';

export type LineFault =
  | { why: 'too-few-fields'; count: number }
  | { why: 'bad-field'; field: string; text: string }
  | { why: 'unknown-flag'; flag: string }
  | { why: 'two-roles' }
  | { why: 'primary-of-a-primary'; primaryId: NodeId };

export type ReadLine =
  | { ok: true; node: SavedNode; inHandshake: boolean; migrating: SlotMove<NodeId>[]; importing: SlotMove<NodeId>[] }
  | { ok: false; fault: LineFault };

const FIELD_COUNT = 8;
/**
 * The default bus port is the client port plus this offset. Used for files from Redis 3 and older, which do not store
 * the bus port.
 */
const BUS_PORT_OFFSET = 10_000;
const PORT_MAX = 65_535;
/** Matches a `name=value` pair that contains no spaces, quotes or backslashes. */
const FIELD = /^[a-z0-9-]+=[!#-&(-[\]-~\x80-\xff]*$/;

export class NodeLineReader {
  private fault: LineFault | null = null;
  private readonly slots: SlotRange[] = [];
  private readonly migrating: SlotMove<NodeId>[] = [];
  private readonly importing: SlotMove<NodeId>[] = [];

  constructor(private readonly fields: readonly string[]) {}

  read(): ReadLine {
    const { fields } = this;
    if (fields.length < FIELD_COUNT) return { ok: false, fault: { why: 'too-few-fields', count: fields.length } };
    const flags = this.readFlags(fields[2]!);
    const primaryId = fields[3] === '-' ? null : this.nodeId('master', fields[3]!);
    const node: SavedNode = {
      id: this.nodeId('node id', fields[0]!),
      ...this.readAddress(fields[1]!),
      myself: (flags & FLAG.myself) !== 0,
      role: this.roleIn(flags, primaryId),
      primaryId,
      health: healthIn(flags),
      noAddress: (flags & FLAG.noAddress) !== 0,
      noFailover: (flags & FLAG.noFailover) !== 0,
      pingSentMs: this.number('ping time', fields[4]!),
      // Earlier releases could write a negative time for a node that had never answered.
      pongReceivedMs: /^-\d+$/.test(fields[5]!) ? 0 : this.number('pong time', fields[5]!),
      configEpoch: this.number('config epoch', fields[6]!),
      connected: this.linkState(fields[7]!),
      slots: this.slots,
    };
    for (const token of fields.slice(FIELD_COUNT)) this.readSlots(token);
    if (this.fault) return { ok: false, fault: this.fault };
    const { migrating, importing } = this;
    return { ok: true, node, inHandshake: (flags & FLAG.handshake) !== 0, migrating, importing };
  }

  /** Records a parse error. Only the first error is kept, because later ones may be consequences of it. */
  private refuse(fault: LineFault): void {
    this.fault ??= fault;
  }

  private bad(field: string, text: string): void {
    this.refuse({ why: 'bad-field', field, text });
  }

  private nodeId(field: string, text: string): NodeId {
    if (!isNodeId(text)) this.bad(field, text);
    return text;
  }

  private number(field: string, text: string): number {
    const value = readNumber(text);
    if (value === null) this.bad(field, text);
    return value ?? 0;
  }

  private linkState(text: string): boolean {
    if (text !== 'connected' && text !== 'disconnected') this.bad('link state', text);
    return text === 'connected';
  }

  /**
   * Parses `ip:port@busPort,hostname,name=value,…`. The IP may contain colons, and is empty while unknown.
   */
  private readAddress(text: string): Pick<SavedNode, 'address' | 'hostname' | 'aux'> {
    const [address = '', hostname = '', ...fields] = text.split(',');
    const aux = fields.map((field): AuxField => [field.split('=', 1)[0]!, field.slice(field.indexOf('=') + 1)]);
    if (!fields.every((field) => FIELD.test(field)) || !aux.every(isValidField)) this.bad('address', text);
    const colon = address.lastIndexOf(':');
    if (colon < 0 || !isAnnouncedIp(address.slice(0, colon)) || !isAddressText(hostname)) this.bad('address', text);
    const [portText = '', busPortText, ...rest] = address.slice(colon + 1).split('@');
    const port = readNumber(portText);
    const busPort = busPortText === undefined ? (port ?? 0) + BUS_PORT_OFFSET : readNumber(busPortText);
    if (port === null || busPort === null || port > PORT_MAX || busPort > PORT_MAX || rest.length > 0) {
      this.bad('address', text);
    }
    return {
      address: { ip: address.slice(0, Math.max(colon, 0)), port: port ?? 0, busPort: busPort ?? 0, plainPort: 0 },
      hostname,
      ...(aux.length === 0 ? {} : { aux }),
    };
  }

  private readFlags(text: string): number {
    let flags = 0;
    for (const token of text.split(',')) {
      const known = FLAG_NAMES.find(([name]) => name === token.toLowerCase());
      if (known) flags |= known[1];
      else if (token.toLowerCase() !== NO_FLAGS) this.refuse({ why: 'unknown-flag', flag: token });
    }
    return flags;
  }

  private roleIn(flags: number, primaryId: NodeId | null): Role {
    const primary = (flags & FLAG.primary) !== 0;
    if (primary && flags & FLAG.replica) this.refuse({ why: 'two-roles' });
    if (primary && primaryId !== null) this.refuse({ why: 'primary-of-a-primary', primaryId });
    if (primary) return 'primary';
    return flags & FLAG.replica ? 'replica' : 'unknown';
  }

  /** Parses `7`, `7-9`, `[7->-id]` (migrating) or `[7-<-id]` (importing). */
  private readSlots(token: string): void {
    if (token.startsWith('[')) {
      this.readMove(token);
      return;
    }
    const [from = '', to = from, ...rest] = token.split('-');
    const range = { from: readNumber(from) ?? SLOT_COUNT, to: readNumber(to) ?? SLOT_COUNT };
    if (rest.length > 0 || range.from > range.to || range.to >= SLOT_COUNT) this.bad('slot range', token);
    else this.slots.push(range);
  }

  private readMove(token: string): void {
    const dash = token.indexOf('-');
    const slot = readNumber(token.slice(1, Math.max(dash, 1))) ?? SLOT_COUNT;
    const direction = token.slice(dash, dash + 3);
    const nodeId = token.slice(dash + 3, -1);
    if (slot >= SLOT_COUNT || !token.endsWith(']') || !isNodeId(nodeId)) this.bad('slot migration', token);
    else if (direction === '->-') this.migrating.push({ slot, with: nodeId });
    else if (direction === '-<-') this.importing.push({ slot, with: nodeId });
    else this.bad('slot migration', token);
  }
}

function isValidField([name, value]: AuxField): boolean {
  if (name === SHARD_ID_FIELD) return isNodeId(value);
  return !name.endsWith('-port') || (readNumber(value) ?? Number.POSITIVE_INFINITY) <= PORT_MAX;
}

function healthIn(flags: number): Health {
  if (flags & FLAG.failed) return 'failed';
  return flags & FLAG.suspected ? 'suspected' : 'ok';
}

/** Parses a safe integer that consists of digits only. Returns null for anything else. */
export function readNumber(text: string): number | null {
  if (text.length === 0 || text.length > 16) return null;
  for (let i = 0; i < text.length; i++) {
    const c = text.charCodeAt(i);
    if (c < 48 || c > 57) return null;
  }
  const value = Number(text);
  return Number.isSafeInteger(value) ? value : null;
}
