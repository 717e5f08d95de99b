/**
 * Lists the packets in flight, as an accessible alternative to clicking them on the canvas. The list is only rendered
 * while it is expanded.
 */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Lab } from '../lab.js';
import { Shape } from '../stage/legend.js';
import { STYLE_OF } from '../stage/packet-styles.js';

export function Flights({ lab }: { lab: Lab }): JSX.Element | null {
  const [isOpen, setIsOpen] = useState(false);
  if (!lab.backend.capabilities.packets) return null;
  const flights = isOpen ? lab.player.flights().filter(({ look }) => !lab.hidden.has(look)) : [];
  return (
    <section class="flights">
      <details onToggle={(event) => setIsOpen(event.currentTarget.open)}>
        <summary>Packets in flight</summary>
        <ul>
          {flights.map(({ id, look, from, to }) => (
            <li key={id}>
              <button type="button" class="entry" onClick={() => lab.select({ kind: 'packet', id })}>
                <Shape row={STYLE_OF.get(look)!} /> <span>{`${STYLE_OF.get(look)!.name} from ${from} to ${to}`}</span>
              </button>
            </li>
          ))}
        </ul>
        {flights.length === 0 && <p class="muted">No packets in flight.</p>}
      </details>
    </section>
  );
}
