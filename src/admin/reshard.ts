/** Moves slots between the primaries of a running cluster. The slots stay available to clients throughout. */
import { fieldOf } from '../parsers/info.js';
import { formatRanges, rangesOf, SLOT_COUNT, slotsIn } from '../slots/role-plan.js';
import type { View } from '../parsers/topology.js';
import { firstFew, UserError } from '../system/user-error.js';
import { chooseProtocol, moveAtomically, type Protocol } from './atomic-move.js';
import { amend, ChangeError, NodeDown, Refusal } from './errors.js';
import { type Cleanup, closeUnsplitSlots } from './failed-move.js';
import { adaptLimits, FIRST_LIMITS, firstSlotOf, type GroupTimes, nextGroup } from './groups.js';
import { type Claim, handOff, prepareClaim, prepareEpochs } from './handoff.js';
import { closeOnReplicas, markSource, markTarget } from './marks.js';
import { ownLineOf, primariesOf, waitForAgreement } from './operations.js';
import type { Transfer } from './rebalance-plan.js';
import { hasMemoryLimit, type Load, NoRoom } from './room.js';
import { countKeys, type KeyCounts } from './slot-counts.js';
import { DEFAULT_MIGRATE, type KeyMove, keyMoveOf, type MigrateOptions, moveKeys, TargetFull } from './slot-keys.js';
import { isReachable, type ReachableNode, reconnect, type Survey } from './survey.js';
import { Disconnected, UnconfirmedKeys } from './unconfirmed.js';

export interface Primary extends ReachableNode {
  readonly slots: readonly number[];
}

export interface ReshardControl {
  /** Stops the work at the next point where no slot is open. */
  readonly signal?: AbortSignal | undefined;
  /** What the user should do after an interruption. */
  readonly advice?: string;
  /** The command that completes the slots that a failure leaves open, if the caller gives no advice of its own. */
  readonly fixCommand?: string;
  /** Moves the slots key by key with these options, even if the nodes have atomic migration. */
  readonly migrate?: MigrateOptions | null;
  /** True if the slots are open already, so that smaller groups would spare clients nothing. */
  readonly isResumed?: boolean;
  /** The result of `chooseProtocol` for each transfer, if the caller has checked them. */
  readonly protocols?: readonly (Protocol | null)[];
  /** Throws `NoRoom` if the load does not fit, or the target has evicted a key. */
  requireRoom?(to: ReachableNode, load: Load): Promise<void>;
  /** Throws if the slots cannot move key by key. Called when a node has declined an atomic migration. */
  checkFallback?(transfer: Transfer<ReachableNode>): Promise<void>;
  onProgress?(movedSlots: number, totalSlots: number): void;
  /** Called after each group of slots. An atomic migration reports no keys. */
  onMoved?(group: Transfer<ReachableNode>, keys: KeyCounts): void;
}

/** An atomic migration shows no progress, so it also moves a limited group. */
const ATOMIC_SLOTS_AT_ONCE = 512;
const NOTHING_OPEN: Cleanup = { moved: 0, open: [], failure: null };
const RUN_AGAIN = 'Run the command again to continue';

/** Returns the primaries with their slots. Throws if slots cannot be moved safely in this cluster. */
export function ownersOf(survey: Survey): Primary[] {
  if (survey.isStandalone) throw new Refusal('The server is not in cluster mode, so it has no slots to move');
  if (survey.slotsCovered !== SLOT_COUNT) {
    throw new (survey.nodes.every(isReachable) ? Refusal : NodeDown)(
      `Slots can move only while each slot has exactly one reachable owner:\n${firstFew(survey.problems)}`,
    );
  }
  return primariesOf(survey).map((node) => ({ ...node, slots: slotsIn(node.line.slots) }));
}

/** Performs the transfers and waits until all nodes know the new owners. */
export function runTransfers(
  survey: Survey,
  transfers: readonly Transfer<ReachableNode>[],
  control: ReshardControl,
): Promise<void> {
  return new Reshard(survey, transfers, control).run();
}

class Reshard {
  private readonly total: number;
  private moved = 0;
  private limits = FIRST_LIMITS;
  /** The group whose slots may be open. */
  private open: KeyMove | null = null;

  constructor(
    private readonly survey: Survey,
    private readonly transfers: readonly Transfer<ReachableNode>[],
    private readonly control: ReshardControl,
  ) {
    this.total = transfers.reduce((sum, { slots }) => sum + slots.length, 0);
  }

  async run(): Promise<void> {
    const { survey, transfers, control } = this;
    const protocols = control.protocols ?? (control.migrate ? [] : await Promise.all(transfers.map(chooseProtocol)));
    // This checks the addresses of all transfers before the first slot moves.
    const moves: (KeyMove | null)[] = [];
    for (const [i, transfer] of transfers.entries()) moves.push(protocols[i] ? null : await this.keyMoveOf(transfer));
    for (const [i, transfer] of transfers.entries()) {
      const protocol = protocols[i];
      try {
        const slots = protocol ? await this.moveAtomically(transfer, protocol) : transfer.slots;
        // Some causes, such as a source without `masterauth`, show only in the attempt, perhaps after other transfers.
        if (slots.length > 0 && protocol) await control.checkFallback?.({ ...transfer, slots });
        if (slots.length > 0) await this.moveInGroups({ ...(moves[i] ?? (await this.keyMoveOf(transfer))), slots });
        await control.requireRoom?.(transfer.to, 0);
      } catch (error) {
        throw error instanceof UserError ? await this.cleanUp(transfer, error) : error;
      }
      await closeOnReplicas(survey, [transfer.to, transfer.from]);
      // The next target must know this target's new epoch. Otherwise it could claim its slots with a lower one.
      await waitForAgreement(survey.nodes.filter(isReachable));
    }
  }

  private keyMoveOf(transfer: Transfer<ReachableNode>): Promise<KeyMove> {
    return keyMoveOf(this.survey, transfer, this.control.migrate ?? DEFAULT_MIGRATE);
  }

  /** Returns the slots that must move key by key instead. */
  private async moveAtomically(transfer: Transfer<ReachableNode>, protocol: Protocol): Promise<readonly number[]> {
    const { from, to, slots } = transfer;
    // A sextet target takes the slots only when its replicas have the keys. A real one does not wait for them.
    const unconfirmed = fieldOf(to.info, 'sextet_version') ? null : await UnconfirmedKeys.of(this.survey, transfer);
    await unconfirmed?.confirm();
    for (let first = 0; first < slots.length; first += ATOMIC_SLOTS_AT_ONCE) {
      const group = { from, to, slots: slots.slice(first, first + ATOMIC_SLOTS_AT_ONCE) };
      await this.control.requireRoom?.(to, [group]);
      let lack: NoRoom | undefined;
      // A target accepts an import beyond its maxmemory, and evicts keys for it.
      const mustCancel = async (): Promise<boolean> =>
        hasMemoryLimit(to) && (lack ??= await this.lackOfRoom(to, 1)) !== undefined;
      const result = await moveAtomically({ ...group, protocol, mustCancel });
      if (result.kind === 'unavailable') return slots.slice(first);
      if (result.kind === 'failed') {
        // Valkey ends the job by itself, and reports only a lost connection.
        lack ??= await this.lackOfRoom(to, [group]);
        if (lack) throw lack;
        const problem = `Cannot move slots from ${from.member.name} to ${to.member.name}: ${result.reason}`;
        throw new ChangeError(result.reason.includes('did not acknowledge') ? 'unacknowledged' : 'failed', problem);
      }
      await unconfirmed?.confirm();
      this.record(group, new Map());
    }
    return [];
  }

  /** Any other failure of the check is left to the next command for that node. */
  private async lackOfRoom(to: ReachableNode, load: Load): Promise<NoRoom | undefined> {
    const error = await this.control.requireRoom?.(to, load).catch((failure: unknown) => failure);
    if (error !== undefined && !(error instanceof UserError)) throw error;
    return error instanceof NoRoom ? error : undefined;
  }

  private async moveInGroups(move: KeyMove): Promise<void> {
    const { from, to } = move;
    const { requireRoom, isResumed } = this.control;
    const counts = await countKeys(from, move.slots);
    let isNew = !isResumed && (await ownLineOf(to)).slots.length === 0;
    // A replica that has stalled is better noticed before a slot is open.
    if (counts.size > 0 && !isResumed) await move.unconfirmed?.confirm();
    for (let left = move.slots; left.length > 0; isNew = false) {
      const slots = isResumed ? left : isNew ? [firstSlotOf(left, counts)] : nextGroup(left, counts, this.limits);
      const group: KeyMove = { ...move, slots, requireRoom: (bytes) => requireRoom?.(to, bytes) };
      if (isResumed) this.open = group;
      await requireRoom?.(to, slots.some((slot) => counts.has(slot)) ? 1 : 0);
      this.open = group;
      const { keys, claim, times } = await moveKeyByKey(group);
      this.open = null;
      if (slots.length > 1 || counts.has(slots[0] ?? 0))
        this.limits = adaptLimits(this.limits, slots, counts, times, claim === 'at-once' || slots.length === 1);
      left = isNew ? left.filter((slot) => slot !== slots[0]) : left.slice(slots.length);
      this.record({ from, to, slots }, keys);
      if (isNew && left.length > 0) await waitForAgreement(this.survey.nodes.filter(isReachable));
    }
  }

  /** Called when no slot is open. Throws after the stop signal. */
  private record(group: Transfer<ReachableNode>, keys: KeyCounts): void {
    const { signal, advice = RUN_AGAIN, onProgress, onMoved } = this.control;
    this.moved += group.slots.length;
    onMoved?.(group, keys);
    onProgress?.(this.moved, this.total);
    if (signal?.aborted && this.moved < this.total)
      throw new Refusal(`Interrupted after ${this.moved} of ${this.total} slots. ${advice}`);
  }

  /**
   * Closes what can be closed after a failure. Returns the error, which then describes the state. No key moves back,
   * because clients would miss it on its way.
   */
  private async cleanUp(transfer: Transfer<ReachableNode>, cause: UserError): Promise<UserError> {
    const { open, control } = this;
    // The connection to the target, without which nothing is closed, still has the lease.
    const source = cause instanceof Disconnected ? await reconnect(this.survey, transfer.from) : null;
    const cleanup = open ? await closeUnsplitSlots({ ...open, from: source ?? open.from }) : NOTHING_OPEN;
    source?.connection.close();
    const isFull = cause instanceof NoRoom || cause instanceof TargetFull;
    const error = (isFull && (await this.lackOfRoom(transfer.to, this.transfers))) || cause;
    if (open === null && (this.moved === 0 || control.signal?.aborted)) return error;
    const progress = `${this.moved + cleanup.moved} of ${this.total} slots have moved.`;
    amend(error, 'problem', `${progress} ${describeCleanup(transfer, cleanup, control)}`);
    return amend(error, 'advice', error instanceof NoRoom ? RUN_AGAIN : '');
  }
}

function describeCleanup(
  { from, to }: Transfer<ReachableNode>,
  { open, failure }: Cleanup,
  { fixCommand }: ReshardControl,
): string {
  if (open.length === 0) return 'No slot is open.';
  const slots = formatRanges(rangesOf(open.toSorted((a, b) => a - b)));
  const state =
    failure === null
      ? `These slots stay open, because they have keys on both ${from.member.name} and ${to.member.name}: ${slots}. ` +
        'Clients can still reach those keys.'
      : `These slots may still be open: ${slots}. They could not be closed: ${failure}`;
  return fixCommand === undefined ? state : `${state}\nRemove the cause, and then run ${fixCommand}`;
}

/** Opens the slots, moves their keys and assigns them. slots/slot-migration.ts explains the order. */
export async function moveKeyByKey(move: KeyMove): Promise<{ keys: KeyCounts; claim: Claim; times: GroupTimes }> {
  const { host } = move.from.connection;
  const views = await prepareEpochs(move);
  const [prepared] = await Promise.all([prepareClaim(move, views[1] as View), markTarget(move, views)]);
  const openedAt = host.monotonicMs();
  await markSource(move);
  const movingAt = host.monotonicMs();
  const keys = await moveKeys(move);
  const keysMs = host.monotonicMs() - movingAt;
  for (;;) {
    const claim = await handOff(move, prepared);
    if (claim !== null) return { keys, claim, times: { keysMs, marksMs: host.monotonicMs() - openedAt - keysMs } };
    // A script can create a key that it has not declared, even in a migrating slot.
    await moveKeys(move);
  }
}
