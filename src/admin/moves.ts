/** The steps that all operations share in order to move slots: waiting, checking, completing and moving. */
import { fieldOf, keyCountsOf, parseInfo } from '../parsers/info.js';
import { ReplyError } from '../resp/reply-reader.js';
import { layoutDisputesOf } from '../parsers/topology.js';
import { counted } from '../system/user-error.js';
import { requireReadableKeys, requireWritable } from './acceptance.js';
import { awaitRunningMoves, chooseProtocol, type Protocol } from './atomic-move.js';
import { awaitIndexes, checkDefinitions, isSameVersion } from './definitions.js';
import { Refusal } from './errors.js';
import { closeOnReplicas } from './marks.js';
import {
  ALL_SLOTS,
  canComplete,
  completeOpenSlots,
  findOpenSlots,
  migrationsIn,
  type OpenSlot,
  reopen,
  requireCompletable,
} from './open-slots.js';
import { askBatch, infoOf, primariesOf, replicasOf, waitForAgreement } from './operations.js';
import type { Operator } from './operator.js';
import { type Need, requireCommands } from './permissions.js';
import type { Transfer } from './rebalance-plan.js';
import { ownersOf, type ReshardControl, runTransfers } from './reshard.js';
import { hasMemoryLimit, requireRoom } from './room.js';
import { isReachable, type ReachableNode, type Survey } from './survey.js';

/** Waits until the nodes agree and no atomic migration runs. Returns false if the survey is then outdated. */
export async function isCurrent(survey: Survey, nodes = survey.nodes.filter(isReachable)): Promise<boolean> {
  const waits = await Promise.all(primariesOf(survey).map(awaitRunningMoves));
  const views = survey.views.filter(({ viewer }) => nodes.some(({ id }) => id === viewer));
  if (!waits.includes(true) && layoutDisputesOf(views).length === 0) return true;
  // A node that was down during a removal brings the removed one back, and no wait makes that one a member again.
  const outsider = nodes.find(({ id }) => views.some(({ viewer, lines }) => viewer === id && lines.size === 1));
  if (outsider !== undefined && nodes.length > 1)
    throw new Refusal(
      `${outsider.member.name} knows no other node, because it has left the cluster or has not joined it. ` +
        'Remove it or add it, even if you have done so before',
    );
  await waitForAgreement(nodes);
  return false;
}

/** Like `isCurrent`, before slots move. The nodes may never agree on the slots of a primary that is down. */
export function isReadyToMove(survey: Survey): Promise<boolean> {
  if (survey.isStandalone || !survey.nodes.every(isReachable)) ownersOf(survey);
  return isCurrent(survey);
}

/**
 * Completes the open slots that `isNeeded` selects, or throws. `completesAll` adds the others, as far as their nodes
 * are up. Returns false if there was nothing to do.
 */
export async function finishOpenSlots(
  operator: Operator,
  survey: Survey,
  { searched = ALL_SLOTS, isNeeded = (_: OpenSlot): boolean => true, completesAll = false },
): Promise<boolean> {
  const select = (open: readonly OpenSlot[]): OpenSlot[] => {
    requireCompletable(survey, open.filter(isNeeded));
    return open.filter((one) => isNeeded(one) || (completesAll && canComplete(one)));
  };
  // The search takes longer than the marks, and clients that miss a key meanwhile may create a second copy.
  await reopen(select(await findOpenSlots(survey, [])));
  const open = select(await findOpenSlots(survey, searched));
  if (open.length === 0) return closeOnReplicas(survey, primariesOf(survey));
  operator.onPlan?.(migrationsIn(open), true);
  for (const node of new Set(open.flatMap(({ target, holders }) => holders.filter((one) => one !== target))))
    operator.progress.note(`${node.member.name} has keys of slots that it does not own. They move to their owners.`);
  await completeOpenSlots(survey, open, controlOf(operator));
  return true;
}

function controlOf({ signal, allowsEviction = false }: Operator): ReshardControl {
  return { signal, requireRoom: (to, load) => requireRoom(to, load, allowsEviction) };
}

/** Throws if the transfers cannot succeed, and changes nothing. Returns how each moves, and a step for the targets. */
export async function checkMove(
  operator: Operator,
  survey: Survey,
  transfers: readonly Transfer<ReachableNode>[],
): Promise<{ protocols: (Protocol | null)[]; preparations: (() => Promise<void>)[] }> {
  const protocols = await Promise.all(transfers.map(chooseProtocol));
  const keyByKey = transfers.filter((_, i) => protocols[i] === null);
  await checkKeyByKey(operator, survey, keyByKey);
  for (const transfer of transfers) await requireDatabases(transfer);
  const preparations: (() => Promise<void>)[] = [];
  for (const to of new Set(transfers.map((one) => one.to))) {
    for (const warning of await requireWritable(to)) operator.progress.note(warning);
    const sources = transfers.filter((one) => one.to === to).map(({ from }) => from);
    preparations.push(await checkDefinitions(operator, sources, to, { isNew: to.line.slots.length === 0 }));
    await requireRoom(to, transfers, operator.allowsEviction ?? false);
  }
  return { protocols, preparations };
}

/** The nodes of a Valkey cluster can differ in `cluster-databases`. */
async function requireDatabases({ from, to }: Transfer<ReachableNode>): Promise<void> {
  const last = Math.max(0, ...keyCountsOf(parseInfo(from.info)).keys());
  if (last === 0) return;
  const commands = [last, 0].map((database) => ['SELECT', database]);
  const [reply] = await askBatch(to, commands);
  if (!(reply instanceof ReplyError)) return;
  throw new Refusal(
    `${from.member.name} has keys in database ${last}, but ${to.member.name} refuses to SELECT it: ${reply.text}\n` +
      'Give all nodes the same cluster-databases',
  );
}

async function checkKeyByKey(
  { progress }: Operator,
  survey: Survey,
  transfers: readonly Transfer<ReachableNode>[],
): Promise<void> {
  await requireCommands(transfers.flatMap((transfer) => needsOf(survey, transfer)));
  for (const transfer of transfers)
    if (!isSameVersion(transfer.from.info, transfer.to.info))
      for (const warning of await requireReadableKeys(transfer)) progress.note(warning);
}

function needsOf(survey: Survey, { from, to }: Transfer<ReachableNode>): Need[] {
  const needs: Need[] = [
    [from, ['CLUSTER SETSLOT', 'CLUSTER GETKEYSINSLOT', 'MIGRATE']],
    [to, ['CLUSTER SETSLOT', 'SELECT', 'RESTORE-ASKING']],
  ];
  const shard = [to, ...replicasOf(survey, to)];
  return shard.length === 1
    ? needs
    : [...needs, [from, ['DUMP', 'PTTL']], ...shard.map((node): Need => [node, ['ASKING', 'RESTORE']])];
}

export async function move(
  operator: Operator,
  survey: Survey,
  transfers: readonly Transfer<ReachableNode>[],
): Promise<void> {
  await waitForAgreement(survey.nodes.filter(isReachable), { mustBeUp: true });
  const { protocols, preparations } = await checkMove(operator, survey, transfers);
  operator.onPlan?.(transfers, false);
  for (const prepare of preparations) await prepare();
  const control: ReshardControl = {
    ...controlOf(operator),
    protocols,
    checkFallback: (transfer) => checkKeyByKey(operator, survey, [transfer]),
    onProgress: (done, total) => operator.onProgress?.(done, total),
  };
  await runTransfers(survey, transfers, control).finally(async () => {
    for (const node of new Set(transfers.flatMap(({ from, to }) => [from, to]))) await reportEvictions(operator, node);
  });
  const toNew = transfers.filter(({ to }) => to.line.slots.length === 0);
  for (const [to, from] of new Map(toNew.map((one) => [one.to, one.from]))) await awaitIndexes(operator, from, to);
}

async function reportEvictions({ progress }: Operator, node: ReachableNode): Promise<void> {
  if (!hasMemoryLimit(node)) return;
  // A node that is down has caused the failure of the move, or causes that of the next round.
  const stats = await infoOf(node, 'stats').catch(() => null);
  const count = Number(stats?.get('evicted_keys')) - Number(fieldOf(node.info, 'evicted_keys'));
  if (count > 0)
    progress.note(`${node.member.name} has reached maxmemory, and evicted ${counted(count, 'key', 'keys')} meanwhile.`);
}
