import type { JSX } from 'preact';

/** Renders a text of the exercise catalogue, in which backticks enclose code. */
export function Prose({ text }: { text: string }): JSX.Element {
  return <>{text.split('`').map((part, at) => (at % 2 === 1 ? <code key={`${at}`}>{part}</code> : part))}</>;
}
