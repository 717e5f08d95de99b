/** Injects faults into the processes of `sextet up`, and returns when they are in force on every node. */
import { statSync } from 'node:fs';
import type { NodeAction } from '../../faults/actions.js';
import { describeFaults, type FaultsInForce, withoutPauses } from '../../faults/describe.js';
import {
  type NetworkFaults,
  NO_NETWORK,
  NO_NETWORK_FAULTS,
  withCut,
  withPartition,
  withSlowLink,
} from '../../faults/network.js';
import { type Fault, nodesIn } from '../../faults/words.js';
import { readReport, readRequest } from '../../server/faults/files.js';
import { canonical } from '../running/directory-claim.js';
import { recordedNodes } from '../running/discovery.js';
import { acquireLock } from '../../system/named-lock.js';
import { requireUnlocked } from '../running/node-locks.js';
import { isPaused, setPaused } from '../../system/processes.js';
import type { ClusterDirectory, Member } from '../directory/cluster-directory.js';
import { isAlive } from '../up/launch.js';
import { UserError } from '../../system/user-error.js';
import { until } from '../../system/wait.js';
import { confirmed, type FaultReceiver, send } from './channel.js';
import { networkFaultsOf, networkMembersOf, runFaultsOf, unreachableNodes } from './in-force.js';

/** The faults that leave the processes running. `controlNodes` has the others. */
export type InjectedFault = Exclude<Fault, { readonly kind: 'kill' | 'pause' | 'resume' | 'restart' }>;

interface Node extends FaultReceiver {
  readonly member: Member;
}

/** A change of the network, and the actions of each node. */
interface Change {
  readonly network: NetworkFaults;
  actionsOf(node: Node): readonly NodeAction[];
}

const LOCK_POLLING = { everyMs: 5, atMostMs: 30_000 };
/** A node that has just been started writes its first report when its ports are open. */
const START_POLLING = { everyMs: 20, atMostMs: 3_000 };

function nodesOf(dir: ClusterDirectory): Node[] {
  return recordedNodes(dir, dir.describe()?.members ?? []).map(({ member, pid }) => ({
    member,
    label: member.name,
    home: dir.dirOf(member),
    pid,
    isPaused: pid !== null && isPaused(pid),
    hasExited: () => pid === null || !isAlive(pid),
  }));
}

/** Reads only files, so it also works for a node that is unreachable. */
export function faultsInForce(dir: ClusterDirectory): FaultsInForce {
  const nodes = nodesOf(dir);
  return {
    network: networkFaultsOf(
      dir,
      nodes.map(({ member }) => member),
    ),
    members: nodes.map(({ member, pid, isPaused }) => ({
      name: member.name,
      isPaused,
      ...runFaultsOf(dir, member, pid),
    })),
  };
}

/** The fault must have the nodes' names. Resolves with the number of dropped connections. */
export function injectFault(dir: ClusterDirectory, fault: InjectedFault): Promise<number> {
  return applyChange(dir, fault, (network, nodes) => changeOf(fault, network, nodes));
}

/** Replaces the network's faults in one step, so that the faults which `replace` keeps are never lifted. */
export async function replaceNetworkFaults(
  dir: ClusterDirectory,
  replace: (network: NetworkFaults) => NetworkFaults,
): Promise<void> {
  // Like a partition, the change must reach every node.
  await applyChange(dir, { kind: 'partition', groups: [] }, (network) => ({
    network: replace(network),
    actionsOf: () => [],
  }));
}

/** `fault` decides which nodes must be able to take the change. */
async function applyChange(
  dir: ClusterDirectory,
  fault: InjectedFault,
  changeFor: (network: NetworkFaults, nodes: readonly Node[]) => Change,
): Promise<number> {
  const user = process.geteuid?.();
  if (user !== undefined && user !== 0 && user !== statSync(dir.path).uid)
    throw new UserError(`Only the owner of ${dir.displayPath} can change its faults`);
  const lock = await until(() => acquireLock(`faults ${canonical(dir.path)}`, (caller) => caller.end()), LOCK_POLLING);
  if (lock === null) throw new UserError('Another "sextet fault" has not finished. Was it suspended with Ctrl-Z?');
  try {
    if (fault.kind === 'heal' && fault.isAll)
      for (const { pid, isPaused } of nodesOf(dir)) if (isPaused && pid !== null) await setPaused(pid, false);
    const nodes = await (fault.kind === 'heal' ? nodesOf(dir).map(asStoppedIfUnsupported) : receiversOf(dir, fault));
    const all = nodes.map(({ member }) => member);
    const members = networkMembersOf(dir, all);
    const { network, actionsOf } = changeFor(networkFaultsOf(dir, all), nodes);
    // All nodes get the request before any is awaited, so that a partition begins everywhere at once.
    const sent = nodes
      .filter(({ member }) => dir.hasDirOf(member))
      .map((node) => {
        const actions = node.pid === null ? [] : actionsOf(node);
        return { node, request: send(node.home, { name: node.label, members, faults: network }, actions) };
      });
    const outcomes = await Promise.all(sent.map(({ node, request }) => confirmed(node, request)));
    const refusal = outcomes.find((outcome) => outcome.refusal !== undefined)?.refusal;
    if (refusal !== undefined) throw new UserError(refusal.text);
    return outcomes.reduce((sum, { count = 0 }) => sum + count, 0);
  } finally {
    lock.drop();
  }
}

/** Returns false, and does nothing, if there is no fault other than a pause. */
export async function endFaults(dir: ClusterDirectory): Promise<boolean> {
  if (describeFaults(withoutPauses(faultsInForce(dir))).length === 0) return false;
  await injectFault(dir, { kind: 'heal', isAll: true });
  return true;
}

/** A primary waits for a lagging replica before it shuts down. The nodes must stop even if a fault cannot be ended. */
export async function endFaultsBeforeStop(dir: ClusterDirectory): Promise<void> {
  await endFaults(dir).catch((error) => {
    if (!(error instanceof UserError)) throw error;
  });
}

/** For nodes that are about to restart, which would end that fault anyway. */
export async function makeReachable(dir: ClusterDirectory, members: readonly Member[]): Promise<void> {
  const names = unreachableNodes(dir, members).map(({ name }) => name);
  for (const node of names.length === 0 ? [] : nodesOf(dir).filter(({ label }) => names.includes(label))) {
    const view = readRequest(node.home)?.view ?? NO_NETWORK;
    await confirmed(node, send(node.home, view, [{ kind: 'unreachable', isOn: false }]));
  }
}

function takesFaults({ home, pid }: Node): boolean {
  return pid === null || readReport(home)?.pid === pid;
}

/** A process that cannot take faults has none to end. */
function asStoppedIfUnsupported(node: Node): Node {
  return takesFaults(node) ? node : { ...node, pid: null };
}

/** Throws unless the fault would be in force on every node that it concerns. */
async function receiversOf(dir: ClusterDirectory, fault: InjectedFault): Promise<Node[]> {
  if (dir.running() === null)
    throw new UserError(`The nodes in ${dir.displayPath} are down. Start them with "sextet up"`);
  const nodes = nodesOf(dir);
  const unknown = nodesIn(fault).find((name) => !nodes.some(({ label }) => label === name));
  if (unknown !== undefined) throw new UserError(`${dir.displayPath} has no node ${JSON.stringify(unknown)}`);
  await requireUnlocked(
    dir,
    nodes.flatMap(({ member, pid }) => (pid === null ? member : [])),
  );
  await until(async () => nodes.every(takesFaults) || null, START_POLLING);
  const unsupported = nodes.find((node) => !takesFaults(node));
  if (unsupported === undefined) return nodes;
  throw new UserError(
    `${unsupported.label} cannot take faults, because it is not a sextet server of this version. ` +
      'Run "sextet down" and "sextet up", without SEXTET_SERVER_BIN',
  );
}

function changeOf(fault: InjectedFault, network: NetworkFaults, nodes: readonly Node[]): Change {
  const none = (): NodeAction[] => [];
  const on = (targets: readonly Node[], action: NodeAction): Change => {
    const stopped = targets.find(({ pid }) => pid === null);
    if (stopped !== undefined && targets.every(({ pid }) => pid === null))
      throw new UserError(`${stopped.label} is not running. Start it with "sextet node start ${stopped.label}"`);
    return { network, actionsOf: (node) => (targets.includes(node) ? [action] : []) };
  };
  switch (fault.kind) {
    case 'partition':
      return { network: withPartition(network, fault.groups), actionsOf: none };
    case 'cut':
      return { network: withCut(network, fault.from, fault.to), actionsOf: none };
    case 'slow': {
      const { node, peer, latency } = fault;
      const names = peer !== null && node !== null ? [node] : serversAmong(nodes, node).map(({ label }) => label);
      const add = (faults: NetworkFaults, name: string): NetworkFaults =>
        withSlowLink(faults, { node: name, peer, ...latency });
      return { network: names.reduce(add, network), actionsOf: none };
    }
    case 'heal': {
      const reachable: NodeAction = { kind: 'unreachable', isOn: false };
      return {
        network: NO_NETWORK_FAULTS,
        actionsOf: () => (fault.isAll ? [{ kind: 'clear' }, reachable] : [reachable]),
      };
    }
    case 'action':
      return on(serversAmong(nodes, fault.node), fault.action);
    case 'unreachable': {
      const targets = nodes.filter(({ label }) => label === fault.node);
      // It could not close its ports, so connection attempts would still succeed.
      if (targets[0]?.isPaused)
        throw new UserError(`${fault.node} is paused. Run "sextet node resume ${fault.node}" first`);
      return on(targets, { kind: 'unreachable', isOn: true });
    }
  }
}

function serversAmong(nodes: readonly Node[], name: string | null): Node[] {
  const servers = nodes.filter(({ member, label }) => !member.isSentinel && (name === null || label === name));
  if (servers.length === 0) throw new UserError(`This fault is for servers, and ${name} is a sentinel`);
  return servers;
}
