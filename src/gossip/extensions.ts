/**
 * The heartbeat extensions of Redis 7.2 and later and of Valkey: shard IDs, node details, forgotten nodes and Redis'
 * internal secret. The `redis-7.0` profile sends none of them and logs them as unknown.
 *
 * Type 4 is an IPv4 address in Valkey and the internal secret in Redis. Only Valkey sets the node flag
 * `supportsExtensions`, so that flag decides what is sent to a peer and how the peer's extensions are read. The secret
 * therefore never reaches a node that would give it to clients as an address.
 */

import { viewOf } from '../base/bytes.js';
import { isNodeId } from './bus/malformed.js';
import type { PingExtension, Sender } from './bus/packet-codec.js';
import { EXTENSION, FLAG, MESSAGE_FLAG } from './bus/packet-layout.js';
import { readText } from './bus/record.js';
import type { ClusterState } from './cluster-state.js';
import { forgetNode } from './members/handshake.js';
import { cancelMeeting } from './members/meetings.js';
import { DETAILS, isAuxText, type NodeDetails, sameDetails } from './node-details.js';
import type { Node } from './node-table.js';
import type { StepContext } from './step.js';

const ID_BYTES = 40;
const TTL_BYTES = 8;
/** Keeps a heartbeat within the size that peers accept, however many nodes were forgotten. */
const MAX_FORGOTTEN_PER_PACKET = 1000;

export type Capabilities = Pick<Node, 'readsExtensions' | 'capabilities'>;

/** Returns the extensions of a heartbeat. For a peer that is not a known node, `receiver` has no ID. */
export function extensionsFor(state: ClusterState, receiver: Node | Capabilities, ctx: StepContext): PingExtension[] {
  const { me, profile } = state;
  const extensions: PingExtension[] = me.hostname ? [{ kind: 'hostname', hostname: me.hostname }] : [];
  if (!profile.shardIds || !receiver.readsExtensions) return extensions;
  const add = (type: number, bytes: Uint8Array) => extensions.push({ kind: 'unknown', type, bytes });
  const isValkey = (receiver.capabilities & FLAG.supportsExtensions) !== 0;
  for (const [property, , type, , family] of DETAILS) {
    const value = me.details[property];
    if (value === undefined || (family === 'valkey' && !(state.rules.clientDetails && isValkey))) continue;
    add(type, typeof value === 'number' ? Uint8Array.of(value >> 8, value) : Buffer.from(`${value}\0`, 'latin1'));
  }
  // A node that was removed still pings us. As in Redis, it does not hear of later removals.
  const bans = 'id' in receiver ? [...state.forgotten] : [];
  for (const [id, until] of bans.slice(-MAX_FORGOTTEN_PER_PACKET)) {
    if (until < ctx.now || !isNodeId(id)) continue;
    const bytes = Buffer.alloc(ID_BYTES + TTL_BYTES);
    bytes.write(id, 'latin1');
    viewOf(bytes).setUint32(ID_BYTES + 4, Math.min(Math.floor((until - ctx.now) / 1000), 2 ** 32 - 1));
    add(EXTENSION.forgottenNode, bytes);
  }
  add(EXTENSION.shardId, Buffer.from(state.shardIdOf(me), 'latin1'));
  if (state.secret !== null && !isValkey && 'id' in receiver)
    add(EXTENSION.internalSecret, Buffer.from(state.secret, 'latin1'));
  return extensions;
}

/** Returns what the sender of a heartbeat understands. */
export function capabilitiesIn(header: Sender): Capabilities {
  return {
    readsExtensions: (header.messageFlags & MESSAGE_FLAG.extensions) !== 0,
    capabilities: header.flags & (FLAG.supportsExtensions | FLAG.supportsLightPublish),
  };
}

export function processExtensions(
  state: ClusterState,
  extensions: readonly PingExtension[],
  sender: Node,
  ctx: StepContext,
): void {
  const isValkey = (sender.capabilities & FLAG.supportsExtensions) !== 0;
  const details: Record<string, string | number> = {};
  let hostname = '';
  let shardId = '';
  for (const extension of extensions) {
    if (extension.kind === 'hostname') {
      hostname = extension.hostname;
      continue;
    }
    const { type, bytes } = extension;
    const row = DETAILS.find((each) => each[2] === type && (each[4] === 'both' || isValkey));
    if (!state.profile.shardIds) ctx.log('warning', `Received unknown extension type ${type}`);
    else if (row !== undefined) {
      const value = row[3] === 'port' ? ((bytes[0] ?? 0) << 8) | (bytes[1] ?? 0) : readText(bytes, 0, bytes.length);
      const isKept = row[4] === 'both' || state.rules.clientDetails;
      if (isKept && value && isAuxText(String(value))) details[row[0]] = value;
    } else if (type === EXTENSION.shardId) shardId = idIn(bytes);
    else if (type === EXTENSION.forgottenNode) forgetByGossip(state, bytes, sender, ctx);
    else if (type === EXTENSION.internalSecret) adoptSecret(state, bytes);
    else ctx.log('warning', `Received unknown extension type ${type}`);
  }
  if (sender.hostname !== hostname) {
    sender.hostname = hostname;
    ctx.save('a node changed its hostname');
  }
  // Every complete set of extensions has a shard ID. A peer sends none until it knows that we read them.
  if (shardId !== '') updateDetails(sender, shardId, details, ctx);
}

function updateDetails(node: Node, shardId: string, details: NodeDetails, ctx: StepContext): void {
  if (node.shardId === shardId && sameDetails(node.details, details)) return;
  node.shardId = shardId;
  node.details = details;
  ctx.save('a node changed its shard ID or details');
}

/** Returns the ID at the start of an extension, or '' if there is no valid one. */
function idIn(bytes: Uint8Array): string {
  const id = readText(bytes, 0, Math.min(ID_BYTES, bytes.length));
  return isNodeId(id) ? id : '';
}

function forgetByGossip(state: ClusterState, bytes: Uint8Array, sender: Node, ctx: StepContext): void {
  const node = state.table.get(idIn(bytes));
  if (bytes.length < ID_BYTES + TTL_BYTES) return;
  cancelMeeting(state, idIn(bytes), node?.address ?? null);
  if (node === null) return;
  if (node === state.me || node === sender || node.id === state.me.primaryId) return;
  if (state.durable !== null && state.slotCount(node) > 0) return;
  state.forgotten.set(node.id, ctx.now + Number(viewOf(bytes).getBigUint64(ID_BYTES)) * 1000);
  forgetNode(state, node, ctx);
  ctx.save('a node was forgotten');
}

/** All nodes converge on the lowest secret, so they agree without an election. */
function adoptSecret(state: ClusterState, bytes: Uint8Array): void {
  if (state.secret === null || bytes.length < ID_BYTES) return;
  const secret = Buffer.from(bytes.subarray(0, ID_BYTES)).toString('latin1');
  if (secret < state.secret) state.secret = secret;
}
