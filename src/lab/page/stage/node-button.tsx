/**
 * A node, rendered as a button that is filled for a primary and outlined for a replica. The button's accessible name
 * gives screen readers the same information.
 */
import type { JSX } from 'preact';
import type { NodeSnapshot } from '../../../sim/playback/types.js';
import type { Lab } from '../lab.js';
import { slotCount } from './owners.js';
import type { Point } from './layout.js';

interface NodeButtonProps {
  readonly lab: Lab;
  readonly node: NodeSnapshot;
  readonly position: Point;
  readonly isSmall: boolean;
}

export function NodeButton({ lab, node, position, isSmall }: NodeButtonProps): JSX.Element {
  const isChosen = lab.selected?.kind === 'node' && lab.selected.node === node.name;
  const fault = statusOf(node, lab.snapshot?.nodes ?? []);
  const slots = node.role === 'primary' ? `${slotCount(node)} slots` : '';
  return (
    <button
      type="button"
      class={`node ${node.life} ${node.role ?? 'silent'} ${fault.isBad ? 'failing' : ''}`}
      style={{ left: `${position.x}px`, top: `${position.y}px` }}
      aria-pressed={isChosen}
      aria-label={`Node ${node.name}: ${[roleOf(node), slots, ...factsOf(node), fault.text].filter(Boolean).join(', ')}`}
      onClick={() => lab.select(isChosen ? null : { kind: 'node', node: node.name })}
    >
      <b>{node.name}</b>
      <span class="role">{isSmall ? roleOf(node).replace('replica ', '') : roleOf(node)}</span>
      {!isSmall && factsOf(node).map((fact) => <small key={fact}>{fact}</small>)}
      {fault.text !== '' && <em>{fault.text}</em>}
    </button>
  );
}

export function roleOf({ life, role, primary }: NodeSnapshot): string {
  if (life === 'dead') return 'down';
  if (life === 'paused') return 'paused';
  return role === 'replica' ? `replica of ${primary ?? '?'}` : 'primary';
}

function factsOf(node: NodeSnapshot): string[] {
  if (node.life === 'dead') return [];
  const keys = `${node.keys} ${node.keys === 1 ? 'key' : 'keys'}`;
  return [`epoch ${node.currentEpoch}, ${keys}`, `offset ${node.offset}`];
}

function nodeCount(count: number): string {
  return `${count} ${count === 1 ? 'node' : 'nodes'}`;
}

/** Returns the node's status label. An election takes priority, followed by FAIL, PFAIL and the cluster being down. */
function statusOf(node: NodeSnapshot, nodes: readonly NodeSnapshot[]): { text: string; isBad: boolean } {
  const { election, name } = node;
  if (election) return { text: `${election.votes} of ${election.needed} votes`, isBad: false };
  const failing = nodes.filter(({ failed }) => failed.includes(name)).length;
  if (failing > 0) return { text: `FAIL (${nodeCount(failing)})`, isBad: true };
  const suspecting = nodes.filter(({ suspects }) => suspects.includes(name)).length;
  if (suspecting > 0) return { text: `PFAIL (${nodeCount(suspecting)})`, isBad: false };
  if (node.life === 'runs' && node.state === 'fail') return { text: 'cluster down', isBad: true };
  return { text: '', isBad: false };
}
