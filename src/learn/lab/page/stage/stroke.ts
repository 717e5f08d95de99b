/**
 * Converts a drag into actions that cut every crossed link in both directions. Nodes that lose the same peers share one
 * action, so a full partition needs only two actions.
 */
import type { Action } from '../../../playback/types.js';
import { doCross, type Point } from './layout.js';

export function cutsOf(nodes: ReadonlyMap<string, Point>, from: Point, to: Point): Action[] {
  const groups = new Map<string, { from: string[]; to: string[] }>();
  for (const [name, position] of nodes) {
    const partners = [...nodes].filter(([, other]) => doCross(position, other, from, to)).map(([other]) => other);
    const group = groups.get(partners.join());
    if (group) group.from.push(name);
    else if (partners.length > 0) groups.set(partners.join(), { from: [name], to: partners });
  }
  return [...groups.values()].map((group) => ({ kind: 'cut', ...group }));
}
