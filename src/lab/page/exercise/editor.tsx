/** A text area with line numbers. Tab moves the focus as everywhere else, so Enter does the indenting. */
import type { JSX } from 'preact';
import type { ExerciseSession } from './session.js';

const MIN_ROWS = 9;

export function Editor({ session }: { session: ExerciseSession }): JSX.Element {
  const { source } = session;
  const lines = source.split('\n');
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.key !== 'Enter' || event.isComposing) return;
    event.preventDefault();
    if (event.ctrlKey || event.metaKey) session.run();
    else breakLine(event.currentTarget as HTMLTextAreaElement);
  };
  return (
    <div class="editor">
      <pre aria-hidden="true">{lines.map((_, at) => at + 1).join('\n')}</pre>
      <textarea
        aria-label="Your code"
        // A student who returns from a replay has already read the task.
        autofocus={session.report !== null}
        value={source}
        rows={Math.max(MIN_ROWS, lines.length + 1)}
        wrap="off"
        spellcheck={false}
        autocapitalize="off"
        autocomplete="off"
        onInput={(event) => session.edit(event.currentTarget.value)}
        onKeyDown={onKeyDown}
      />
    </div>
  );
}

function breakLine({ value, selectionStart }: HTMLTextAreaElement): void {
  const line = value.slice(0, selectionStart).split('\n').at(-1)!;
  const indent = /^\s*/.exec(line)![0] + (/[{([]$/.test(line) ? '  ' : '');
  // This deprecated call is the only way to insert text that Undo can remove.
  document.execCommand('insertText', false, `\n${indent}`);
}
