/** Adds, removes and resets the instances that a sentinel knows. */
import { dropConnections } from './links.js';
import {
  type Address,
  type Instance,
  instancesOf,
  isSameAddress,
  Link,
  NEVER,
  Peer,
  Primary,
  Replica,
} from './model.js';
import { defaultOptions } from './settings.js';
import type { State } from './state.js';

export function addPrimary(state: State, name: string, address: Address, quorum: number): Primary {
  const primary = new Primary(name, address, quorum, defaultOptions(state.periods), state.now);
  state.primaries.set(name, primary);
  return primary;
}

export function addReplica(state: State, primary: Primary, address: Address): Replica {
  const replica = new Replica(primary, address, state.now);
  primary.replicas.push(replica);
  return replica;
}

/** Adds a sentinel. If it is known from another primary, both entries share one link. */
export function addPeer(state: State, primary: Primary, address: Address, runId: string): Peer {
  const peer = new Peer(primary, address, runId, state.now);
  const [known] = entriesOf(state, runId);
  if (known !== undefined) {
    peer.link = known.link;
    peer.link.refcount++;
  }
  primary.peers.push(peer);
  return peer;
}

/** Returns the entries of one sentinel under all primaries. */
export function entriesOf(state: State, runId: string): Peer[] {
  return [...state.primaries.values()].flatMap(({ peers }) => peers.filter((peer) => peer.runId === runId));
}

function release(state: State, instance: Instance): void {
  instance.isRemoved = true;
  if (--instance.link.refcount === 0) dropConnections(state, instance.link);
}

export function removePrimary(state: State, primary: Primary): void {
  for (const instance of instancesOf(primary)) release(state, instance);
  state.primaries.delete(primary.name);
}

export function removePeer(state: State, peer: Peer): void {
  release(state, peer);
  peer.primary.peers = peer.primary.peers.filter((other) => other !== peer);
}

/** Removes a replica that was added by its IP address before a known name was found to have that address. */
export function removeAliases(state: State, primary: Primary, named: Address): void {
  const isAlias = (replica: Replica): boolean =>
    replica.address.host === named.ip && replica.address.port === named.port && primary.failover?.promoted !== replica;
  const aliases = primary.replicas.filter(isAlias);
  if (aliases.length === 0) return;
  for (const alias of aliases) release(state, alias);
  primary.replicas = primary.replicas.filter((replica) => !replica.isRemoved);
  state.save();
}

/** Forgets a primary's replicas, health and failover. The epochs and the other sentinels remain. */
export function resetPrimary(state: State, primary: Primary): void {
  for (const replica of primary.replicas.splice(0)) release(state, replica);
  for (const peer of primary.peers) peer.seesPrimaryDown = false;
  dropConnections(state, primary.link);
  primary.link = new Link(state.now);
  primary.generation++;
  primary.runId = '';
  primary.downAt = primary.objectivelyDownAt = primary.rebootedAt = null;
  primary.failover = primary.lastAbort = null;
  primary.isScriptKillSent = false;
  primary.lastElectionAt = NEVER;
  primary.reportedRole = 'master';
  primary.roleReportedAt = primary.seenAsPrimaryAt = state.now;
}

/** Makes another server the primary. The former primary is monitored as a replica from now on. */
export function switchPrimary(state: State, primary: Primary, address: Address): void {
  const former = primary.address;
  const change = `${state.hostOf(former)} ${former.port} ${state.hostOf(address)} ${address.port}`;
  state.emitText('warning', '+switch-master', `${primary.name} ${change}`, primary);
  const others = [...primary.replicas.map((replica) => replica.address), former];
  resetPrimary(state, primary);
  primary.address = address;
  for (const other of others)
    if (!isSameAddress(other, address) && findReplica(primary, other) === undefined)
      state.emit('notice', '+slave', addReplica(state, primary, other));
  state.save();
}

export function findReplica(primary: Primary, address: Address): Replica | undefined {
  return primary.replicas.find((replica) => isSameAddress(replica.address, address));
}

export function runReconfigScript(state: State, primary: Primary, role: string, from: Address, to: Address): void {
  const script = primary.options['client-reconfig-script'];
  const addresses = [from, to].flatMap((address) => [state.hostOf(address), String(address.port)]);
  if (script !== '') state.scripts.add([script, primary.name, role, 'start', ...addresses]);
}

export function raiseEpoch(state: State, primary: Primary, epoch: bigint): void {
  if (epoch <= state.currentEpoch || !isPlausibleEpoch(state, epoch)) return;
  state.currentEpoch = epoch;
  state.save();
  state.emitText('warning', '+new-epoch', String(epoch), primary);
}

/** Far more elections than a group can hold, and half of the range of an epoch. */
const HIGH_EPOCH = 2n ** 62n;
/** Above `HIGH_EPOCH`, a sentinel can catch up on this many elections with one message. */
const MAX_HIGH_EPOCH_STEP = 1_000_000n;

/**
 * One message must not use up the epochs. After the last one no failover could win, and the next would write a file
 * that does not load.
 */
export function isPlausibleEpoch(state: State, epoch: bigint): boolean {
  return epoch - MAX_HIGH_EPOCH_STEP <= (state.currentEpoch > HIGH_EPOCH ? state.currentEpoch : HIGH_EPOCH);
}
