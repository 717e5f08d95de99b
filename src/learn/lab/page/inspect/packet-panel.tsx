/**
 * The panel that shows the selected packet's summary, fields and hex dump. The hovered or focused field is highlighted
 * in the dump.
 */
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { PacketField, PacketDetails } from '../../../playback/types.js';
import type { Lab } from '../lab.js';
import { Panel } from '../panel.js';
import { Shape } from '../stage/legend.js';
import { STYLE_OF } from '../stage/packet-styles.js';
import { timeText } from '../time/format.js';
import { Hex } from './hex.js';

export function PacketPanel({ lab, id }: { lab: Lab; id: number }): JSX.Element | null {
  const [packet, setPacket] = useState<PacketDetails | null>(null);
  const [field, setField] = useState<PacketField | null>(null);
  useEffect(() => {
    lab.backend.packet(id).then(setPacket, (error) => lab.fail(error));
  }, [lab, id]);
  if (packet?.id !== id) return null;
  const look = STYLE_OF.get(packet.look)!;
  return (
    <Panel title={look.name} aside={`${packet.from} to ${packet.to}`} onClose={() => lab.select(null)}>
      <p>
        <Shape row={look} /> {packet.words}
      </p>
      <p class="muted">
        Sent at {timeText(packet.leftAtMs)}, {arrival(packet)}. {packet.bytes.length} bytes.
      </p>
      <ul class="fields">
        {packet.fields.map((one) => (
          <li key={`${one.from} ${one.name}`}>
            <button
              type="button"
              class="entry"
              aria-pressed={field === one}
              onClick={() => setField(one)}
              onFocus={() => setField(one)}
              onPointerEnter={() => setField(one)}
            >
              <span class="muted">{one.name}</span>
              <span>{one.value}</span>
            </button>
          </li>
        ))}
      </ul>
      <Hex bytes={packet.bytes} marked={field} />
    </Panel>
  );
}

function arrival({ dueAtMs }: PacketDetails): string {
  return Number.isFinite(dueAtMs) ? `arrives at ${timeText(dueAtMs)}` : 'held until the link is restored';
}
