/**
 * CodeMirror, set up for a short JavaScript function. The page downloads this file when an exercise opens.
 *
 * Tab indents once the student has clicked or typed in the editor. Until then it moves the focus, so that tabbing
 * through the dialog does not change the code.
 */
import {
  defaultKeymap,
  history,
  historyField,
  historyKeymap,
  indentWithTab,
  isolateHistory,
  undo,
  undoDepth,
} from '@codemirror/commands';
import { javascriptLanguage } from '@codemirror/lang-javascript';
import { bracketMatching, indentOnInput, syntaxHighlighting } from '@codemirror/language';
import { type Diagnostic, linter } from '@codemirror/lint';
import { Annotation, EditorState, type Extension } from '@codemirror/state';
import { EditorView, keymap, lineNumbers } from '@codemirror/view';
import type { Draft } from '../story/course-progress.js';
import { HIGHLIGHTS, THEME } from './code-style.js';

export interface EditorListener {
  onEdit(draft: Draft): void;
  onFocus(): void;
  onRun(): void;
  onEscape(): void;
  /** Called after a pause in typing, with the position of the first syntax error, or null if there is none. */
  onCheck(error: string | null): void;
}

/** A burst of typing is one step. The history is stored with every edit, so it must stay small. */
const UNDO_STEPS = 300;
/** A longer text is not repeated in its stored history, which would be too large to keep. Its length identifies it. */
const MAX_REPEATED_LENGTH = 50_000;
/** Stands for "until the next key" in `setTabFocusMode`. */
const ONE_DAY_MS = 86_400_000;

/** Marks a change that is already stored. Storing it again could overwrite a newer edit of the tab that made it. */
const alreadyStored = Annotation.define<boolean>();

export class CodeEditor {
  private readonly view: EditorView;

  /** In a shadow root, CodeMirror needs no `<style>` element, which the page's Content-Security-Policy forbids. */
  constructor(host: HTMLElement, draft: Draft, listener: EditorListener) {
    const root = host.shadowRoot ?? host.attachShadow({ mode: 'open' });
    this.view = new EditorView({ root, parent: root, state: stateOf(draft, extensionsFor(listener)) });
    // Another tab may have stored the code between the reads of the code and its history.
    this.replace(draft.source, true);
  }

  get canUndo(): boolean {
    return undoDepth(this.view.state) > 0;
  }

  undo(): void {
    undo(this.view);
  }

  /** Replaces the code in one step that Undo takes back. */
  replace(source: string, isStored = false): void {
    const { state } = this.view;
    const insert = state.toText(source);
    if (insert.eq(state.doc)) return;
    const annotations = [isolateHistory.of('full'), alreadyStored.of(isStored)];
    this.view.dispatch({ changes: { from: 0, to: state.doc.length, insert }, annotations });
  }

  focus(): void {
    this.view.focus();
  }

  destroy(): void {
    this.view.destroy();
  }
}

function draftOf(state: EditorState): Draft {
  const json = state.toJSON({ history: historyField });
  const source: string = json.doc;
  const stored = source.length > MAX_REPEATED_LENGTH ? { ...json, doc: undefined, length: source.length } : json;
  return { source, history: JSON.stringify(stored) };
}

function stateOf({ source, history: stored }: Draft, extensions: Extension): EditorState {
  const json = stored === null ? {} : JSON.parse(stored);
  if (json.length === source.length) json.doc = source;
  if (json.doc === undefined) return EditorState.create({ doc: source, extensions });
  return EditorState.fromJSON(json, { extensions }, { history: historyField });
}

function extensionsFor({ onEdit, onFocus, onRun, onEscape, onCheck }: EditorListener): Extension {
  const handled = (action: () => void) => (): boolean => {
    action();
    return true;
  };
  return [
    javascriptLanguage,
    history({ minDepth: UNDO_STEPS }),
    lineNumbers(),
    indentOnInput(),
    bracketMatching(),
    syntaxHighlighting(HIGHLIGHTS),
    THEME,
    linter(({ state }) => {
      const error = firstSyntaxError(state);
      onCheck(error?.message ?? null);
      return error ? [error] : [];
    }),
    keymap.of([
      { key: 'Ctrl-Enter', run: handled(onRun) },
      { key: 'Meta-Enter', run: handled(onRun) },
      { key: 'Escape', run: handled(onEscape) },
      indentWithTab,
      ...defaultKeymap,
      ...historyKeymap,
    ]),
    EditorView.contentAttributes.of({ 'aria-label': 'Your code', tabindex: '0' }),
    EditorView.domEventObservers({
      focus(_, view): void {
        view.setTabFocusMode(ONE_DAY_MS);
        onFocus();
      },
      click: (_, view) => view.setTabFocusMode(false),
    }),
    EditorView.updateListener.of(({ state, transactions }) => {
      if (transactions.some((one) => one.docChanged && !one.annotation(alreadyStored))) onEdit(draftOf(state));
    }),
  ];
}

/** The editor's parser is more lenient than the browser's, which only the grader may use. */
function firstSyntaxError({ doc }: EditorState): Diagnostic | null {
  const cursor = javascriptLanguage.parser.parse(doc.toString()).cursor();
  while (!cursor.type.isError) if (!cursor.next()) return null;
  // An unclosed bracket is noticed at the very end, which may be an empty line.
  const from = Math.min(cursor.from, doc.toString().trimEnd().length);
  const line = doc.lineAt(from);
  const message = `Syntax error at line ${line.number}, column ${from - line.from + 1}.`;
  return { from, to: Math.min(Math.max(from + 1, cursor.to), line.to), severity: 'error', message };
}
