/**
 * A node, rendered as a button in its shard's colour: filled for a primary and outlined for a replica. The button's
 * accessible name gives screen readers the same information.
 */
import type { JSX } from 'preact';
import type { NodeSnapshot } from '../../../sim/playback/types.js';
import type { Lab } from '../lab.js';
import { narrationOf } from '../story/narration.js';
import { type Badge, badgesOf } from './badges.js';
import type { Point } from './layout.js';
import { slotCount } from './owners.js';
import { shardColour } from './shards.js';

interface NodeButtonProps {
  readonly lab: Lab;
  readonly node: NodeSnapshot;
  readonly position: Point;
  readonly isSmall: boolean;
  readonly shard: number | undefined;
}

/** How long a promoted replica shows the votes that elected it. */
const ELECTED_MS = 1500;

export function NodeButton({ lab, node, position, isSmall, shard }: NodeButtonProps): JSX.Element {
  const isChosen = lab.selectedNode?.name === node.name;
  const { text, detail, focus } = narrationOf(lab);
  const badges = [...electedBadge(lab, node), ...badgesOf(node, lab.snapshot?.nodes ?? [], lab.player.atMs)];
  const slots = node.role === 'primary' && node.kind === undefined ? `${slotCount(node)} slots` : '';
  const facts = factsOf(node);
  const isMentioned = ([topic]: Fact): boolean =>
    lab.lesson !== undefined && focus.includes(node.name) && `${text} ${detail}`.includes(topic);
  const shown = facts.filter((fact) => isChosen || isMentioned(fact)).slice(0, isSmall ? 1 : undefined);
  const isDown = node.kind === undefined && node.life === 'runs' && node.role === 'replica' && node.state === 'fail';
  const label = [
    roleOf(node),
    slots,
    ...facts.map(([, fact]) => fact),
    ...badges.map((badge) => badge.text),
    isDown && 'cluster down',
  ];
  return (
    <button
      type="button"
      class={`node ${node.life} ${node.role ?? node.kind ?? ''} ${focus.includes(node.name) ? 'focus' : ''}`}
      style={{ left: `${position.x}px`, top: `${position.y}px`, '--shard': `var(${shardColour(shard)})` }}
      aria-pressed={isChosen}
      aria-label={`Node ${node.name}: ${label.filter(Boolean).join(', ')}`}
      onClick={() => lab.select(isChosen ? null : { kind: 'node', node: node.name })}
    >
      <b>{node.name}</b>
      <span class="role">{isSmall ? roleOf(node).replace(/ (of|for) .*/, '') : roleOf(node)}</span>
      {shown.map(([topic, fact]) => (
        <small key={topic}>{isSmall ? fact.replace(/^\w+ epoch/, 'epoch') : fact}</small>
      ))}
      <span class="badges">
        {badges.map((badge, at) => (
          <BadgeView key={at} badge={badge} />
        ))}
      </span>
    </button>
  );
}

function BadgeView({ badge: { text, tone, left, votes } }: { badge: Badge }): JSX.Element {
  return (
    <span class={`badge ${tone}`}>
      {left !== undefined && <i class="countdown" style={{ '--left': left }} />}
      {votes &&
        Array.from({ length: votes.needed }, (_, at) => <i key={at} class={at < votes.votes ? 'granted' : ''} />)}
      {text}
    </span>
  );
}

/** The deciding vote ends the election at once, so no snapshot holds the full count. */
function electedBadge({ pastMarks, player }: Lab, { name, role, kind }: NodeSnapshot): Badge[] {
  if (role !== 'primary' || kind !== undefined) return [];
  const mark = pastMarks.findLast(({ who, text }) => who === name && text.startsWith('is elected'));
  if (mark === undefined || player.atMs - mark.atMs > ELECTED_MS) return [];
  return [{ text: 'won the majority', tone: 'election' }];
}

export function roleOf({ life, role, primary, kind, monitors }: NodeSnapshot): string {
  if (life === 'dead') return 'down';
  if (life === 'paused') return 'paused';
  if (kind === 'sentinel') return monitors ? `sentinel for ${monitors}` : kind;
  if (kind === 'proxy') return kind;
  return role === 'replica' ? `replica of ${primary ?? '?'}` : 'primary';
}

/** A fact is shown while the node is selected or the narration mentions both the node and the fact's topic. */
type Fact = readonly [topic: string, text: string];

function factsOf(node: NodeSnapshot): Fact[] {
  if (node.role === null) return [];
  const epochs: Fact[] = [
    ['config epoch', `config epoch ${node.configEpoch}`],
    ['current epoch', `current epoch ${node.currentEpoch}`],
  ];
  const facts: Fact[] = [
    ['key', `${node.keys} ${node.keys === 1 ? 'key' : 'keys'}`],
    ['offset', `offset ${node.offset}`],
  ];
  return node.kind === undefined ? [...epochs, ...facts] : facts;
}
