/** What `sextet status` and `sextet doctor` say about a live cluster. */
import type { JSX } from 'preact';
import type { LiveReport } from '../../../sim/playback/live-report.js';

export function StatusPanel({ report: { state, problems, findings } }: { report: LiveReport }): JSX.Element {
  return (
    <section class={`status ${state}`} aria-label="Status">
      <h2>Status: {state}</h2>
      {problems.length > 0 && (
        <ul tabIndex={0} aria-label="Problems">
          {problems.map((problem) => (
            <li key={problem}>{problem}</li>
          ))}
        </ul>
      )}
      {findings.length > 0 && (
        <details>
          <summary>Advice from sextet doctor</summary>
          {findings.map(({ at, what, remedy }) => (
            <p key={`${at} ${what}`}>
              <b>{`${at.join(', ')} ${what}.`}</b> Fix: {remedy}.
            </p>
          ))}
        </details>
      )}
    </section>
  );
}
