/** The card that shows a client's last request, its last reply and its counters. Lost writes are highlighted. */
import type { JSX } from 'preact';
import { type Box, styleOf } from './boxes.js';
import { cardLinesOf, TITLES } from './client-text.js';
import type { Client } from './clients.js';

export function ClientCard({ client, box }: { client: Client; box: Box }): JSX.Element {
  const { name, lost } = client;
  return (
    <div class={`client ${lost > 0 ? 'has-lost' : ''} ${name in TITLES ? 'cli' : ''}`} style={styleOf(box)}>
      {cardLinesOf(client).map(({ text, look, isCode }, at) => (
        <span key={at} class={look}>
          {isCode ? <code>{text}</code> : text}
        </span>
      ))}
    </div>
  );
}
