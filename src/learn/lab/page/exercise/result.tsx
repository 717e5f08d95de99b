/** The progress and the verdict of an attempt. After a pass, it also shows sextet's rule. */
import type { JSX } from 'preact';
import type { Difference, Passed, SituationResult } from '../../../exercises/types.js';
import { LESSONS } from '../../../lessons/table.js';
import type { Report } from '../../grader.js';
import type { Lab } from '../lab.js';
import { useScrollIntoView } from '../scroll-into-view.js';
import { Prose } from './prose.js';
import type { ExerciseSession } from './session.js';

const SYMBOLS: Readonly<Record<SituationResult['status'], string>> = {
  passed: '✓',
  failed: '✕',
  running: '●',
  'not-run': '○',
};
const SHOWN_DIFFERENCES = 10;
const SOLVED_BEFORE = ['Solved.', 'You passed this exercise earlier. Run a passing answer again to see sextet’s rule.'];

export function Result({ lab, session }: { lab: Lab; session: ExerciseSession }): JSX.Element {
  const { report } = session;
  const box = useScrollIntoView(report && `${report.outcome} ${report.situations.length}`);
  const wasSolved = report === null && session.isSolved;
  const outcome = wasSolved ? 'passed' : report?.outcome;
  const [label, text] = report ? summaryOf(report) : wasSolved ? SOLVED_BEFORE : [];
  return (
    <>
      <section ref={box} class="result" data-outcome={outcome} aria-label="Result">
        <p role="status">
          <b>{label}</b> <span>{text}</span>
        </p>
        {report?.outcome === 'failed' && (
          <button type="button" class="main" onClick={() => void lab.playFailure(report)}>
            Play the run
          </button>
        )}
        {outcome === 'passed' && <NextLesson lab={lab} after={session.exercise.lesson} />}
        <ul>
          {report?.situations.map(({ title, status }) => (
            <li key={title} data-status={status}>
              <span role="img" aria-label={status.replace('-', ' ')}>
                {SYMBOLS[status]}
              </span>
              {title}
            </li>
          ))}
        </ul>
        {session.isOutdated && <small class="muted">You have changed the code since this run.</small>}
      </section>
      {session.output !== '' && (
        <label class="output">
          <b>Console output</b>
          <textarea readOnly rows={8} value={session.output} />
        </label>
      )}
      {report?.outcome === 'passed' && <Solution verdict={report} />}
    </>
  );
}

function summaryOf(report: Report): readonly [label: string, text: string] {
  const { length } = report.situations;
  const passed = report.situations.filter(({ status }) => status === 'passed').length;
  switch (report.outcome) {
    case 'running':
      return ['Running…', length === 0 ? 'Loading the grader.' : `Situation ${passed + 1} of ${length}.`];
    case 'passed':
      return ['Passed.', 'Your rule did no harm in these situations.'];
    case 'failed':
      return ['Not yet.', report.harm];
    case 'error':
      return ['Error.', report.message];
    case 'aborted':
      return ['No verdict.', report.message];
  }
}

function NextLesson({ lab, after }: { lab: Lab; after: string }): JSX.Element {
  const next = LESSONS[LESSONS.findIndex(({ name }) => name === after) + 1];
  const proceed = (): void => {
    lab.show(next ? null : 'lessons');
    if (next) void lab.startLesson(next);
  };
  return (
    <button type="button" class="main" onClick={proceed}>
      {next ? 'Next lesson' : 'All lessons'}
    </button>
  );
}

function Solution({ verdict: { solution, differences } }: { verdict: Passed }): JSX.Element {
  const { heading, url, summary } = solution.specification;
  return (
    <>
      <h3>sextet’s rule</h3>
      <pre class="solution">{solution.source}</pre>
      <p>
        <Prose text={summary} />
      </p>
      <a href={url} target="_blank" rel="noreferrer">
        Redis Cluster specification: {heading}
      </a>
      <h3>Differences</h3>
      <Differences differences={differences} />
    </>
  );
}

function Differences({ differences }: { differences: readonly Difference[] }): JSX.Element {
  if (differences.length === 0) return <p>Both rules gave the same answers in these situations.</p>;
  return (
    <table>
      <caption>
        These answers differ from sextet’s, but did no harm here.
        {differences.length > SHOWN_DIFFERENCES &&
          ` The first ${SHOWN_DIFFERENCES} of ${differences.length} are shown.`}
      </caption>
      <thead>
        <tr>
          <th>Inputs</th>
          <th>Yours</th>
          <th>sextet’s</th>
        </tr>
      </thead>
      <tbody>
        {differences.slice(0, SHOWN_DIFFERENCES).map(({ question, yours, ours }) => (
          <tr key={question}>
            <td>{question}</td>
            <td>{yours}</td>
            <td>{ours}</td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}
