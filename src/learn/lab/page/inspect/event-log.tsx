/** The event log, newest first. Clicking an entry seeks to its time. */
import type { JSX } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import type { Mark } from '../../../playback/types.js';
import type { Lab } from '../lab.js';
import { momentText } from '../live/clock.js';
import { merged, sentenceOf, SHOWN_KINDS } from './sentence.js';

/** The maximum number of entries shown. To see older entries, the user rewinds the playback. */
const SHOWN = 100;

export function EventLog({ lab }: { lab: Lab }): JSX.Element {
  const [hasLog, setHasLog] = useState(false);
  const marks = lab.pastMarks;
  // Preact skips an element that it has already rendered.
  const entries = useMemo(() => <Entries lab={lab} marks={marks} hasLog={hasLog} />, [lab, marks, hasLog]);
  return (
    <section class="journal">
      <h2>Event log</h2>
      <label>
        <input type="checkbox" checked={hasLog} onChange={() => setHasLog(!hasLog)} />{' '}
        {lab.backend.capabilities.time ? 'include node logs' : 'include keyspace events, if enabled'}
      </label>
      {entries}
    </section>
  );
}

function Entries({ lab, marks, hasLog }: { lab: Lab; marks: readonly Mark[]; hasLog: boolean }): JSX.Element {
  const kinds = hasLog ? [...SHOWN_KINDS, 'log' as const] : SHOWN_KINDS;
  // Hide the entry "a command is entered on …" if the next entry shows the command itself.
  const isPreface = (at: number): boolean =>
    lab.backend.capabilities.time && marks[at]?.kind === 'deed' && marks[at + 1]?.kind === 'typed';
  const shown = marks.filter(({ kind }, at) => kinds.includes(kind) && !isPreface(at));
  const past = merged(shown, lab.backend.capabilities);
  return (
    <>
      {past.length === 0 && <p class="muted">No events yet.</p>}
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
    </>
  );
}

function Entry({ lab, mark }: { lab: Lab; mark: Mark }): JSX.Element {
  return (
    <button
      type="button"
      class="entry"
      disabled={!lab.backend.capabilities.time}
      onClick={() => lab.player.seek(mark.atMs)}
    >
      <time>{momentText(lab.backend.capabilities, mark.atMs)}</time>
      <span>{sentenceOf(mark, lab.scenario.exercise)}</span>
    </button>
  );
}
