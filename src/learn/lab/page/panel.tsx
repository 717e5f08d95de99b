/** The frame of a side panel: a title, a subtitle and a close button. */
import type { ComponentChildren, JSX } from 'preact';
import { useScrollIntoView } from './scroll-into-view.js';

interface PanelProps {
  readonly title: string;
  readonly aside?: string;
  readonly onClose: () => void;
  readonly children: ComponentChildren;
}

export function Panel({ title, aside, onClose, children }: PanelProps): JSX.Element {
  const box = useScrollIntoView(title);
  return (
    <section ref={box} aria-label={title}>
      <h2>
        {title} {aside !== undefined && <span class="muted">{aside}</span>}
        <button type="button" class="quiet" aria-label="Close" onClick={onClose}>
          <svg viewBox="0 0 12 12" width="12" height="12" aria-hidden="true">
            <path d="M1 1L11 11M11 1L1 11" stroke="currentColor" stroke-width="2" />
          </svg>
        </button>
      </h2>
      {children}
    </section>
  );
}
