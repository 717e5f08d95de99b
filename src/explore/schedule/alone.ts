/** `expiry`, `pause` and `crash` for a function without `together`. Their cases count commands, as other faults do. */
import type { Client } from '../../node/client.js';
import type { InProcessNode } from '../../embed/in-process/node.js';
import type { Injector } from '../run.js';
import { CRASHED } from './gate.js';
import { outlast } from './keys.js';

export function outlasting(fault: 'expiry' | 'pause'): Injector {
  return {
    appliesTo: ({ openings }) => openings?.[fault] !== undefined,
    needsLongStall: ({ openings }) => openings![fault]!.expireAt >= (openings!.longLived?.expireAt ?? Infinity),
    inject({ run, node, command }) {
      run.isInjected = true;
      outlast(command.openings![fault]!);
      node.updateTime(node.host.monotonicMs());
      return true;
    },
  };
}

/** A function cannot be stopped, so all of its further commands are refused, and only `check` judges the case. */
export const CRASH: Injector = {
  appliesTo: ({ openings }) => openings?.crash === true,
  inject(site) {
    site.run.isInjected = true;
    site.run.afterCrash = refuse;
    return refuse(site.node, site.client);
  },
};

function refuse(node: InProcessNode, client: Client): false {
  client.discardTransaction();
  node.out.error(CRASHED);
  return false;
}
