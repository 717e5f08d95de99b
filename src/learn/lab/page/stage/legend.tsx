/**
 * The legend of links and, on request, of packet types. Clicking a packet type hides or shows those packets without
 * affecting the simulation.
 */
import type { JSX } from 'preact';
import type { Lab } from '../lab.js';
import { PACKET_STYLES, type PacketStyle } from './packet-styles.js';

export function Legend({ lab }: { lab: Lab }): JSX.Element {
  const hasPackets = lab.backend.capabilities.packets;
  return (
    <div class="key">
      <span class="replication">replication</span>
      <span class="bus">{lab.scenario.sentinels ? 'monitoring' : 'cluster bus'}</span>
      {lab.can('clients') && <span class="request">request</span>}
      {lab.snapshot?.nodes.some(({ suspects }) => suspects.length > 0) && <span class="suspicion">suspects</span>}
      {hasPackets && (
        <button type="button" class="quiet" aria-expanded={lab.hasLegend} onClick={() => lab.toggleLegend()}>
          Packet legend
        </button>
      )}
      {hasPackets && lab.hasLegend && <PacketLegend lab={lab} />}
    </div>
  );
}

function PacketLegend({ lab }: { lab: Lab }): JSX.Element {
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
