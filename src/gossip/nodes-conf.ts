/**
 * Parses and formats nodes.conf. The file I/O is in node/cluster/nodes-file.ts.
 *
 *    <a line for each node, see text/node-line.ts>
 *    <…>
 *    vars currentEpoch 6 lastVoteEpoch 5
 *
 * Two variables are sextet extensions, written only when they are set: `emptiedEpoch` (see failover/rescue.ts) and
 * `haltedOffset`, which keeps a halted replica out of elections after a restart. Redis skips them. Under
 * `durability quorum` a line with the shard records (durable/codec.ts) precedes the variables. Redis refuses it.
 *
 * The file records votes and slot ownership, so misreading it is worse than refusing to start. The parser validates
 * every field and reports the line and the reason. It is stricter than Redis, which accepts any text as a number and
 * two owners for one slot. A file that Redis wrote is accepted and formatted back byte for byte.
 */

import { formatSavedShards, parseSavedShards } from './durable/codec.js';
import { splitArguments } from '../base/quoting.js';
import { SLOT_COUNT, type SlotRange } from '../slots/slot-set.js';
import { flagsOfNode, formatNodeLine } from './text/node-line.js';
import type { NodeId, SavedCluster, SavedNode } from './node-table.js';
import { type LineFault, NodeLineReader, readNumber } from './text/node-line-reader.js';

export type ConfFault =
  | LineFault
  | { why: 'bad-quotes' }
  | { why: 'cut-line' }
  | { why: 'bad-shards' }
  | { why: 'bad-variable'; name: string }
  | { why: 'node-repeated'; id: NodeId }
  | { why: 'slot-repeated'; slot: number }
  | { why: 'move-repeated'; slot: number }
  | { why: 'two-myselves' }
  | { why: 'no-myself' };

export type ReadConf =
  | { ok: true; saved: SavedCluster; warnings: string[] }
  | { ok: false; line: number; fault: ConfFault };

const LINE_END = 0x0a;
/** A line of variables that has both epochs, and so may be the end of a whole file. */
const BOTH_EPOCHS = /^\s*vars\s+currentEpoch\s+\d+\s+lastVoteEpoch\s+\d+(\s+(emptiedEpoch|haltedOffset)\s+\d+)*\s*$/i;
const EMPTIED_EPOCH = 'emptiedEpoch';
const HALTED_OFFSET = 'haltedOffset';

/**
 * Parses the content of nodes.conf. The caller must handle an empty file, which means a new node: Redis creates and
 * locks the file before it first writes to it.
 */
export function parseNodesConf(text: Uint8Array): ReadConf {
  const reader = new ConfReader();
  let line = 0;
  for (let at = 0; at < text.length; ) {
    line++;
    const end = text.indexOf(LINE_END, at);
    const rest = text.subarray(at, end < 0 ? text.length : end);
    const fault = end < 0 ? reader.readUnterminated(rest) : reader.readLine(rest);
    if (fault) return { ok: false, line, fault };
    at += rest.length + 1;
  }
  const saved = reader.finish();
  if (!saved) return { ok: false, line, fault: { why: 'no-myself' } };
  return { ok: true, saved, warnings: reader.warnings };
}

class ConfReader {
  readonly warnings: string[] = [];
  private readonly nodes = new Map<NodeId, SavedNode>();
  private hasVariables = false;
  private readonly mentioned = new Set<NodeId>();
  private readonly slotsSeen = new Uint8Array(SLOT_COUNT);
  private readonly saved: SavedCluster = { nodes: [], currentEpoch: 0, lastVoteEpoch: 0, migrating: [], importing: [] };

  /** Parses one line. Empty lines are skipped, because the file is padded with newlines when its content shrinks. */
  readLine(line: Uint8Array): ConfFault | null {
    if (line.length === 0) return null;
    const bytes = splitArguments(line);
    if (!bytes) return { why: 'bad-quotes' };
    const fields = bytes.map((token) => token.toString('latin1'));
    if (fields.length === 0) return null;
    if (fields[0] === 'quorum') return this.readShards(fields.slice(1));
    return fields[0]!.toLowerCase() === 'vars' ? this.readVariables(fields) : this.readNode(fields);
  }

  /**
   * Parses what follows the last newline. Editors and scripts often omit the final newline, and the variables come
   * last, so a file that ends with them has all its nodes and slots. Any other line may have lost slots.
   */
  readUnterminated(line: Uint8Array): ConfFault | null {
    const text = Buffer.from(line).toString('latin1');
    if (this.hasVariables && /^[\0 \t\r]*$/.test(text)) return null; // a power failure can leave zeros
    if (!BOTH_EPOCHS.test(text)) return { why: 'cut-line' };
    const fault = this.readLine(line);
    // The last number may have lost digits, and a second vote in one epoch could elect two primaries.
    this.saved.lastVoteEpoch = Math.max(this.saved.lastVoteEpoch, this.saved.currentEpoch);
    this.warnings.push(
      `nodes.conf does not end with a newline. In case its last number is cut, this node will not vote in epoch ${this.saved.lastVoteEpoch}.`,
    );
    return fault;
  }

  /** Returns the parsed configuration, or null if no node is flagged `myself`. */
  finish(): SavedCluster | null {
    const { nodes, saved, mentioned } = this;
    if (![...nodes.values()].some((node) => node.myself)) return null;
    if (!this.hasVariables) this.warnings.push('nodes.conf has no vars line. It may be truncated and lack nodes.');
    for (const id of mentioned) if (!nodes.has(id)) nodes.set(id, nodeWithoutLine(id));
    saved.nodes = [...nodes.values()];
    // Raise the current epoch to the highest config epoch, in case the file was edited by hand.
    for (const node of saved.nodes) saved.currentEpoch = Math.max(saved.currentEpoch, node.configEpoch);
    return saved;
  }

  private readShards(fields: string[]): ConfFault | null {
    const shards = parseSavedShards(fields);
    if (shards === null || this.saved.durable !== undefined) return { why: 'bad-shards' };
    this.saved.durable = shards;
    return null;
  }

  private readVariables(fields: string[]): ConfFault | null {
    if (fields.length % 2 === 0) return { why: 'bad-variable', name: fields.at(-1)! };
    this.hasVariables = true;
    for (let i = 1; i < fields.length; i += 2) {
      const name = fields[i]!;
      const value = readNumber(fields[i + 1]!);
      if (value === null) return { why: 'bad-variable', name };
      if (name.toLowerCase() === 'currentepoch') this.saved.currentEpoch = value;
      else if (name.toLowerCase() === 'lastvoteepoch') this.saved.lastVoteEpoch = value;
      else if (name === EMPTIED_EPOCH) this.saved.emptiedEpoch = value;
      else if (name === HALTED_OFFSET) this.saved.haltedOffset = value;
      else this.warnings.push(`Ignoring '${name}' in the vars line of nodes.conf`);
    }
    return null;
  }

  private readNode(fields: string[]): ConfFault | null {
    const read = new NodeLineReader(fields).read();
    if (!read.ok) return read.fault;
    const { node, inHandshake, migrating, importing } = read;
    if (inHandshake && !node.myself) return null; // a temporary ID matches no real node
    if (this.nodes.has(node.id)) return { why: 'node-repeated', id: node.id };
    if (node.myself && [...this.nodes.values()].some((other) => other.myself)) return { why: 'two-myselves' };
    const repeated = this.noteSlots(node.slots);
    if (repeated !== null) return { why: 'slot-repeated', slot: repeated };
    this.nodes.set(node.id, node);
    if (node.primaryId !== null) this.mentioned.add(node.primaryId);
    this.saved.migrating.push(...migrating);
    this.saved.importing.push(...importing);
    for (const move of [...migrating, ...importing]) this.mentioned.add(move.with);
    return repeatedMove(this.saved.migrating) ?? repeatedMove(this.saved.importing);
  }

  private noteSlots(ranges: readonly SlotRange[]): number | null {
    for (const { from, to } of ranges) {
      const repeated = this.slotsSeen.subarray(from, to + 1).indexOf(1);
      if (repeated >= 0) return from + repeated;
      this.slotsSeen.fill(1, from, to + 1);
    }
    return null;
  }
}

function repeatedMove(moves: readonly { slot: number }[]): ConfFault | null {
  const seen = new Set<number>();
  for (const { slot } of moves) {
    if (seen.has(slot)) return { why: 'move-repeated', slot };
    seen.add(slot);
  }
  return null;
}

/**
 * Creates a placeholder for a node that nodes.conf mentions as a primary or a migration peer, but that has no line of
 * its own. Gossip supplies the missing details later.
 */
export function nodeWithoutLine(id: NodeId): SavedNode {
  return {
    id,
    myself: false,
    address: { ip: '', port: 0, busPort: 0, plainPort: 0 },
    hostname: '',
    role: 'unknown',
    primaryId: null,
    health: 'ok',
    noAddress: false,
    noFailover: false,
    pingSentMs: 0,
    pongReceivedMs: 0,
    configEpoch: 0,
    connected: false,
    slots: [],
  };
}

/**
 * Formats the content of nodes.conf. This runs once per migrated slot, so fields are copied explicitly instead of with
 * the slower object spread.
 */
export function formatNodesConf(saved: SavedCluster): string {
  let text = '';
  for (const node of saved.nodes) {
    const line = {
      id: node.id,
      ip: node.address.ip,
      port: node.address.port,
      busPort: node.address.busPort,
      hostname: node.aux === undefined ? node.hostname : [node.hostname, ...node.aux.map((f) => f.join('='))].join(),
      flags: flagsOfNode(node),
      primaryId: node.primaryId,
      pingSentMs: node.pingSentMs,
      pongReceivedMs: node.pongReceivedMs,
      configEpoch: node.configEpoch,
      connected: node.connected,
      slots: node.slots,
    };
    text += node.myself ? formatNodeLine(line, saved.migrating, saved.importing) : formatNodeLine(line, [], []);
    text += '\n';
  }
  if (saved.durable !== undefined) text += `quorum ${formatSavedShards(saved.durable)}\n`;
  const emptied = saved.emptiedEpoch === undefined ? '' : ` ${EMPTIED_EPOCH} ${saved.emptiedEpoch}`;
  const halted = saved.haltedOffset === undefined ? '' : ` ${HALTED_OFFSET} ${saved.haltedOffset}`;
  return `${text}vars currentEpoch ${saved.currentEpoch} lastVoteEpoch ${saved.lastVoteEpoch}${emptied}${halted}\n`;
}

/**
 * Describes what is wrong with nodes.conf. The text is logged after the line that reports a corrupted
 * file, which gives no details.
 */
export function describeConfFault(fault: ConfFault): string {
  switch (fault.why) {
    case 'bad-quotes':
      return 'unbalanced quotes';
    case 'bad-shards':
      return 'invalid shard records';
    case 'cut-line':
      return 'the line has no newline and may be truncated. If it is complete, add a newline (Redis would accept it as is)';
    case 'too-few-fields':
      return `expected at least 8 fields, found ${fault.count}`;
    case 'bad-field':
      return `invalid ${fault.field} '${fault.text}'`;
    case 'unknown-flag':
      return `unknown flag '${fault.flag}'`;
    case 'two-roles':
      return 'a node cannot be both master and slave';
    case 'primary-of-a-primary':
      return `a master cannot replicate ${fault.primaryId}`;
    case 'bad-variable':
      return `the variable ${fault.name} needs a numeric value`;
    case 'node-repeated':
      return `node ${fault.id} is listed twice`;
    case 'slot-repeated':
      return `slot ${fault.slot} is assigned twice`;
    case 'move-repeated':
      return `slot ${fault.slot} is listed twice as migrating or importing`;
    case 'two-myselves':
      return 'two nodes are marked as myself';
    case 'no-myself':
      return 'no node is marked as myself';
  }
}
