/**
 * The dialog that explains a reason code. It shows a summary of the rule, a link to the Redis Cluster specification,
 * and the source code of the function that makes the decision, with the relevant line highlighted.
 */
import { createContext, type JSX } from 'preact';
import { useContext, useEffect, useState } from 'preact/hooks';
import { type Decider, type Rule, RULES, SPECIFICATION, type Subject } from '../../rules/reasons.js';
import { Dialog } from '../dialog.js';
import type { RuleSource } from './rule-sources.js';

/** False during an exercise, because the source code would give the solution away. */
export const ShowsRules = createContext(true);

export function RuleOf({ subject, reason }: { subject: Subject; reason: string }): JSX.Element | null {
  const [isOpen, setIsOpen] = useState(false);
  const rule = (RULES[subject] as Readonly<Record<string, Rule>>)[reason];
  const isShown = useContext(ShowsRules);
  if (rule === undefined || !isShown) return null;
  return (
    <>
      <button type="button" class="quiet rule" aria-haspopup="dialog" onClick={() => setIsOpen(true)}>
        Rule: <span>{labelOf(reason)}</span>
      </button>
      {isOpen && (
        <Dialog title={`Rule: ${labelOf(reason)}`} onClose={() => setIsOpen(false)}>
          <RuleText rule={rule} reason={reason} />
        </Dialog>
      )}
    </>
  );
}

function RuleText({ rule: [decider, passage, summary], reason }: { rule: Rule; reason: string }): JSX.Element {
  return (
    <div class="rule-text">
      <p>{summary}</p>
      <p>
        <a href={`${SPECIFICATION}#${passage}`} target="_blank" rel="noreferrer">
          Redis Cluster specification: {labelOf(passage)}
        </a>
      </p>
      <SourceCode decider={decider} reason={reason} />
    </div>
  );
}

function SourceCode({ decider, reason }: { decider: Decider; reason: string }): JSX.Element {
  const [source, setSource] = useState<RuleSource | string>('Loading the source code…');
  useEffect(() => {
    import('./rule-sources.js').then(
      ({ RULE_SOURCES }) => setSource(RULE_SOURCES[decider]),
      () => setSource('The source code could not be downloaded. Check the connection, and reload the page.'),
    );
  }, [decider]);
  if (typeof source === 'string') return <p class="muted">{source}</p>;
  const { file, line, text } = source;
  return (
    <>
      <h3>
        Source code <span class="muted">{`${file}:${line}`}</span>
      </h3>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: long lines must be scrollable with the keyboard */}
      <pre tabIndex={0}>
        {text.split('\n').map((one, at) => (
          <div key={`${at}`}>{gives(one, reason) ? <mark>{one}</mark> : one || ' '}</div>
        ))}
      </pre>
    </>
  );
}

/** Returns true if a source line produces this reason code, as in `why: 'already-voted'` or `granted: true`. */
function gives(line: string, reason: string): boolean {
  return line.includes(`'${reason}'`) || line.includes(`${reason}: true`);
}

/** Turns a hyphenated reason code or anchor into a label. */
function labelOf(name: string): string {
  return name.replaceAll('-', ' ');
}
