/**
 * Dispatches an admin command to slot-commands.ts or member-commands.ts.
 *
 * Each handler validates before it changes anything, so a refused command has no effect.
 */

import type { ClusterState } from '../cluster-state.js';
import type { Turn } from '../turn.js';
import { bumpEpoch, failover, forget, meet, replicate, reset, setConfigEpoch } from './member-orders.js';
import { ACCEPTED, type Order, type OrderAnswer } from './order.js';
import { addSlots, deleteSlots, flushSlots, setSlot } from './slot-orders.js';

export function carryOut(state: ClusterState, order: Order, turn: Turn): OrderAnswer {
  switch (order.name) {
    case 'MEET':
      return meet(state, order, turn);
    case 'FORGET':
      return forget(state, order.nodeId, turn);
    case 'ADDSLOTS':
      return addSlots(state, order.slots, turn);
    case 'DELSLOTS':
      return deleteSlots(state, order.slots, turn);
    case 'FLUSHSLOTS':
      return flushSlots(state, order.holdsKeys, turn);
    case 'SETSLOT':
      return setSlot(state, order.slot, order.move, turn);
    case 'BUMPEPOCH':
      return bumpEpoch(state, turn);
    case 'SET-CONFIG-EPOCH':
      return setConfigEpoch(state, order.epoch, turn);
    case 'REPLICATE':
      return replicate(state, order.nodeId, order.holdsKeys, turn);
    case 'RESET':
      return reset(state, order.hard, order.holdsKeys, turn);
    case 'FAILOVER':
      return failover(state, order.how, turn);
    case 'SAVECONFIG':
      turn.saveAndConfirm('CLUSTER SAVECONFIG');
      return ACCEPTED;
  }
}
