/** The elements on top of the canvas: the nodes, the clients and the labels. */
import type { JSX } from 'preact';
import type { Lab } from '../lab.js';
import { styleOf } from './boxes.js';
import { ClientCard } from './client-card.js';
import type { Diagram } from './diagram.js';
import { NodeButton } from './node-button.js';
import type { Label } from './placement.js';
import { shardColour } from './shards.js';

export function Overlay({ lab, diagram }: { lab?: Lab; diagram: Diagram }): JSX.Element {
  const { nodes, clients, boxes, labels, layout } = diagram;
  return (
    <div
      class={`overlay ${layout.isSmall ? 'small' : ''} ${layout.isNarrow ? 'narrow' : ''}`}
      style={{ '--label-size': `${layout.fontSize}px` }}
    >
      {nodes.map((drawn) => (
        <NodeButton key={drawn.node.name} lab={lab} drawn={drawn} />
      ))}
      {clients.map((client) => (
        <ClientCard key={client.name} client={client} box={boxes.get(client.name)!} />
      ))}
      {labels.map((label, at) => (
        <LabelView key={at} label={label} node={nodes.find(({ box }) => box === label.anchor)?.node.name} />
      ))}
    </div>
  );
}

function LabelView({ label: { badge, box }, node }: { label: Label; node: string | undefined }): JSX.Element {
  const { text, tone, left, votes, shard } = badge;
  return (
    <span
      class={`badge tone-${tone}`}
      data-node={node}
      style={{ ...styleOf(box), '--shard': `var(${shardColour(shard)})` }}
    >
      {left !== undefined && <i class="countdown" style={{ '--left': left }} />}
      {votes &&
        Array.from({ length: votes.needed }, (_, at) => <i key={at} class={at < votes.votes ? 'granted' : ''} />)}
      {text}
    </span>
  );
}
