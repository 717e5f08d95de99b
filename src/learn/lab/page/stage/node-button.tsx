/**
 * A node in its shard's colour: filled for a primary and outlined for a replica. The button's accessible name gives
 * screen readers the same information, and that of the node's badges.
 */
import type { JSX } from 'preact';
import type { Lab } from '../lab.js';
import { styleOf } from './boxes.js';
import type { DrawnNode } from './diagram.js';
import { ALL_TOPICS, factsOf, roleOf } from './node-text.js';
import { slotCount } from './owners.js';
import { shardColour } from './shards.js';

/** Without `lab`, the node cannot be selected. */
export function NodeButton({ lab, drawn }: { lab?: Lab | undefined; drawn: DrawnNode }): JSX.Element {
  const { node, box, lines, shard, isInFocus, isInSync } = drawn;
  const look = {
    class: `node ${node.life} ${node.role ?? node.kind ?? ''} ${isInFocus ? 'focus' : ''}`,
    'data-node': node.name,
    style: { ...styleOf(box), '--shard': `var(${shardColour(shard)})` },
  };
  const text = (
    <>
      <b class={/^\d+$/.test(node.name) ? 'port' : ''}>{node.name}</b>
      {lines.map((line, at) => (
        <small key={at}>{line}</small>
      ))}
      {isInSync && <i class="in-sync" />}
    </>
  );
  if (lab === undefined) return <div {...look}>{text}</div>;
  const isChosen = lab.selectedNode?.name === node.name;
  return (
    <button
      type="button"
      {...look}
      aria-pressed={isChosen}
      aria-label={describe(drawn)}
      onClick={() => lab.select(isChosen ? null : { kind: 'node', node: node.name })}
    >
      {text}
    </button>
  );
}

/** Starts with the visible text, which is what a user of speech input says. */
function describe({ node, lines, badges, isInSync }: DrawnNode): string {
  const isInCluster = node.kind === undefined;
  const parts = [
    node.monitors && node.life === 'runs' ? `sentinel for ${node.monitors}` : roleOf(node),
    ...lines.slice(1),
    isInCluster && node.role === 'primary' && `${slotCount(node)} slots`,
    ...factsOf(node, ALL_TOPICS),
    isInSync && 'in sync',
    ...badges.map(({ text }) => text),
    isInCluster && node.life === 'runs' && node.role === 'replica' && node.state === 'fail' && 'cluster down',
  ];
  return `Node ${node.name}: ${[...new Set(parts)].filter(Boolean).join(', ')}`;
}
