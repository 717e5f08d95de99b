/**
 * Dispatches an admin command to slot-commands.ts or member-commands.ts.
 *
 * Each handler validates before it changes anything, so a refused command has no effect.
 */

import type { ClusterState } from '../cluster-state.js';
import type { StepContext } from '../step.js';
import { bumpEpoch, detach, failover, forget, meet, replicate, reset, setConfigEpoch } from './member-commands.js';
import { ACCEPTED, type AdminCommand, type AdminReply } from './admin-command.js';
import { addSlots, deleteSlots, flushSlots, setSlot } from './slot-commands.js';

export function executeAdminCommand(state: ClusterState, command: AdminCommand, ctx: StepContext): AdminReply {
  switch (command.name) {
    case 'MEET':
      return meet(state, command, ctx);
    case 'FORGET':
      return forget(state, command.nodeId, ctx);
    case 'ADDSLOTS':
      return addSlots(state, command.slots, ctx);
    case 'DELSLOTS':
      return deleteSlots(state, command.slots, ctx);
    case 'FLUSHSLOTS':
      return flushSlots(state, command.holdsKeys, ctx);
    case 'SETSLOT':
      return setSlot(state, command, ctx);
    case 'BUMPEPOCH':
      return bumpEpoch(state, ctx);
    case 'SET-CONFIG-EPOCH':
      return setConfigEpoch(state, command.epoch, ctx);
    case 'REPLICATE':
      return replicate(state, command.nodeId, command.holdsKeys, ctx);
    case 'REPLICATE NO ONE':
      return detach(state, ctx);
    case 'RESET':
      return reset(state, command.hard, command.holdsKeys, ctx);
    case 'FAILOVER':
      return failover(state, command.how, ctx);
    case 'SAVECONFIG':
      ctx.saveAndConfirm('CLUSTER SAVECONFIG');
      return ACCEPTED;
  }
}
