/** A redis-cli console for a node. Its transcript is part of the run, so rewinding hides later commands. */
import type { JSX } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Lab } from '../lab.js';
import { exchangesIn } from '../marks.js';

const typed = new WeakMap<Lab, string[]>();

/** The user's commands on all nodes, newest first. They outlive a rewind, after which a typo is usually corrected. */
function typedBy(lab: Lab): string[] {
  return typed.get(lab) ?? typed.set(lab, []).get(lab)!;
}

export function Console({ lab, node }: { lab: Lab; node: string }): JSX.Element | null {
  const [line, setLine] = useState('');
  const transcript = useRef<HTMLDivElement>(null);
  const recall = useRecall(typedBy(lab), line, setLine);
  const past = exchangesIn(lab.pastMarks).filter(({ who }) => who === node);
  useLayoutEffect(() => {
    if (transcript.current === null) return;
    transcript.current.scrollTop = transcript.current.scrollHeight;
    // A reply makes the console taller. Scrolling at other times would take the panel's controls from under the mouse.
    const form = transcript.current.parentElement!;
    if (form.matches(':focus-within')) form.scrollIntoView({ block: 'nearest' });
  }, [past.length]);
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    setLine('');
    if (line.trim() === '') return;
    typedBy(lab).unshift(line.trim());
    if (!(await lab.act({ kind: 'type', node, line: line.trim() }))) setLine((next) => next || line);
  };
  if (!lab.can('type')) return null;
  return (
    <form class="console" onSubmit={submit}>
      <div
        class="talk"
        ref={transcript}
        tabIndex={past.length > 0 ? 0 : -1}
        role="log"
        aria-label={`Console of ${node}`}
      >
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
        onKeyDown={recall}
      />
    </form>
  );
}

/** Up and Down go through earlier commands. Down from the newest one restores the unfinished line. */
function useRecall(earlier: string[], line: string, setLine: (line: string) => void): (event: KeyboardEvent) => void {
  const recalled = useRef({ lines: [''], at: 0 });
  return (event) => {
    const step = { ArrowUp: 1, ArrowDown: -1 }[event.key];
    if (step === undefined || event.isComposing) return;
    event.preventDefault();
    const { lines, at } = recalled.current;
    const from = at > 0 && lines[at] === line ? { lines, at } : { lines: [line, ...new Set(earlier)], at: 0 };
    recalled.current = { ...from, at: Math.max(0, Math.min(from.at + step, from.lines.length - 1)) };
    setLine(from.lines[recalled.current.at]!);
  };
}
