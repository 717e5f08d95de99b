/**
 * The dialog that lists the keyboard shortcuts. The digit keys, which select nodes in name order, are not in the
 * shortcut table in keys.ts, so their row is added here.
 */
import type { JSX } from 'preact';
import { Dialog } from '../dialog.js';
import { keysOf } from '../keys.js';
import type { Lab } from '../lab.js';

export function KeyList({ lab, onClose }: { lab: Lab; onClose: () => void }): JSX.Element {
  const rows = [
    ...keysOf(lab).map(([, name, description]) => [name, description] as const),
    ['1 … 9', 'select a node'] as const,
  ];
  return (
    <Dialog title="Keyboard shortcuts" onClose={onClose}>
      <dl class="keys">
        {rows.map(([name, description]) => (
          <div key={name}>
            <dt>
              <kbd>{name}</kbd>
            </dt>
            <dd>{description}</dd>
          </div>
        ))}
      </dl>
    </Dialog>
  );
}
