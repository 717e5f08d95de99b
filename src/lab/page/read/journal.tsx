/**
 * The journal: all that mattered until now, the newest first. A click on an entry goes to its moment, so
 * one sees what led to it.
 */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Mark } from '../../../sim/playback/terms.js';
import type { Lab } from '../lab.js';
import { momentText } from '../time/moment.js';
import { sentenceOf, TOLD } from './sentence.js';

/** Enough for any class; the rest is reached by going back in time. */
const SHOWN = 100;

export function Journal({ lab }: { lab: Lab }): JSX.Element {
  const [hasLog, setHasLog] = useState(false);
  const kinds = hasLog ? [...TOLD, 'log' as const] : TOLD;
  // That somebody types goes without saying where the line follows.
  const isPreface = (at: number): boolean =>
    lab.spectacle.abilities.time && lab.marks[at]?.kind === 'deed' && lab.marks[at + 1]?.kind === 'typed';
  const past = lab.marks.filter(
    ({ kind, atMs }, at) => kinds.includes(kind) && !isPreface(at) && atMs <= lab.player.atMs,
  );
  return (
    <section class="journal">
      <h2>What happened</h2>
      <label>
        <input type="checkbox" checked={hasLog} onChange={() => setHasLog(!hasLog)} />{' '}
        {lab.spectacle.abilities.time ? 'with the logs of the nodes' : 'with keyspace events, if they are on'}
      </label>
      {past.length === 0 && <p class="muted">Nothing yet.</p>}
      <ol>
        {past
          .slice(-SHOWN)
          .reverse()
          .map((mark, at) => (
            <li key={`${past.length - at}`} class={mark.kind}>
              <Entry lab={lab} mark={mark} />
            </li>
          ))}
      </ol>
    </section>
  );
}

function Entry({ lab, mark }: { lab: Lab; mark: Mark }): JSX.Element {
  return (
    <button
      type="button"
      class="entry"
      disabled={!lab.spectacle.abilities.time}
      onClick={() => lab.player.seek(mark.atMs)}
    >
      <time>{momentText(mark.atMs)}</time>
      <span>{sentenceOf(mark)}</span>
    </button>
  );
}
