/** Adds a node to the data directory of a running local cluster, or removes one. */
import type { ServerCommand } from '../../deploy/spawn.js';
import type { ClusterDescription, ClusterDirectory, Member } from '../../deploy/directory/cluster-directory.js';
import { shutDown, stopNode } from '../../deploy/up/launch.js';
import type { Progress } from '../../deploy/up/manager.js';
import { onHomePorts, withHomePorts } from '../../deploy/directory/home-ports.js';
import { choosePorts, LOCALHOST } from '../../deploy/ports.js';
import { newConfig, type Setting, valueIn } from '../../deploy/redis-conf.js';
import { discoverNodes } from '../../deploy/running/discovery.js';
import { acquireLock } from '../../system/named-lock.js';
import { PortClaims } from '../../deploy/running/port-claims.js';
import { claimOrDelegate, restartDetachedNodes } from '../../deploy/running/restart.js';
import { forgetReplica } from './forget-replica.js';
import { serversOf } from '../../deploy/up/sentinels.js';
import { UserError } from '../../system/user-error.js';
import type { LocalTarget } from '../survey.js';
import { beforeMove } from '../../deploy/directory/moved-nodes.js';

/** Runs `work` with the current cluster.json, while no other process adds, removes or restarts nodes. */
export async function withMembersLocked<T>(
  dir: ClusterDirectory,
  work: (target: LocalTarget) => Promise<T>,
): Promise<T> {
  const lock = await acquireLock(`members ${dir.path}`, (caller) => caller.end());
  if (lock === null)
    throw new UserError(`Another command is adding, removing or restarting a node in ${dir.displayPath}`);
  try {
    const description = dir.describe();
    if (description === null) throw new UserError(`No cluster found in ${dir.displayPath}`);
    return await work({ dir, description });
  } finally {
    lock.drop();
  }
}

/**
 * Creates a node with the configuration of the first node, and starts it. In a cluster it joins as a primary without
 * slots. Otherwise it becomes a replica of `primary`. `adviceFor` says how to go on after a failure that leaves the
 * node.
 */
export async function addMember(
  { dir, description }: LocalTarget,
  primary: Member | null,
  server: ServerCommand,
  progress: Progress,
  adviceFor: (member: Member) => string,
): Promise<Member> {
  const { members, standalone = false } = description;
  if (standalone && primary?.host)
    throw new UserError(
      `A replica could not follow ${primary.name} back from ${primary.host}. Run "sextet node restart --host ${LOCALHOST}" first`,
    );
  const claims = new PortClaims();
  try {
    const take = async (wanted: readonly number[]) =>
      members.some(({ port }) => wanted.includes(port)) ? wanted : claims.take(wanted, !standalone);
    const portAfter = async (others: readonly Member[]): Promise<number> => {
      const from = Math.max(...others.map(({ port }) => port)) + 1;
      return (await choosePorts(from, 1, take, !standalone)).ports[0] ?? 0;
    };
    const [unmoved, model] = [members.map(beforeMove), dir.modelOf(description)];
    const like = model?.like && { like: model.like };
    const member = { name: unusedName(dir, members), port: await portAfter(unmoved), isAdded: true, ...like };
    const homes = [...onHomePorts(description).members];
    if (homes[0]?.port !== unmoved[0]?.port) homes.push({ ...member, port: await portAfter(homes) });
    const template = model ? dir.templateOf(model) : newConfig(member.port, [], standalone);
    const role: Setting[] = standalone && primary ? [['replicaof', `${LOCALHOST} ${primary.port}`]] : [];
    const undoConfig = dir.writeConfig(member, template, [...role, ...nextMetricsPort(dir, members)]);
    const undoRecord = dir.record(withHomePorts(withMembers(description, [...members, member]), homes));
    try {
      progress.step(`starting ${member.name}`);
      await startStopped(dir, server, progress, member);
    } catch (error) {
      // Once the node has an ID, other nodes may know it, and it must stay until `remove-node` makes them forget it.
      if (dir.nodeIdOf(member) === null && dir.running()?.pids[member.name] === undefined) {
        undoRecord();
        undoConfig();
      } else if (error instanceof UserError && !standalone) error.message += `\n${adviceFor(member)}`;
      throw error;
    }
    return member;
  } finally {
    claims.drop();
  }
}

function nextMetricsPort(dir: ClusterDirectory, members: readonly Member[]): Setting[] {
  const last = Math.max(...members.map((member) => Number(valueIn(dir.configOf(member) ?? '', 'metrics-port'))));
  return last > 0 ? [['metrics-port', String(last + 1)]] : [];
}

function unusedName(dir: ClusterDirectory, members: readonly Member[]): string {
  for (let number = members.length + 1; ; number++) {
    const name = `node-${number}`;
    if (!members.some((member) => member.name === name) && !dir.hasDirOf({ name, port: 0 })) return name;
  }
}

/** Starts all stopped nodes as `sextet up` does, and names those other than `added`. */
export async function startStopped(
  dir: ClusterDirectory,
  server: ServerCommand,
  progress: Progress,
  added?: Member,
): Promise<void> {
  const silent: Progress = { step: () => {}, note: () => {} };
  const claim = await claimOrDelegate(dir, silent);
  const started =
    'pid' in claim ? claim.broughtBack : await restartDetachedNodes(dir, server, silent).finally(() => claim.drop());
  if (started === null) throw new UserError(`The cluster in ${dir.displayPath} has stopped`);
  for (const name of started) if (name !== added?.name) progress.note(`Started ${name}, which was not running.`);
}

/** Stops a node that has left its cluster, and deletes its directory. */
export async function removeMember({ dir, description }: LocalTarget, member: Member): Promise<void> {
  const login = dir.loginOf(description);
  const [node] = await discoverNodes(dir, { ...description, members: [member] });
  const others = description.members.filter(({ name }) => name !== member.name);
  const remaining = withMembers(description, others);
  dir.record(remaining);
  if (node?.pid) await stopNode({ ...member, pid: node.pid }, login);
  else if (node?.connection) await shutDown(node.connection);
  node?.connection?.close();
  dir.removeDirOf(member);
  await forgetReplica(dir, remaining, member);
}

function withMembers(description: ClusterDescription, members: readonly Member[]): ClusterDescription {
  const others = members.length - 1;
  return {
    ...description,
    members,
    replicas: description.standalone ? serversOf({ members }).length - 1 : Math.min(description.replicas, others),
  };
}
