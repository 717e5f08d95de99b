/** The client port. A node never forwards a command: it serves the key or tells the client where to go. */
import { COMMAND_TABLE, formatClusterInfo, formatInfo, formatSlots } from '../starter/js/discovery.mjs';
import { formatNodes } from '../starter/js/nodes-conf.mjs';
import { SLOT_COUNT } from '../starter/js/packet.mjs';
import { OK, ReplyError, Status } from '../starter/js/resp.mjs';
import { BUS_OFFSET } from '../starter/js/runtime.mjs';
import { meet } from './membership.mjs';

/** @import { Cluster } from './cluster.mjs' */
/** @import { Reply } from '../starter/js/resp.mjs' */

/**
 * @typedef {ReturnType<import('../starter/js/runtime.mjs').Handlers['onCommand']>} Result
 *
 * @typedef {object} Command
 * @property {number} arity the number of arguments, or their minimum if `isVariadic`
 * @property {boolean} [isVariadic]
 * @property {boolean} [hasKey]
 * @property {(cluster: Cluster, ...args: string[]) => Result} run
 */

/** @type {Record<string, Command>} */
const COMMANDS = {
  PING: { arity: 0, run: () => new Status('PONG') },
  ASKING: { arity: 0, run: () => OK },
  GET: { arity: 1, hasKey: true, run: ({ data }, key) => data.get(key) ?? null },
  SET: { arity: 2, hasKey: true, run: set },
  'CLUSTER KEYSLOT': { arity: 1, run: (_, key) => keySlot(key) },
  'CLUSTER NODES': { arity: 0, run: ({ members }) => formatNodes(members) },
  'CLUSTER MEET': { arity: 2, run: meetAddress },
  'CLUSTER REPLICATE': { arity: 1, run: replicate },
  'CLUSTER SETSLOT': { arity: 3, run: setSlot },
  // Stage 10
  'CLUSTER MYID': { arity: 0, run: ({ myself }) => myself.id },
  'CLUSTER ADDSLOTS': { arity: 1, isVariadic: true, run: addSlots },
  'CLUSTER SLOTS': { arity: 0, run: ({ members }) => formatSlots(members) },
  'CLUSTER INFO': { arity: 0, run: (cluster) => formatClusterInfo(cluster.members, isInMajority(cluster)) },
  INFO: { arity: 0, isVariadic: true, run: ({ data }) => formatInfo(data.size) },
  DBSIZE: { arity: 0, run: ({ data }) => data.size },
  COMMAND: { arity: 0, run: () => COMMAND_TABLE },
  REPLCONF: { arity: 2, isVariadic: true, run: () => OK },
  PSYNC: { arity: 2, run: ({ replicas, data }) => replicas.accept(data) },
  WAIT: { arity: 2, run: wait },
};

/** @type {(cluster: Cluster, words: string[], client: { isAsking?: boolean }) => Result} */
export function execute(cluster, words, client) {
  const nameLength = words[0].toUpperCase() === 'CLUSTER' ? 2 : 1;
  const name = words.slice(0, nameLength).join(' ').toUpperCase();
  const args = words.slice(nameLength);
  const { isAsking = false } = client;
  client.isAsking = name === 'ASKING'; // It covers only the next command.

  const command = COMMANDS[name];
  if (command === undefined) return new ReplyError(`ERR unknown command '${name}'`);
  const hasArity = command.isVariadic ? args.length >= command.arity : args.length === command.arity;
  if (!hasArity) return new ReplyError(`ERR wrong number of arguments for '${name}'`);
  const refusal = command.hasKey ? redirect(cluster, args[0], isAsking) : null;
  return refusal ?? command.run(cluster, ...args);
}

/**
 * CRC-16/XMODEM of the key, or of its hash tag, with which an application keeps related keys together.
 * @param {string} key
 */
export function keySlot(key) {
  const tag = /^[^{]*\{([^}]+)\}/.exec(key)?.[1];
  let crc = 0;
  for (const byte of Buffer.from(tag ?? key, 'latin1')) {
    crc ^= byte << 8;
    for (let bit = 0; bit < 8; bit++) crc = ((crc << 1) ^ (crc & 0x8000 ? 0x1021 : 0)) & 0xffff;
  }
  return crc % SLOT_COUNT;
}

/**
 * Returns null if this node serves the key. During a migration each key is on exactly one of two nodes. The client
 * tries the source first, and ASKING tells the target that it has. Redis: `getNodeByQuery`.
 * @type {(cluster: Cluster, key: string, isAsking: boolean) => ReplyError | null}
 */
function redirect(cluster, key, isAsking) {
  const slot = keySlot(key);
  const owner = cluster.ownerOf(slot);
  if (owner === undefined || !isInMajority(cluster)) return new ReplyError('CLUSTERDOWN The cluster is down');
  if (owner === cluster.myself) {
    const target = cluster.migrating.get(slot);
    return target && !cluster.data.has(key) ? new ReplyError(`ASK ${slot} ${target.ip}:${target.port}`) : null;
  }
  if (cluster.importing.has(slot) && isAsking) return null;
  return new ReplyError(`MOVED ${slot} ${owner.ip}:${owner.port}`);
}

/**
 * A node in the minority may already have been replaced, and the writes that it accepted would be lost.
 * @param {Cluster} cluster
 */
function isInMajority(cluster) {
  return cluster.hasMajority(({ isReachable }) => isReachable);
}

/** @type {(cluster: Cluster, key: string, value: string) => Reply} */
function set({ data, replicas }, key, value) {
  data.set(key, value);
  replicas.send(['SET', key, value]);
  return OK;
}

/** @type {(cluster: Cluster, count: string, timeoutMs: string) => Result} */
function wait({ replicas }, count, timeoutMs) {
  if (!/^\d+$/.test(count) || !/^\d+$/.test(timeoutMs)) return new ReplyError('ERR Invalid count or timeout');
  return replicas.wait(Number(count), Number(timeoutMs));
}

/** @type {(cluster: Cluster, ...slots: string[]) => Reply} */
function addSlots(cluster, ...slots) {
  if (cluster.primary) return new ReplyError('ERR A replica cannot own slots');
  for (const text of slots) {
    if (!/^\d+$/.test(text) || Number(text) >= SLOT_COUNT) return new ReplyError('ERR Invalid slot');
    if (cluster.ownerOf(Number(text))) return new ReplyError(`ERR Slot ${text} is already busy`);
  }
  for (const text of slots) cluster.myself.slots.add(Number(text));
  cluster.save(); // The next heartbeats carry the claim.
  return OK;
}

/** @type {(cluster: Cluster, ip: string, port: string) => Reply} */
function meetAddress(cluster, ip, port) {
  if (!/^\d+$/.test(port) || Number(port) + BUS_OFFSET > 65535) return new ReplyError('ERR Invalid port');
  meet(cluster, ip, Number(port));
  return OK;
}

/** @type {(cluster: Cluster, id: string) => Reply} */
function replicate(cluster, id) {
  const primary = cluster.peers.find((peer) => peer.id === id && peer.primaryId === null);
  if (primary === undefined) return new ReplyError(`ERR Unknown primary ${id}`);
  if (cluster.myself.isVoter) return new ReplyError('ERR A node with slots cannot become a replica');
  if (primary !== cluster.primary) cluster.setPrimary(primary);
  return OK;
}

/** @type {(cluster: Cluster, slotText: string, action: string, id: string) => Reply} */
function setSlot(cluster, slotText, action, id) {
  const [slot, member] = [Number(slotText), cluster.find(id)];
  if (!/^\d+$/.test(slotText) || slot >= SLOT_COUNT) return new ReplyError('ERR Invalid slot');
  if (member?.primaryId !== null) return new ReplyError(`ERR Unknown primary ${id}`);
  switch (action.toUpperCase()) {
    case 'MIGRATING':
      cluster.migrating.set(slot, member);
      return OK;
    case 'IMPORTING':
      cluster.importing.add(slot);
      return OK;
    case 'NODE':
      cluster.assign(slot, member);
      // The new claim must beat the source's. It needs no election, because the operator has decided.
      if (cluster.importing.delete(slot) && member === cluster.myself) member.configEpoch = ++cluster.currentEpoch;
      cluster.save();
      cluster.broadcast('PONG');
      return OK;
    default:
      return new ReplyError('ERR Expected MIGRATING, IMPORTING or NODE');
  }
}
