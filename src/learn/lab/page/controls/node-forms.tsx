/** Forms for the node actions that take parameters: failover, slot migration and link selection. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { NodeSnapshot } from '../../../playback/types.js';
import type { Lab } from '../lab.js';

// biome-ignore format: a table
const FAILOVER_MODES = [
  ['PLAIN',    'coordinated (default)'],
  ['FORCE',    'votes only (FORCE)'],
  ['TAKEOVER', 'no election (TAKEOVER)'],
] as const;

const DEFAULT_SLOT_COUNT = 100;

type FailoverMode = (typeof FAILOVER_MODES)[number][0];

export function FailoverForm({ lab, name }: { lab: Lab; name: string }): JSX.Element {
  const [how, setHow] = useState<FailoverMode>('PLAIN');
  const submit = (event: Event): void => {
    event.preventDefault();
    void lab.act({ kind: 'failover', node: name, how });
  };
  return (
    <form onSubmit={submit}>
      <button type="submit">Fail over</button>
      <select
        aria-label="Failover mode"
        value={how}
        onChange={(event) => setHow(event.currentTarget.value as FailoverMode)}
      >
        {FAILOVER_MODES.map(([value, label]) => (
          <option key={value} value={value}>
            {label}
          </option>
        ))}
      </select>
    </form>
  );
}

export function MoveForm({ lab, node }: { lab: Lab; node: NodeSnapshot }): JSX.Element | null {
  const others = (lab.snapshot?.nodes ?? []).filter(({ role, name }) => role === 'primary' && name !== node.name);
  // A field shows its default, which follows the node's slots, until the user edits it.
  const [typedFirst, setFirst] = useState<string | null>(null);
  const [typedCount, setCount] = useState<string | null>(null);
  const [chosen, setChosen] = useState('');
  const to = others.find(({ name }) => name === chosen)?.name ?? others[0]?.name;
  if (to === undefined || node.slots.length === 0) return null;
  const first = Number(typedFirst ?? node.slots[0]![0]);
  const range = node.slots.find(([from, last]) => from <= first && first <= last);
  const available = range && range[1] - first + 1;
  const count = Number(typedCount ?? Math.min(DEFAULT_SLOT_COUNT, available ?? 1));
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    if (await lab.act({ kind: 'move', from: node.name, to, slots: [first, first + count - 1] })) setFirst(null);
  };
  return (
    <form onSubmit={submit}>
      <button type="submit">Move</button>
      <input
        type="number"
        aria-label="Number of slots"
        required
        min={1}
        max={available}
        value={typedCount ?? count}
        onInput={(event) => setCount(event.currentTarget.value)}
      />
      {count === 1 ? 'slot, number' : 'slots, starting at'}
      <input
        type="number"
        aria-label="First slot"
        required
        ref={(input) => input?.setCustomValidity(range ? '' : `${node.name} does not own this slot.`)}
        value={typedFirst ?? first}
        onInput={(event) => setFirst(event.currentTarget.value)}
      />
      to node
      <select aria-label="To" value={to} onChange={(event) => setChosen(event.currentTarget.value)}>
        {others.map(({ name }) => (
          <option key={name}>{name}</option>
        ))}
      </select>
    </form>
  );
}

/** A form that selects a link, for users who cannot click the link in the diagram. */
export function LinkForm({
  lab,
  from,
  others,
}: {
  lab: Lab;
  from: string;
  others: readonly string[];
}): JSX.Element | null {
  const [chosen, setChosen] = useState('');
  const to = others.includes(chosen) ? chosen : others[0];
  if (to === undefined) return null;
  const submit = (event: Event): void => {
    event.preventDefault();
    lab.select({ kind: 'way', from, to });
  };
  return (
    <form onSubmit={submit}>
      <button type="submit">Select</button>
      the link to
      <select aria-label="Peer" value={to} onChange={(event) => setChosen(event.currentTarget.value)}>
        {others.map((name) => (
          <option key={name}>{name}</option>
        ))}
      </select>
    </form>
  );
}
