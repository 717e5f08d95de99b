/** The card that shows a client's last request, its last reply and its counters. Lost writes are highlighted. */
import type { JSX } from 'preact';
import { parseRedirection } from '../../../sim/playback/routing.js';
import { type Box, styleOf } from './boxes.js';
import { type Client, OPERATOR, VISITOR } from './clients.js';

const TITLES: Readonly<Record<string, string>> = { [VISITOR]: 'redis-cli', [OPERATOR]: 'migration tool' };

export function ClientCard({ client, box }: { client: Client; box: Box }): JSX.Element {
  const { name, earlier, request, answer, acknowledged, refused, lost, members } = client;
  const counts = acknowledged + refused > 0 && (
    <span class="counts">
      {acknowledged} written{refused > 0 && `, ${refused} refused`}
    </span>
  );
  return (
    <div class={`client ${lost > 0 ? 'has-lost' : ''} ${name in TITLES ? 'cli' : ''}`} style={styleOf(box)}>
      <span>
        <b>{TITLES[name] ?? name}</b> {!members && counts}
      </span>
      {members && counts}
      {lost > 0 && (
        <strong class="bad">
          {lost} acknowledged {lost === 1 ? 'write' : 'writes'} lost
        </strong>
      )}
      {earlier && <code>{earlier}</code>}
      {!members && <code>{request}</code>}
      {request !== '' && (
        <code class={`reply ${toneOf(answer)}`}>{answer?.replace(/^\(error\) /, '') ?? 'waiting…'}</code>
      )}
    </div>
  );
}

function toneOf(answer: string | null): string {
  if (parseRedirection(answer) !== null) return 'redirected';
  return answer?.startsWith('(error)') ? 'bad' : '';
}
