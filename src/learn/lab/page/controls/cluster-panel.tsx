/** Cluster-wide controls, shown while nothing is selected: add a node, set the number of clients, send a request. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Lab } from '../lab.js';
import { partitionOf } from './faults.js';

const MAX_CLIENTS = 6;

export function ClusterPanel({ lab }: { lab: Lab }): JSX.Element {
  if (lab.lesson || lab.scenario.exercise)
    return (
      <section class="cluster">
        <details>
          <summary>Cluster controls</summary>
          <Controls lab={lab} />
        </details>
      </section>
    );
  return (
    <section class="cluster">
      <h2>Cluster</h2>
      <Controls lab={lab} />
    </section>
  );
}

function Controls({ lab }: { lab: Lab }): JSX.Element {
  const count = lab.snapshot?.clients.filter(({ name }) => name.startsWith('client')).length ?? 0;
  const setClients = (next: number): void => void lab.act({ kind: 'clients', count: next });
  return (
    <>
      <p class="muted">
        {lab.backend.capabilities.time
          ? 'Select a node, a link or a packet.'
          : 'This is a live cluster. Select a node. Every action asks for confirmation first.'}
        {lab.can('cut') && ' Drag a line across the diagram to cut the links that it crosses.'}
      </p>
      <div class="controls">
        {lab.can('add') && !lab.scenario.sentinels && (
          <button type="button" onClick={() => void lab.act({ kind: 'add' })}>
            Add a node
          </button>
        )}
        {lab.can('clients') && (
          <span class="count">
            <button
              type="button"
              data-repeats
              aria-label="Remove a client"
              disabled={count === 0}
              onClick={() => setClients(count - 1)}
            >
              −
            </button>
            {count} background {count === 1 ? 'client' : 'clients'}
            <button
              type="button"
              data-repeats
              aria-label="Add a client"
              disabled={count >= MAX_CLIENTS}
              onClick={() => setClients(count + 1)}
            >
              +
            </button>
          </span>
        )}
      </div>
      {lab.can('visit') && <VisitForm lab={lab} />}
      {lab.can('cut') && <PartitionForm lab={lab} />}
      {lab.backend.capabilities.time && !lab.scenario.sentinels && (
        <p class="muted">
          <code>sextet up</code> runs a real cluster from port 7000: 7001 here is its node-1, 7002 its node-2, and so
          on.
        </p>
      )}
    </>
  );
}

/** Does what a drag across the diagram does, for users of the keyboard. */
function PartitionForm({ lab }: { lab: Lab }): JSX.Element {
  const [checked, setChecked] = useState<readonly string[]>([]);
  const names = (lab.snapshot?.nodes ?? []).map(({ name }) => name).sort();
  const side = names.filter((name) => checked.includes(name));
  const others = names.filter((name) => !side.includes(name));
  const submit = (event: Event): void => {
    event.preventDefault();
    void lab.act(...partitionOf(side, others));
  };
  return (
    <details class="partition">
      <summary>Partition the network</summary>
      <form onSubmit={submit}>
        {names.map((name) => (
          <label key={name}>
            <input
              type="checkbox"
              checked={side.includes(name)}
              onChange={() => setChecked(side.includes(name) ? side.filter((one) => one !== name) : [...side, name])}
            />{' '}
            {name}
          </label>
        ))}
        <button type="submit" disabled={side.length === 0 || others.length === 0}>
          Cut these off
        </button>
      </form>
    </details>
  );
}

function VisitForm({ lab }: { lab: Lab }): JSX.Element {
  const [line, setLine] = useState('GET name');
  const [chosen, setChosen] = useState('');
  const names = lab.order.toSorted((a, b) => Number(a) - Number(b));
  const node = names.includes(chosen) ? chosen : names[0];
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    if (node === undefined || line.trim() === '') return;
    const isSent = await lab.act({ kind: 'visit', node, line: line.trim() });
    // Live mode does not draw clients, so the reply appears in the node's console.
    if (isSent && !lab.can('clients')) lab.select({ kind: 'node', node });
  };
  return (
    <form onSubmit={submit}>
      <button type="submit">Send to</button>
      <select aria-label="Node" value={node} onChange={(event) => setChosen(event.currentTarget.value)}>
        {names.map((name) => (
          <option key={name}>{name}</option>
        ))}
      </select>
      <input
        type="text"
        aria-label="Request"
        spellcheck={false}
        autocapitalize="off"
        value={line}
        onInput={(event) => setLine(event.currentTarget.value)}
      />
    </form>
  );
}
