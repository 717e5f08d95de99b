/**
 * The page layout: the diagram, the side panels and the time bar. On a phone they are stacked, and the time bar sticks
 * to the bottom.
 */
import type { JSX } from 'preact';
import { useLayoutEffect, useReducer } from 'preact/hooks';
import { findExercise } from '../../exercises/catalogue.js';
import { ClusterPanel } from './controls/cluster-panel.js';
import { NodePanel } from './controls/node-panel.js';
import { FaultList } from './controls/fault-list.js';
import { LinkPanel } from './controls/link-panel.js';
import { useScrollIntoView } from './scroll-into-view.js';
import { onKey } from './keys.js';
import type { Lab } from './lab.js';
import { KeyList } from './dialogs/key-list.js';
import { LessonList } from './dialogs/lessons.js';
import { NewRun } from './dialogs/new-run.js';
import { Share } from './dialogs/share.js';
import { ExerciseDialog } from './exercise/exercise-dialog.js';
import { ReplayHeadline } from './exercise/replay-headline.js';
import { Figures } from './story/figures.js';
import { Headline } from './story/headline.js';
import { Terms } from './story/terms.js';
import { Flights } from './inspect/flights.js';
import { EventLog } from './inspect/event-log.js';
import { PacketPanel } from './inspect/packet-panel.js';
import { StatusPanel } from './live/status-panel.js';
import { Stages } from './stage/stages.js';
import { Legend } from './stage/legend.js';
import { TimeBar } from './time/time-bar.js';

export function Page({ lab }: { lab: Lab }): JSX.Element {
  useChanges(lab);
  useSystemTheme(lab);
  useKeys(lab);
  const problem = useScrollIntoView(lab.problem);
  const exercise = findExercise(lab.scenario.exercise ?? '');
  document.documentElement.dataset.theme = lab.theme;
  return (
    <div class="page">
      <Head lab={lab} />
      <div class="room">
        <main>
          {exercise ? <ReplayHeadline lab={lab} exercise={exercise} /> : <Headline lab={lab} />}
          <Stages lab={lab} />
          <Figures lab={lab} />
          <Legend lab={lab} />
        </main>
        <aside>
          <div class="panels">
            {lab.problem !== null && (
              <section ref={problem} class="problem" role="alert">
                {lab.problem}
              </section>
            )}
            <FaultList lab={lab} />
            {lab.snapshot?.report && <StatusPanel report={lab.snapshot.report} />}
            <Selection lab={lab} />
            <Terms lab={lab} />
            <Flights lab={lab} />
          </div>
          <EventLog lab={lab} />
        </aside>
      </div>
      <TimeBar lab={lab} />
      <Window lab={lab} />
    </div>
  );
}

function Head({ lab }: { lab: Lab }): JSX.Element {
  const { home } = document.body.dataset;
  return (
    <header>
      <h1>
        {home === undefined ? (
          'sextet'
        ) : (
          <a href={home} title="Back to the manual">
            sextet
          </a>
        )}{' '}
        lab {!lab.backend.capabilities.time && <span class="live">Live</span>}
      </h1>
      {lab.backend.capabilities.time && (
        <>
          <button type="button" onClick={() => lab.show('lessons')}>
            Lessons
          </button>
          <button type="button" onClick={() => lab.show('new-run')}>
            New run
          </button>
          <button type="button" onClick={() => lab.show('share')}>
            Share
          </button>
        </>
      )}
      <button type="button" class="quiet" onClick={() => lab.switchTheme()}>
        {lab.theme === 'dark' ? 'Light' : 'Dark'}
      </button>
      <button type="button" class="quiet keys-button" onClick={() => lab.show('keys')}>
        Shortcuts
      </button>
    </header>
  );
}

function Selection({ lab }: { lab: Lab }): JSX.Element {
  const { selected } = lab;
  if (selected?.kind === 'node') return <NodePanel key={selected.node} lab={lab} name={selected.node} />;
  if (selected?.kind === 'way') return <LinkPanel lab={lab} from={selected.from} to={selected.to} />;
  if (selected?.kind === 'packet') return <PacketPanel lab={lab} id={selected.id} />;
  return <ClusterPanel lab={lab} />;
}

function Window({ lab }: { lab: Lab }): JSX.Element | null {
  const close = (): void => lab.show(null);
  if (lab.window === 'lessons') return <LessonList lab={lab} onClose={close} />;
  if (lab.window === 'exercise') return <ExerciseDialog lab={lab} session={lab.session!} />;
  if (lab.window === 'new-run') return <NewRun lab={lab} onClose={close} />;
  if (lab.window === 'share') return <Share lab={lab} onClose={close} />;
  return lab.window === 'keys' ? <KeyList lab={lab} onClose={close} /> : null;
}

function useChanges(lab: Lab): void {
  const [, redraw] = useReducer((count: number) => count + 1, 0);
  useLayoutEffect(() => lab.onChange(() => redraw(undefined)), [lab]);
}

function useKeys(lab: Lab): void {
  useLayoutEffect(() => {
    const listen = (event: KeyboardEvent): void => onKey(lab, event);
    addEventListener('keydown', listen);
    return () => removeEventListener('keydown', listen);
  }, [lab]);
}

/** Applies the system theme at startup and whenever it changes. */
function useSystemTheme(lab: Lab): void {
  useLayoutEffect(() => {
    const system = matchMedia('(prefers-color-scheme: dark)');
    const follow = (): void => {
      lab.theme = system.matches ? 'dark' : 'light';
      lab.changed();
    };
    follow();
    system.addEventListener('change', follow);
    return () => system.removeEventListener('change', follow);
  }, [lab]);
}
