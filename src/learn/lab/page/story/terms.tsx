/** The definitions of the terms that the current lesson introduces. */
import type { JSX } from 'preact';
import type { Lab } from '../lab.js';

export function Terms({ lab: { lesson } }: { lab: Lab }): JSX.Element | null {
  if (lesson === undefined || lesson.terms.length === 0) return null;
  return (
    <section class="terms">
      <h2>Terms in this lesson</h2>
      <dl>
        {lesson.terms.map(({ term, definition }) => (
          <div key={term}>
            <dt>{term}</dt>
            <dd>{definition}</dd>
          </div>
        ))}
      </dl>
    </section>
  );
}
