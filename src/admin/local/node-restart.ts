/**
 * Restarts single nodes of `sextet up` with their ID and data, optionally at another address or with another `like`.
 *
 *    check every node ─▶ for each: stop ─▶ change its redis.conf and cluster.json ─▶ start ─▶ wait for the peers
 *                                                          ▲                           │ failed
 *                                                          └───── earlier settings ────┘
 *
 * The other nodes learn a new address from the node's own heartbeats, as in Redis.
 */
import { formatAddress } from '../../parsers/address.js';
import { fieldOf } from '../../parsers/info.js';
import { hasService } from '../../deploy/redis-conf.js';
import { expandLike, expectedLike, findLike } from '../../node/config/like.js';
import { withMembersLocked } from './local-members.js';
import { isReachable, type Survey, withSurvey } from '../survey.js';
import type { Connection } from '../../client/connection.js';
import { Interrupted } from '../../client/errors.js';
import type { Member } from '../../deploy/directory/cluster-directory.js';
import type { Progress } from '../../deploy/up/manager.js';
import { addressOfMember } from '../../deploy/directory/moved-nodes.js';
import { likeSettings } from '../../deploy/directory/own-like.js';
import { objectionTo } from '../../deploy/up/trial.js';
import { UsageError, UserError } from '../../base/user-error.js';
import { until } from '../../system/wait.js';
import { saveOnShutdown, saveSettings, snapshotCleanupFor } from '../../deploy/running/carry-over.js';
import { askLauncher } from '../../deploy/running/directory-claim.js';
import { type DiscoveredNode, discoverNodes, isRunning, recordedNodes } from '../../deploy/running/discovery.js';
import { reserveAddress } from '../../deploy/running/new-address.js';
import { type Deployment, type Starter, stopOrThrow, withStarter } from '../../deploy/running/node-control.js';
import { requireUnlocked } from '../../deploy/running/node-locks.js';
import { PortClaims } from '../../deploy/running/port-claims.js';
import { isSeparated } from '../../deploy/faults/in-force.js';
import { makeReachable } from '../../deploy/faults/local.js';
import type { RestartOptions } from '../../faults/words.js';

/** A replica connects once a second. A full sync may take longer, and is not waited for. */
const FOLLOW_POLLING = { everyMs: 50, atMostMs: 10_000 };

/**
 * Restarts the members one after another, and starts those that are stopped. Returns them as cluster.json now has them.
 * A new address is for one member only. A change that cannot work is refused before any node stops.
 */
export async function restartMembers(
  deployment: Deployment,
  members: readonly Member[],
  change: RestartOptions,
  progress: Progress,
): Promise<Member[]> {
  const { dir } = deployment;
  const [claims, cleanUp] = [new PortClaims(), snapshotCleanupFor(dir)];
  const current = (): Deployment => ({ ...deployment, description: dir.describe() ?? deployment.description });
  const restartAll = async (start: Starter): Promise<Member[]> => {
    await makeReachable(dir, members);
    const planned = await plan(current(), members, change, claims, progress);
    for (const [i, member] of planned.entries()) {
      await restart(current(), member, change, start, progress).catch((error) => {
        const done = planned.slice(0, i).map(({ name }) => name);
        if (error instanceof UserError && i > 0) error.message += `\nAlready restarted: ${done.join(', ')}.`;
        throw error;
      });
      await untilFollowed(current(), member, progress);
    }
    return planned;
  };
  try {
    return await withMembersLocked(dir, () => withStarter(deployment, progress, restartAll));
  } finally {
    claims.drop();
    // If a node has stayed stopped, its snapshot may be the only copy of its keys.
    if (recordedNodes(dir, members).every(isRunning)) cleanUp();
  }
}

function hasChange({ port, host, like }: RestartOptions): boolean {
  return (port ?? host ?? like) !== undefined;
}

async function withNodes<T>(
  { dir, description }: Deployment,
  use: (nodes: DiscoveredNode[]) => Promise<T>,
): Promise<T> {
  const nodes = await discoverNodes(dir, description);
  try {
    return await use(nodes);
  } finally {
    for (const { connection } of nodes) connection?.close();
  }
}

/** Returns the members as they will be. */
function plan(
  deployment: Deployment,
  members: readonly Member[],
  change: RestartOptions,
  claims: PortClaims,
  progress: Progress,
): Promise<Member[]> {
  const { dir, description } = deployment;
  const { like } = change;
  return withNodes(deployment, async (nodes) => {
    // A start asks the other nodes whether they have newer data, so it would fail and leave the node stopped.
    const silent = nodes.find(({ pid, connection }) => pid !== null && connection === null);
    if (silent) throw new UserError(`Cannot restart a node now: ${silent.failure}`);
    const planned: Member[] = [];
    for (const { name } of members) {
      const node = nodes.find(({ member }) => member.name === name);
      if (node === undefined) throw new UserError(`${name} has been removed`);
      if (dir.configOf(node.member) === null && hasChange(change))
        throw new UserError(`${name} has lost its redis.conf. Restart it without options first`);
      const moved = await reserveAddress(dir, description, node.member, change, claims);
      if (like !== undefined) await checkLike(deployment, node.member, node.connection, like, progress);
      planned.push(like === undefined ? moved : { ...moved, like });
    }
    const image = findLike(like ?? '');
    const note = image && expandLike(image, { hasCompat: false, modules: null, loadmodule: [] }).note;
    if (note) progress.note(note);
    return planned;
  });
}

async function checkLike(
  { dir, server }: Deployment,
  member: Member,
  connection: Connection | null,
  name: string,
  progress: Progress,
): Promise<void> {
  const [like, config] = [findLike(name), dir.configOf(member) ?? ''];
  if (like === null) throw new UsageError(`--like must be ${expectedLike(name)}, got ${JSON.stringify(name)}`);
  const refusal = (reason: string) =>
    new UserError(`Cannot restart ${member.name} like ${name}, and nothing has changed: ${reason}`);
  if (like.service !== null || like.rest || hasService(config))
    throw refusal('a managed service applies to all nodes. Run "sextet down", and then "sextet up --like"');
  if (member.isSentinel) throw refusal('the sentinels of "sextet up" have no profile');
  progress.step(`trying ${name} on a copy of the data of ${member.name}`);
  const objection = await objectionTo(likeSettings(name, config), dir, member, connection, server);
  if (objection !== null) throw refusal(objection);
}

async function restart(
  deployment: Deployment,
  next: Member,
  change: RestartOptions,
  start: Starter,
  progress: Progress,
): Promise<void> {
  const { dir, description } = deployment;
  const { name } = next;
  const before = description.members.find((member) => member.name === name)!;
  await stop(deployment, before, progress);
  if (!hasChange(change)) return void (await start([name]));
  const config = dir.configOf(before) ?? '';
  try {
    await dir.replaceMember(next, config, likeSettings(change.like, config));
    await start([name]);
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    try {
      // A foreground `up` keeps a node that has started and then failed to join.
      await stop(deployment, next, progress);
      await dir.restoreMember(before, config);
      await start([name]);
      error.message += `\n${name} is running again with its earlier settings.`;
    } catch (second) {
      if (!(second instanceof UserError)) throw second;
      error.message += `\n${name} does not start with its earlier settings either. ${second.message}`;
    }
    throw error;
  }
}

async function stop(deployment: Deployment, member: Member, progress: Progress): Promise<void> {
  const { dir, description } = deployment;
  await withNodes({ ...deployment, description: { ...description, members: [member] } }, async ([node]) => {
    if (!node?.pid) return;
    progress.step(`stopping ${member.name}`);
    if (node.connection && !member.isSentinel) {
      await saveSettings(node.connection);
      await saveOnShutdown(node.connection);
    }
    // Otherwise a foreground `up` would exit with its last node.
    if (dir.running()?.detached === false) await askLauncher(dir.path, () => {}, { hold: [member.name] });
    await stopOrThrow(deployment, member, node.pid, progress);
  });
  await requireUnlocked(dir, [member]);
}

/** The next node of a rolling restart must not stop before its shard has recovered from this one. */
async function untilFollowed(deployment: Deployment, member: Member, progress: Progress): Promise<void> {
  if (isSeparated(deployment.dir)) return;
  let laggard: string | null = null;
  const check = async (): Promise<true | null> => {
    laggard = await withSurvey(deployment, (survey) => describeLaggard(survey, member)).catch((error) => {
      if (error instanceof Interrupted) return error.message;
      throw error;
    });
    return laggard === null || null;
  };
  progress.step(`waiting for the other nodes to reach ${member.name}`);
  if (!(await until(check, FOLLOW_POLLING))) progress.note(`${member.name} has restarted, but ${laggard}.`);
}

function describeLaggard({ nodes, views }: Survey, member: Member): string | null {
  const running = nodes.filter(isReachable);
  const self = running.find((node) => node.member.name === member.name);
  if (self === undefined) return null; // a sentinel, or a node that has left the cluster
  const address = formatAddress(addressOfMember(member));
  for (const { member: other, id, line, info } of running) {
    const seen = views.find(({ viewer }) => viewer === id)?.lines.get(self.id);
    if (member.movedFrom && seen && id !== self.id && !(seen.linked && seen.port === member.port))
      return `${other.name} has not reached it at ${address} yet`;
    const isInvolved = id === self.id ? running.some((one) => one.id === line.primaryId) : line.primaryId === self.id;
    if (isInvolved && fieldOf(info, 'master_link_status') === 'down')
      return `${other.name} has no link to its primary yet`;
  }
  return null;
}
