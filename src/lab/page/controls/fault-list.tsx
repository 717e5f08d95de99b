/** The list of active faults, each with a button that clears it. Faults never clear by themselves. */
import type { JSX } from 'preact';
import type { Lab } from '../lab.js';
import { type Fault, faultsIn } from './faults.js';

export function FaultList({ lab }: { lab: Lab }): JSX.Element | null {
  const faults = lab.snapshot ? faultsIn(lab.snapshot) : [];
  if (faults.length === 0) return null;
  return (
    <section class="troubles">
      <h2>Active faults</h2>
      <ul>
        {faults.map((fault) => (
          <Row key={fault.label} lab={lab} fault={fault} />
        ))}
      </ul>
      {faults.length > 1 && lab.backend.capabilities.time && (
        <button type="button" onClick={() => void lab.act(...faults.flatMap(({ fix }) => fix))}>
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
