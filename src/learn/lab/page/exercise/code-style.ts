/** The look of the code editor. The colours are the variables of page.css, so they follow the theme. */
import { HighlightStyle } from '@codemirror/language';
import { EditorView } from '@codemirror/view';
import { tags } from '@lezer/highlight';

export const HIGHLIGHTS = HighlightStyle.define([
  { tag: tags.keyword, color: 'var(--election)' },
  { tag: [tags.string, tags.regexp], color: 'var(--clients)' },
  { tag: [tags.number, tags.bool, tags.null], color: 'var(--warn)' },
  { tag: tags.comment, color: 'var(--muted)', fontStyle: 'italic' },
  { tag: tags.definition(tags.variableName), color: 'var(--accent)' },
]);

export const THEME = EditorView.theme({
  '&.cm-focused': { outline: 'none' },
  '.cm-scroller': { font: 'inherit' },
  '.cm-content, .cm-gutter': { minHeight: '13rem' },
  '.cm-content': { padding: '0.6rem 0', caretColor: 'var(--ink)' },
  '.cm-gutters': { borderColor: 'var(--line)', background: 'var(--surface)', color: 'var(--muted)' },
  '.cm-tooltip': { borderColor: 'var(--line)', background: 'var(--surface)' },
});
