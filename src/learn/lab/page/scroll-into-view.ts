/**
 * Scrolls a panel into view when its content changes. On small screens the panels are taller than the window, so new
 * content would otherwise go unnoticed.
 */
import type { RefObject } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';

/**
 * Returns a ref for an element. Whenever `subject` changes to a value other than null, the page scrolls just enough to
 * show that element.
 */
export function useScrollIntoView(subject: string | null): RefObject<HTMLElement | null> {
  const box = useRef<HTMLElement>(null);
  useLayoutEffect(() => {
    if (subject !== null) box.current?.scrollIntoView({ block: 'nearest' });
  }, [subject]);
  return box;
}
