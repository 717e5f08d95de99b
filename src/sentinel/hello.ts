/**
 * Hello messages, by which sentinels find each other and spread a new configuration. The higher config epoch wins.
 *
 *   ip,port,run ID,current epoch,name,primary's ip,primary's port,config epoch
 */
import { countDownReports } from './down.js';
import {
  addPeer,
  entriesOf,
  findReplica,
  isPlausibleEpoch,
  raiseEpoch,
  removePeer,
  runReconfigScript,
  switchPrimary,
} from './instances.js';
import { dropConnections, send } from './links.js';
import {
  type Address,
  currentAddress,
  type Instance,
  isSameAddress,
  type Peer,
  type Primary,
  votesNeeded,
} from './model.js';
import { addressOf, afterLookup, ipOf, isLookedUp, needsLookup } from './names.js';
import { isPort, parseEpoch, parseWhole } from './settings.js';
import type { State } from './state.js';

export const HELLO_CHANNEL = '__sentinel__:hello';

/** Every client of a monitored server can publish a hello, and its fields reach the file, the log, events and DNS. */
const RUN_ID = /^[!-~]{1,40}$/;
const HOST = /^[\w.:%-]{1,255}$/;
/** Each peer costs a connection and a line in the file. */
const MAX_PEERS = 256;
/** Limits the names that hellos add to the cache, and the hellos that wait for one name. Hellos are repeated. */
const MAX_NAMES = 1024;
const MAX_WAITING = 64;

export function sendHello(state: State, instance: Instance, localHost: string): void {
  const { globals, environment } = state;
  const { primary } = instance;
  const address = currentAddress(primary);
  const sender = [globals['announce-ip'] || localHost, globals['announce-port'] || environment.port(), state.myId];
  const config = [primary.name, state.hostOf(address), address.port, primary.configEpoch];
  instance.helloSentAt = state.now;
  send(state, instance, ['PUBLISH', HELLO_CHANNEL, [...sender, state.currentEpoch, ...config].join(',')]);
}

/** Processes a hello message. A malformed one is ignored. */
export function onHello(state: State, message: string): void {
  const fields = message.split(',', 9);
  const [host = '', port = '', runId = '', current = '', name = '', primaryHost = '', primaryPort = '', config = ''] =
    fields;
  const primary = state.primaries.get(name);
  const [currentEpoch, configEpoch] = [parseEpoch(current), parseEpoch(config)];
  if (fields.length !== 8 || primary === undefined || currentEpoch === null || configEpoch === null) return;
  if (!RUN_ID.test(runId) || runId === state.myId || !HOST.test(host) || !HOST.test(primaryHost)) return;
  if (!isPlausibleEpoch(state, currentEpoch) || !isPlausibleEpoch(state, configEpoch)) return;
  if (!hasRoomFor(state, host) || !hasRoomFor(state, primaryHost)) return;
  const sender = announcedAddress(state, host, port);
  const peer = sender === null ? null : findOrAddPeer(state, primary, sender, runId);
  raiseEpoch(state, primary, currentEpoch > configEpoch ? currentEpoch : configEpoch);
  if (peer === null) return;
  peer.helloReceivedAt = state.now;
  const isNewer = configEpoch > primary.configEpoch;
  if (!isNewer && !(configEpoch === primary.configEpoch && isUnusable(primary))) return;
  const address = announcedAddress(state, primaryHost, primaryPort);
  if (address === null) return;
  // A new name may belong to a server that is known by its IP address.
  const isKnown = isSameAddress(primary.address, address) || findReplica(primary, address) !== undefined;
  if (!isKnown && !isLookedUp(state, primaryHost)) afterLookup(state, primaryHost, () => onHello(state, message));
  else if (isNewer || winsTie(state, primary, address)) adoptConfig(state, peer, address, configEpoch);
}

function hasRoomFor(state: State, host: string): boolean {
  const entry = state.names.get(host.toLowerCase());
  if (entry !== undefined) return entry.waiting.length < MAX_WAITING;
  return !needsLookup(state, host) || state.names.size < MAX_NAMES;
}

function isUnusable(primary: Primary): boolean {
  return primary.reportedRole === 'slave' || primary.downAt !== null;
}

/**
 * A manual failover needs no election, so it can use the same epoch as another failover. Real sentinels then disagree
 * until the next failover, which never comes if neither side has enough votes. Here a sentinel whose server is unusable
 * takes the other config if that server is a primary. If neither is, the sides meet at the lower address and fail over
 * from there.
 */
function winsTie({ now, periods }: State, primary: Primary, address: Address): boolean {
  const rival = findReplica(primary, address);
  if (rival === undefined || primary.failover !== null) return false;
  // In epoch 0, one side is misconfigured. Joining it could give it the quorum against a healthy primary.
  if (primary.configEpoch === 0n) return false;
  // A side whose server is down gets time to find that it has enough votes. Its own failover keeps its writes.
  const lacksVotes =
    now - (primary.downAt ?? now) > periods['info-period'] && countDownReports(primary) < votesNeeded(primary);
  if (primary.reportedRole !== 'slave' && !lacksVotes) return false;
  return (rival.info?.role === 'master' && rival.downAt === null) || isLower(rival.address, primary.address);
}

function isLower(a: Address, b: Address): boolean {
  return a.port === b.port ? a.ip < b.ip : a.port < b.port;
}

/** Returns the address without waiting for DNS. The IP address of a new name is filled in when its lookup ends. */
function announcedAddress(state: State, host: string, portText: string): Address | null {
  const port = parseWhole(portText);
  if (!isPort(port)) return null;
  isLookedUp(state, host);
  const address = addressOf(state, host, port);
  if (address === null) state.log('warning', `Failed to resolve hostname '${host}'`);
  return address;
}

function findOrAddPeer(state: State, primary: Primary, address: Address, runId: string): Peer | null {
  const known = primary.peers.find((peer) => peer.runId === runId);
  if (known !== undefined && isSameAddress(known.address, address)) return known;
  // An unresolved name may belong to the known address.
  if (known !== undefined && ipOf(address.host) === null && !isLookedUp(state, address.host)) return known;
  // A sentinel that lost its file returns at the same address with a new ID. It must not count twice.
  const replaced = primary.peers.find((peer) => peer !== known && isSameAddress(peer.address, address));
  if (known === undefined && replaced === undefined && primary.peers.length >= MAX_PEERS) {
    state.log('verbose', `Ignoring the sentinel ${runId}: ${primary.name} already has ${MAX_PEERS} other sentinels`);
    return null;
  }
  if (known !== undefined) {
    state.emit('notice', '+sentinel-address-switch', primary, `ip ${address.host} port ${address.port} for ${runId}`);
    movePeer(state, known, address);
  } else if (replaced !== undefined) {
    state.emit('notice', '+sentinel-invalid-addr', replaced);
    for (const entry of entriesOf(state, replaced.runId)) removePeer(state, entry);
  }
  const peer = known ?? addPeer(state, primary, address, runId);
  if (known === undefined) state.emit('notice', '+sentinel', peer);
  state.save();
  return peer;
}

function movePeer(state: State, peer: Peer, address: Address): void {
  const entries = entriesOf(state, peer.runId);
  for (const entry of entries) entry.address = { ...address };
  dropConnections(state, peer.link);
  if (entries.length > 1)
    state.emit('notice', '+sentinel-address-update', peer, `${entries.length - 1} additional matching instances`);
}

function adoptConfig(state: State, sender: Peer, address: Address, configEpoch: bigint): void {
  const { primary } = sender;
  const former = primary.address;
  // A failover that this sentinel leads must not go on to announce its own result under the newer epoch.
  const isOvertaken = primary.failover !== null && primary.failover.epoch <= configEpoch;
  primary.configEpoch = configEpoch;
  state.save();
  if (isSameAddress(former, address) && !isOvertaken) return;
  state.emit('warning', '+config-update-from', sender);
  switchPrimary(state, primary, address);
  runReconfigScript(state, primary, 'observer', former, address);
}
