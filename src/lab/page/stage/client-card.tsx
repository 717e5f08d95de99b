/**
 * The card that shows a client next to the slot ring, with its last request, its last reply and its counters. Lost
 * writes are highlighted.
 */
import type { JSX } from 'preact';
import type { ClientSnapshot } from '../../../sim/playback/types.js';
import type { Point } from './layout.js';

export function ClientCard({ client, position }: { client: ClientSnapshot; position: Point }): JSX.Element {
  const { name, request, answer, acknowledged, refused, lost } = client;
  return (
    <div class="client" style={{ left: `${position.x}px`, top: `${position.y}px` }}>
      <b>{name}</b>
      <code>{request}</code>
      <code class={answer?.startsWith('(error)') ? 'bad' : ''} title={answer ?? ''}>
        {answer?.replace(/^\(error\) /, '') ?? '…'}
      </code>
      {acknowledged + refused > 0 && (
        <small>
          {acknowledged} written{refused > 0 && `, ${refused} refused`}
          {lost > 0 && <strong class="bad">, {lost} lost</strong>}
        </small>
      )}
    </div>
  );
}
