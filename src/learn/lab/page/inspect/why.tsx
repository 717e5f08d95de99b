/**
 * The "Why?" form, which runs CLUSTER EXPLAIN on a node. While playback is paused, the reply is refreshed whenever the
 * user seeks to another time. During playback the reply stays fixed, so that it can be read.
 */
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { Answer, Question } from '../../../playback/types.js';
import { useScrollIntoView } from '../scroll-into-view.js';
import type { Lab } from '../lab.js';
import { momentText } from '../live/clock.js';
import { AnswerText } from './answer.js';
import { ShowsRules } from './rule.js';

const LAST_SLOT = 16_383;

export function Why({ lab, node }: { lab: Lab; node: string }): JSX.Element {
  const [about, setAbout] = useState('');
  const [slot, setSlot] = useState(0);
  const asked = useAnswer(lab, questionOf(node, about, slot));
  const box = useScrollIntoView(asked?.key ?? null);
  return (
    <section ref={box} class="why" aria-label={`Ask ${node} why`}>
      <form onSubmit={(event) => event.preventDefault()}>
        <label>
          <b>Why?</b>
          <select value={about} onChange={(event) => setAbout(event.currentTarget.value)}>
            <option value="">Ask about…</option>
            <option value="cluster">The cluster state</option>
            <option value="slot">A slot</option>
            {lab.order
              .toSorted()
              .filter((other) => other !== node)
              .map((other) => (
                <option key={other} value={other}>
                  Node {other}
                </option>
              ))}
          </select>
        </label>
        {about === 'slot' && <SlotInput slot={slot} onSlot={setSlot} />}
      </form>
      <div aria-live="polite">
        {asked !== null && <p class="muted">{`${node} at ${momentText(lab.backend.capabilities, asked.atMs)}:`}</p>}
        {asked?.answer === null && <p>No reply. The node is down, or it does not know the selected node.</p>}
      </div>
      <ShowsRules.Provider value={lab.scenario.exercise === undefined}>
        {asked?.answer && <AnswerText answer={asked.answer} />}
      </ShowsRules.Provider>
    </section>
  );
}

function SlotInput({ slot, onSlot }: { slot: number; onSlot: (slot: number) => void }): JSX.Element {
  return (
    <input
      type="number"
      aria-label="Slot"
      min={0}
      max={LAST_SLOT}
      value={slot}
      onInput={({ currentTarget: input }) => {
        if (input.value !== '' && input.validity.valid) onSlot(input.valueAsNumber);
      }}
    />
  );
}

function questionOf(node: string, about: string, slot: number): Question | null {
  if (about === '') return null;
  if (about === 'cluster') return { about, node };
  return about === 'slot' ? { about, node, slot } : { about: 'node', node, other: about };
}

interface Asked {
  readonly key: string;
  readonly atMs: number;
  readonly answer: Answer | null;
}

/** Fetches the reply again whenever the paused time or the scenario changes. */
function useAnswer(lab: Lab, question: Question | null): Asked | null {
  const [asked, setAsked] = useState<Asked | null>(null);
  const key = JSON.stringify(question);
  const { atMs, isPlaying } = lab.player;
  useEffect(() => {
    if (question === null || (isPlaying && asked?.key === key)) return;
    let isWanted = true;
    const receive = (answer: Answer | null): void => {
      if (isWanted) setAsked({ key, atMs, answer });
    };
    lab.backend.ask(atMs, question).then(receive, (error: unknown) => lab.fail(error));
    return () => {
      isWanted = false;
    };
  }, [lab, key, isPlaying ? null : atMs, lab.scenario]);
  return asked?.key === key ? asked : null;
}
