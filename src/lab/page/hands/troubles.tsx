/** The list of active faults, each with a button that clears it. Faults never clear by themselves. */
import type { JSX } from 'preact';
import type { Lab } from '../lab.js';
import { type Trouble, troublesIn } from './trouble.js';

export function Troubles({ lab }: { lab: Lab }): JSX.Element | null {
  const troubles = lab.picture ? troublesIn(lab.picture) : [];
  if (troubles.length === 0) return null;
  return (
    <section class="troubles">
      <h2>Active faults</h2>
      <ul>
        {troubles.map((trouble) => (
          <Row key={trouble.words} lab={lab} trouble={trouble} />
        ))}
      </ul>
      {troubles.length > 1 && lab.spectacle.abilities.time && (
        <button type="button" onClick={() => void lab.act(...troubles.flatMap(({ cure }) => cure))}>
          Clear all faults
        </button>
      )}
    </section>
  );
}

function Row({ lab, trouble: { words, cure, cureWords } }: { lab: Lab; trouble: Trouble }): JSX.Element {
  return (
    <li>
      <span>{words}</span>
      {lab.can(cure[0]!.kind) && (
        <button type="button" aria-label={`${cureWords}: ${words}`} onClick={() => void lab.act(...cure)}>
          {cureWords}
        </button>
      )}
    </li>
  );
}
