/**
 * Deeds at a node that need a choice first: how a replica takes over, which slots go where, which link is meant. A
 * choice is kept as long as the node is selected.
 */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { NodePicture, SlotRange } from '../../../sim/playback/terms.js';
import type { Lab } from '../lab.js';

// biome-ignore format: a table
const WAYS = [
  ['PLAIN',    'with its primary’s help'],
  ['FORCE',    'by votes alone (FORCE)'],
  ['TAKEOVER', 'unasked (TAKEOVER)'],
] as const;

type How = (typeof WAYS)[number][0];

export function FailoverForm({ lab, name }: { lab: Lab; name: string }): JSX.Element {
  const [how, setHow] = useState<How>('PLAIN');
  const submit = (event: Event): void => {
    event.preventDefault();
    void lab.act({ kind: 'failover', node: name, how });
  };
  return (
    <form onSubmit={submit}>
      <button type="submit">Take over</button>
      <select aria-label="How" value={how} onChange={(event) => setHow(event.currentTarget.value as How)}>
        {WAYS.map(([value, words]) => (
          <option key={value} value={value}>
            {words}
          </option>
        ))}
      </select>
    </form>
  );
}

export function MoveForm({ lab, node }: { lab: Lab; node: NodePicture }): JSX.Element | null {
  const others = (lab.picture?.nodes ?? []).filter(({ role, name }) => role === 'primary' && name !== node.name);
  const [count, setCount] = useState('100');
  const [chosen, setChosen] = useState('');
  const to = others.find(({ name }) => name === chosen)?.name ?? others[0]?.name;
  const slots = firstSlots(node, Number(count));
  if (to === undefined || node.slots.length === 0) return null;
  const submit = (event: Event): void => {
    event.preventDefault();
    if (slots !== null) void lab.act({ kind: 'move', from: node.name, to, slots });
  };
  return (
    <form onSubmit={submit}>
      <button type="submit">Move</button>
      <input
        type="number"
        aria-label="How many slots"
        required
        min={1}
        max={16384}
        value={count}
        onInput={(event) => setCount(event.currentTarget.value)}
      />
      slots to
      <select aria-label="To" value={to} onChange={(event) => setChosen(event.currentTarget.value)}>
        {others.map(({ name }) => (
          <option key={name}>{name}</option>
        ))}
      </select>
    </form>
  );
}

/** Selects a link for whoever has no pointer, or cannot hit a line with it. */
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
      <button type="submit">Disturb</button>
      the link to
      <select aria-label="Other end" value={to} onChange={(event) => setChosen(event.currentTarget.value)}>
        {others.map((name) => (
          <option key={name}>{name}</option>
        ))}
      </select>
    </form>
  );
}

/** The lowest ones that lie side by side, so many of them at most. */
function firstSlots({ slots }: NodePicture, count: number): SlotRange | null {
  const [range] = slots;
  return range && count >= 1 ? [range[0], Math.min(range[1], range[0] + Math.floor(count) - 1)] : null;
}
