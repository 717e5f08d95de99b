/**
 * The panel that shows the selected node's state and controls. Actions that the backend does not support are hidden.
 */
import type { JSX } from 'preact';
import type { Action, NodeSnapshot } from '../../../playback/types.js';
import type { Lab } from '../lab.js';
import { Panel } from '../panel.js';
import { Why } from '../inspect/why.js';
import { roleOf } from '../stage/node-text.js';
import { slotCount } from '../stage/owners.js';
import { Console } from './console.js';
import { partitionOf, processOf } from './faults.js';
import { FailoverForm, LinkForm, MoveForm } from './node-forms.js';

export function NodePanel({ lab, name }: { lab: Lab; name: string }): JSX.Element | null {
  const node = lab.node(name);
  if (node === null) return null;
  return (
    <Panel title={`Node ${name}`} aside={roleOf(node)} onClose={() => lab.select(null)}>
      <NodeControls lab={lab} node={node} />
      <Console lab={lab} node={name} />
      {node.kind === undefined && <Why lab={lab} node={name} />}
      {node.life !== 'dead' && node.kind === undefined && <Facts node={node} />}
    </Panel>
  );
}

function NodeControls({ lab, node }: { lab: Lab; node: NodeSnapshot }): JSX.Element {
  const others = (lab.snapshot?.nodes ?? []).map(({ name }) => name).filter((name) => name !== node.name);
  const [name, life] = [node.name, processOf(node)];
  const isAlive = life !== 'dead';
  const actionButton = (label: string, ...actions: Action[]): JSX.Element | null =>
    lab.can(actions[0]!.kind) ? (
      <button type="button" onClick={() => void lab.act(...actions)}>
        {label}
      </button>
    ) : null;
  return (
    <>
      <div class="controls">
        {isAlive
          ? actionButton('Kill', { kind: 'kill', node: name })
          : actionButton('Start', { kind: 'start', node: name })}
        {life === 'runs' && actionButton('Pause', { kind: 'pause', node: name })}
        {life === 'paused' && actionButton('Resume', { kind: 'resume', node: name })}
        {actionButton('Isolate', ...partitionOf([name], others))}
        {isAlive && actionButton('Clock + 1 min', { kind: 'clock', node: name, byMs: 60_000 })}
        {isAlive && !node.diskIsFull && actionButton('Fill disk', { kind: 'disk', node: name, isFull: true })}
      </div>
      {!node.kind && node.role === 'replica' && lab.can('failover') && <FailoverForm lab={lab} name={name} />}
      {!node.kind && node.role === 'primary' && lab.can('move') && <MoveForm lab={lab} node={node} />}
      {lab.can('cut') && <LinkForm lab={lab} from={name} others={others} />}
    </>
  );
}

function Facts({ node }: { node: NodeSnapshot }): JSX.Element {
  const slots = node.slots.map(([first, last]) => (first === last ? first : `${first}–${last}`)).join(', ');
  const rows: readonly (readonly [string, string | number])[] = [
    ['Cluster', node.state === 'ok' ? 'ok' : `down: ${node.why ?? 'unknown'}`],
    ['Epoch', `config ${node.configEpoch}, current ${node.currentEpoch}`],
    ['Slots', slots === '' ? 'none' : `${slots} (${slotCount(node)})`],
    ['Stored keys', node.keys],
    ['Repl. offset', `${node.offset} bytes`],
    ...(node.inSync ? [['In-sync set', node.inSync.join(', ')] satisfies [string, string]] : []),
    ['Marked PFAIL', node.suspects.join(', ') || 'none'],
    ['Marked FAIL', node.failed.join(', ') || 'none'],
  ];
  return (
    <dl>
      {rows.map(([term, fact]) => (
        <div key={term}>
          <dt>{term}</dt>
          <dd>{fact}</dd>
        </div>
      ))}
    </dl>
  );
}
