/** What `sextet status` and `sextet doctor` say about a live cluster. */
import type { JSX } from 'preact';
import type { Snapshot } from '../../../playback/types.js';

export function StatusPanel({ report }: Required<Pick<Snapshot, 'report'>>): JSX.Element {
  const { state, problems, findings } = report;
  return (
    <section class={`status ${state}`} aria-label="Status">
      <h2>Status: {state}</h2>
      {problems.length > 0 && (
        // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll the list
        <ul tabIndex={0} aria-label="Problems">
          {problems.map((problem) => (
            <li key={problem}>{problem}</li>
          ))}
        </ul>
      )}
      {findings.length > 0 && (
        <details>
          <summary>Advice from sextet doctor</summary>
          {findings.map(({ text, remedy }) => (
            <p key={text}>
              <b>{text}.</b> Fix: {remedy}.
            </p>
          ))}
        </details>
      )}
    </section>
  );
}
