/** The list of active faults, each with a button that clears it. Faults never clear by themselves. */
import type { JSX } from 'preact';
import type { Lab } from '../lab.js';
import { type Fault, faultsIn } from './faults.js';

export function FaultList({ lab }: { lab: Lab }): JSX.Element | null {
  const { snapshot } = lab;
  if (snapshot === null || (snapshot.report && !snapshot.report.deployment)) return null;
  const faults = faultsIn(snapshot);
  const others = snapshot.report?.deployment?.otherFaults ?? [];
  if (faults.length + others.length === 0) return null;
  return (
    <section class="troubles">
      <h2>Active faults</h2>
      <ul>
        {faults.map((fault) => (
          <Row key={fault.label} lab={lab} fault={fault} />
        ))}
        {others.map((label) => (
          <li key={label}>
            <span>{label}</span>
          </li>
        ))}
      </ul>
      {(faults.length > 1 || others.length > 0) && (
        <button type="button" onClick={() => void lab.clearFaults()}>
          Clear all faults
        </button>
      )}
    </section>
  );
}

function Row({ lab, fault: { label, fix, fixLabel } }: { lab: Lab; fault: Fault }): JSX.Element {
  return (
    <li>
      <span>{label}</span>
      {lab.can(fix[0]!.kind) && (
        <button type="button" aria-label={`${fixLabel}: ${label}`} onClick={() => void lab.act(...fix)}>
          {fixLabel}
        </button>
      )}
    </li>
  );
}
