/** A redis-cli console for a node. The command history is part of the run, so rewinding hides later commands. */
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { Lab } from '../lab.js';
import { exchangesIn } from '../marks.js';

export function Console({ lab, node }: { lab: Lab; node: string }): JSX.Element | null {
  const [line, setLine] = useState('');
  const history = useRef<HTMLDivElement>(null);
  const past = exchangesIn(lab.pastMarks).filter(({ who }) => who === node);
  useEffect(() => {
    if (history.current) history.current.scrollTop = history.current.scrollHeight;
  }, [past.length]);
  const submit = (event: Event): void => {
    event.preventDefault();
    if (line.trim() !== '') void lab.act({ kind: 'type', node, line: line.trim() });
    setLine('');
  };
  if (!lab.can('type')) return null;
  return (
    <form class="console" onSubmit={submit}>
      <div class="talk" ref={history} role="log" aria-label={`Console of ${node}`}>
        {past.slice(-40).map(({ kind, text }, at) => (
          <pre key={`${at}`} class={kind}>
            {kind === 'typed' ? `${node}> ${text}` : text}
          </pre>
        ))}
      </div>
      <input
        type="text"
        placeholder={`${node}> CLUSTER INFO`}
        aria-label={`Command for ${node}`}
        autocomplete="off"
        autocapitalize="off"
        spellcheck={false}
        value={line}
        onInput={(event) => setLine(event.currentTarget.value)}
      />
    </form>
  );
}
