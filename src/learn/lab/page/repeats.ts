const BUTTON = 'button:not([data-repeats])';

/**
 * Makes a double click, or a held Enter key, press a button once. The repetition would kill a second primary, or hit
 * whatever button has replaced the first. A button that steps through something opts out with `data-repeats`.
 */
export function ignoreRepeats(): void {
  const onKeyDown = (event: KeyboardEvent): void => {
    // Enter in a field submits its form.
    if (event.repeat && event.key === 'Enter') ignoreOn(`${BUTTON}, form input`, event);
  };
  addEventListener('click', (event) => event.detail > 1 && ignoreOn(BUTTON, event), { capture: true });
  addEventListener('keydown', onKeyDown, { capture: true });
}

function ignoreOn(selector: string, event: Event): void {
  if (!(event.target instanceof Element) || event.target.closest(selector) === null) return;
  event.preventDefault();
  event.stopPropagation();
}
