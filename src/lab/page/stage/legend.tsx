/**
 * The legend of packet types. Clicking an entry hides or shows packets of that type without affecting the simulation.
 */
import type { JSX } from 'preact';
import type { Lab } from '../lab.js';
import { PACKET_STYLES, type PacketStyle } from './packet-styles.js';

export function Legend({ lab }: { lab: Lab }): JSX.Element | null {
  if (!lab.backend.capabilities.packets) return null;
  return (
    <fieldset class="legend">
      <legend>Packets</legend>
      {PACKET_STYLES.map((row) => (
        <button
          key={row.look}
          type="button"
          title={row.description}
          aria-pressed={!lab.hidden.has(row.look)}
          onClick={() => lab.toggleKind(row.look)}
        >
          <Shape row={row} />
          {row.name}
        </button>
      ))}
    </fieldset>
  );
}

export function Shape({ row }: { row: PacketStyle }): JSX.Element {
  const colour = `var(${row.colour})`;
  return (
    <svg viewBox="-8 -8 16 16" width="16" height="16" aria-hidden="true">
      <path d={row.path} fill={row.isFilled ? colour : 'none'} stroke={colour} stroke-width={row.isFilled ? 0 : 2} />
    </svg>
  );
}
