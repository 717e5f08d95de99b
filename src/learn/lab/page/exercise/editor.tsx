/** The code of an exercise, and the buttons that act on it. */
import type { JSX, RefObject } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { CodeEditor, EditorListener } from './code-editor.js';
import type { ExerciseSession } from './session.js';

export function Editor({ session }: { session: ExerciseSession }): JSX.Element {
  const { isRunning, exercise, grader, source } = session;
  const host = useRef<HTMLDivElement>(null);
  const runButton = useRef<HTMLButtonElement>(null);
  const [syntaxError, setSyntaxError] = useState<string | null>(null);
  const { editor, failure } = useEditor(host, session, {
    onEdit: (draft) => session.edit(draft),
    onFocus: () => session.refresh(),
    onRun: () => session.run(),
    onEscape: () => runButton.current?.focus(),
    onCheck: setSyntaxError,
  });
  // Another tab has edited the code. This tab's version stays one Undo away.
  useLayoutEffect(() => editor?.replace(session.source, true), [editor, source]);
  const runOrStop = (): void => {
    if (isRunning) grader.stop();
    else session.run();
  };
  const startOver = (): void => {
    if (source !== exercise.starter && confirm('Replace your code with the starting function? Undo brings it back.'))
      editor?.replace(exercise.starter);
  };
  return (
    <>
      <div ref={host} class="editor" />
      {editor === null && <pre class="solution">{source}</pre>}
      {failure !== null && (
        <p class="bad" role="alert">
          Cannot load the editor. Check that the lab’s server is reachable, and reload the page. ({failure})
        </p>
      )}
      <small class={`editor-status ${syntaxError === null ? 'muted' : 'bad'}`} aria-live="polite">
        {syntaxError ?? (
          <span>
            <kbd>Ctrl</kbd> + <kbd>Enter</kbd> runs the code. <kbd>Esc</kbd> leaves the editor.
          </span>
        )}
      </small>
      {/* With `disabled`, a button would lose the focus after its last use. */}
      <div class="actions">
        <button ref={runButton} type="button" class={isRunning ? '' : 'main'} onClick={runOrStop}>
          {isRunning ? 'Stop' : 'Run'}
        </button>
        <button
          type="button"
          class="quiet"
          data-repeats
          aria-disabled={!editor?.canUndo}
          onClick={() => editor?.undo()}
        >
          Undo
        </button>
        <button type="button" class="quiet" aria-disabled={source === exercise.starter} onClick={startOver}>
          Start over
        </button>
      </div>
    </>
  );
}

interface Loaded {
  readonly editor: CodeEditor | null;
  readonly failure: string | null;
}

function useEditor(host: RefObject<HTMLElement | null>, session: ExerciseSession, listener: EditorListener): Loaded {
  const [loaded, setLoaded] = useState<Loaded>({ editor: null, failure: null });
  useLayoutEffect(() => {
    const lifetime = new AbortController();
    const { signal } = lifetime;
    addEventListener('storage', () => session.refresh(), { signal });
    import('./code-editor.js')
      .then(({ CodeEditor }) => {
        if (signal.aborted) return;
        const editor = new CodeEditor(host.current!, session.draft, listener);
        signal.onabort = () => editor.destroy();
        setLoaded({ editor, failure: null });
      })
      .catch((error: unknown) => setLoaded({ editor: null, failure: String(error) }));
    return () => lifetime.abort();
  }, [session]);
  useLayoutEffect(() => {
    // A student who returns from a replay has already read the task.
    if (session.report !== null) loaded.editor?.focus();
  }, [loaded, session]);
  return loaded;
}
