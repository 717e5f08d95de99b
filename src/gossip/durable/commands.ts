/** The CLUSTER subcommands that act differently, or are refused, under `durability quorum`. */
import { bitmapOf, formatRanges, rangesIn, type SlotRange } from '../../slots/slot-set.js';
import { ACCEPTED, type AdminCommand, type AdminReply, refuse } from '../operator/admin-command.js';
import { executeAdminCommand } from '../operator/execute.js';
import { judgeAddSlots } from '../operator/slot-commands.js';
import type { StepContext } from '../step.js';
import { isPending } from './exchange.js';
import { ensureLeadership, lead, stepDown } from './leader.js';
import { commonSlots, lists, TAKEOVER_TERMS, withoutSlots, withSlots } from './record.js';
import type { DurableState } from './state.js';
import { leaveShard } from './topology.js';

const TAKEOVER_RISK = 'acknowledged writes that this node lacks are lost, and so are those of a leader that still runs';
const NOT_LEADER = 'only the leader of a shard can change its slots. See CLUSTER EXPLAIN';
const AWAITS_AOF = 'this node has not rewritten its AOF since its full sync. Try again, or see INFO persistence';

export const refuseBecause = (reason: string): AdminReply => refuse({ why: 'durability', reason });

export function executeDurably(state: DurableState, command: AdminCommand, ctx: StepContext): AdminReply {
  const { cluster } = state;
  switch (command.name) {
    case 'ADDSLOTS':
      return addSlots(state, command.slots, ctx);
    case 'DELSLOTS':
      return deleteSlots(state, rangesIn(bitmapOf(command.slots)));
    case 'FLUSHSLOTS':
      if (command.holdsKeys) return refuse({ why: 'flush-with-keys' });
      return state.own === undefined ? ACCEPTED : deleteSlots(state, state.own.record.slots);
    case 'SETSLOT':
      if (command.move.to === 'stable') break;
      return refuseBecause(`a failover would lose the keys of an open slot. ${migrationAdvice(state)}`);
    case 'FORGET':
      if (command.nodeId === cluster.me.id || cluster.slots.countOf(command.nodeId) === 0) break;
      return refuseBecause('the node is the primary of a shard with slots. Move the slots or promote a replica first');
    case 'REPLICATE':
      return command.nodeId === cluster.me.primaryId ? ACCEPTED : leave(state, command, ctx);
    case 'REPLICATE NO ONE':
      return cluster.me.role === 'primary' ? ACCEPTED : leave(state, command, ctx);
    case 'RESET':
      // A node that forgets its votes must not vote again under the same ID.
      return leave(state, { ...command, hard: true }, ctx);
    case 'FAILOVER':
      if (command.how === 'takeover') return takeOver(state, ctx);
      if (cluster.me.role === 'primary' || command.how === 'handed-over' || lists(state.own?.record, state.copy)) break;
      return refuseBecause('this replica is not in the in-sync set, so it may lack acknowledged writes');
    default:
  }
  return executeAdminCommand(cluster, command, ctx);
}

function migrationAdvice({ cluster }: DurableState): string {
  const protocol = cluster.profile.slotMigration;
  if (protocol === null) return "Atomic slot migration needs 'compat valkey-9' or 'compat redis-8'";
  return `Use CLUSTER ${protocol === 'valkey' ? 'MIGRATESLOTS' : 'MIGRATION IMPORT'}`;
}

function addSlots(state: DurableState, slots: readonly number[], ctx: StepContext): AdminReply {
  const refusal = judgeAddSlots(state.cluster, slots);
  if (refusal !== null) return refuse(refusal);
  const ranges = rangesIn(bitmapOf(slots));
  const recorded = [...state.shards.values()]
    .flatMap(({ record, committed }) => [record, ...record.transfers, committed ?? record])
    .flatMap((each) => each.slots);
  const taken = commonSlots(ranges, recorded).slice(0, 1);
  if (taken.length > 0) return refuseBecause(`a shard record has the slots ${formatRanges(taken)}`);
  const leadership = ensureLeadership(state, ctx);
  if (leadership === null) return refuseBecause(state.isServing && state.awaitsAof ? AWAITS_AOF : NOT_LEADER);
  leadership.added = withSlots(leadership.added, ranges);
  return ACCEPTED;
}

/** The caller has checked that the slots have no keys, or are contested. */
function deleteSlots(state: DurableState, ranges: readonly SlotRange[]): AdminReply {
  const { leadership, own } = state;
  if (leadership === null || own === undefined || !state.isServing) return refuseBecause(NOT_LEADER);
  if (withoutSlots(ranges, own.record.slots).length > 0) return refuseBecause(NOT_LEADER);
  leadership.deleted = withSlots(leadership.deleted, ranges);
  return ACCEPTED;
}

function leave(state: DurableState, command: AdminCommand, ctx: StepContext): AdminReply {
  const { cluster, own, leadership } = state;
  if (state.copy === null) return refuseBecause('this node is loading its data');
  if (own !== undefined && state.isListed) {
    const { record } = own;
    const isChanging = state.transfers.length > 0 || (leadership?.handoffs.size ?? 0) > 0;
    // The bus links do not tell, because CLUSTER FORGET closes them just before `del-node` resets this node.
    const hasLeader = state.hasPrimaryLink && state.isReachable(record.primary) && !state.hasResigned(record);
    if (isChanging && !hasLeader) return refuseBecause('the shard is handing off slots. Try again');
    const isEmpty = 'holdsKeys' in command && !command.holdsKeys;
    if (cluster.me.role === 'replica' && !isEmpty && !hasLeader)
      return refuseBecause('the shard has no reachable leader, so this replica may have its last complete copy');
  }
  const reply = executeAdminCommand(cluster, command, ctx);
  if (!reply.ok) return reply;
  leaveShard(state, ctx);
  if (command.name === 'RESET') state.shards.clear();
  return reply;
}

function takeOver(state: DurableState, ctx: StepContext): AdminReply {
  const { cluster, own } = state;
  if (state.isServing && !(own && isPending(own))) return refuse({ why: 'failover-on-primary' });
  if (own === undefined) return refuse({ why: 'failover-primary-unknown' });
  if (state.copy === null) return refuseBecause('this node is loading its data');
  if (state.awaitsAof) {
    // A sync that broke off during the load has left the AOF off, and no other sync may follow.
    ctx.emit({ kind: 'Durable', change: 'aof-wanted' });
    return refuseBecause(AWAITS_AOF);
  }
  stepDown(state, 'it takes over', ctx);
  ctx.log('warning', `Taking over the shard without an election (user request): ${TAKEOVER_RISK}.`);
  const term = state.highestTerm(own) + Math.floor(TAKEOVER_TERMS * (1 + cluster.random()));
  lead(state, { ...own.record, term, voters: [cluster.me.id], inSync: [] }, ctx);
  return { ok: true, text: `OK ${TAKEOVER_RISK}` };
}
