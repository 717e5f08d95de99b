/**
 * The dialog that explains a reason code. It shows a summary of the rule, a link to the Redis Cluster specification,
 * and the source code of the function that makes the decision, with the relevant line highlighted.
 */
import { createContext, type JSX } from 'preact';
import { useContext, useState } from 'preact/hooks';
import { type Decider, type Rule, RULES, SPECIFICATION, type Subject } from '../../rules/reasons.js';
import { Dialog } from '../dialog.js';

/** Injected at build time by scripts/rule-code.mjs. */
declare const RULE_CODE: Readonly<Record<Decider, { file: string; line: number; text: string }>>;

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
  const { file, line, text } = RULE_CODE[decider];
  return (
    <div class="rule-text">
      <p>{summary}</p>
      <p>
        <a href={`${SPECIFICATION}#${passage}`} target="_blank" rel="noreferrer">
          Redis Cluster specification: {labelOf(passage)}
        </a>
      </p>
      <h3>
        Source code <span class="muted">{`${file}:${line}`}</span>
      </h3>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: long lines must be scrollable with the keyboard */}
      <pre tabIndex={0}>
        {text.split('\n').map((one, at) => (
          <div key={`${at}`}>{gives(one, reason) ? <mark>{one}</mark> : one || ' '}</div>
        ))}
      </pre>
    </div>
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
