/** The card that shows a client's last request, its last reply and its counters. Lost writes are highlighted. */
import type { JSX } from 'preact';
import { type Client, VISITOR } from './clients.js';
import type { Layout } from './layout.js';

export function ClientCard({ client, layout }: { client: Client; layout: Layout }): JSX.Element {
  const { name, request, answer, acknowledged, refused, lost } = client;
  const { x, y } = layout.clients.get(name)!;
  return (
    <div
      class={`client ${lost > 0 ? 'has-lost' : ''} ${client.isStale ? 'stale' : ''}`}
      style={{ left: `${x}px`, top: `${y}px`, width: `${layout.clientWidth}px` }}
    >
      <span>
        <b>{name === VISITOR ? 'redis-cli' : name}</b>{' '}
        {acknowledged + refused > 0 && !layout.isSmall && (
          <span class="counts">
            {acknowledged} written{refused > 0 && `, ${refused} refused`}
          </span>
        )}
      </span>
      <code>{request}</code>
      <code class={answer?.startsWith('(error)') ? 'bad' : 'muted'}>{answer?.replace(/^\(error\) /, '') ?? '…'}</code>
      {lost > 0 && (
        <strong class="bad">
          {lost} {!layout.isSmall && 'acknowledged '}
          {lost === 1 ? 'write' : 'writes'} lost
        </strong>
      )}
    </div>
  );
}
