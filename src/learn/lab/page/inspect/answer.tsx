/**
 * Renders a CLUSTER EXPLAIN reply: the summary, the rule that applies, the remaining fields and the related nodes.
 * Empty fields are omitted. docs/learn/EXPLAIN.md documents the fields.
 */
import type { JSX } from 'preact';
import type { Answer, Fact, Question } from '../../../playback/types.js';
import type { Subject } from '../../rules/reasons.js';
import { RuleOf } from './rule.js';

type Facts = readonly Fact[];

const SUBJECTS: Readonly<Record<Question['about'], Subject>> = { cluster: 'service', node: 'health', slot: 'slot' };

/**
 * Reply fields that contain nested maps. Each entry names the rule table that explains the nested reason codes, and the
 * section heading.
 */
// biome-ignore format: a table
const PARTS: ReadonlyMap<string, readonly [subject: Subject, title: string]> = new Map([
  ['ailing',    ['health',    'Unhealthy nodes']],
  ['failover',  ['candidacy', 'Failover']],
  ['promotion', ['promotion', 'Promotion']],
  ['silent',    ['silence',   'Missing votes']],
  ['migration', ['migration', 'Replica migration']],
  ['votes',     ['vote',      'Recent votes']],
  ['vote',      ['vote',      'Last vote about this node']],
  ['reports',   ['health',    'Failure reports']],
  ['replicas',  ['replica',   'Replicas that could take over']],
]);

/** Reply fields that hold a single nested map instead of a list. */
const SINGLE = ['failover', 'promotion', 'migration'];

/** Fields that hold a one-word verdict, which is shown before the summary. */
const VERDICTS = ['state', 'health', 'verdict'];
/** Fields that are omitted from the field list, because the summary or the query already shows them. */
const SUMMARY_FIELDS = [...VERDICTS, 'reason', 'words', 'next', 'node', 'slot'];

export function AnswerText({ answer }: { answer: Answer }): JSX.Element {
  return (
    <div class="answer">
      <Explanation facts={answer.facts} subject={SUBJECTS[answer.question.about]} />
    </div>
  );
}

function Explanation({ facts, subject }: { facts: Facts; subject: Subject }): JSX.Element {
  const parts = facts.filter(({ name, value }) => PARTS.has(name) && isTable(value) && value.length > 0);
  return (
    <>
      <Sentence facts={facts} subject={subject} />
      <dl>
        {factsBeside(facts).map(({ name, value }) => (
          <div key={name}>
            <dt>{labelOf(name) || 'time'}</dt>
            <dd>{withUnit(name, value)}</dd>
          </div>
        ))}
      </dl>
      {parts.map(({ name, value }) => (
        <Part key={name} name={name} rows={value as readonly Facts[]} />
      ))}
    </>
  );
}

interface SentenceProps {
  readonly facts: Facts;
  readonly subject: Subject;
  readonly details?: string;
}

function Sentence({ facts, subject, details = '' }: SentenceProps): JSX.Element {
  const [words, reason] = [find(facts, 'words'), find(facts, 'reason')];
  const verdict = VERDICTS.map((name) => find(facts, name)).find((value) => value !== '');
  return (
    <>
      {words !== '' && (
        <p>
          {verdict !== undefined && <b class={verdict}>{verdict}: </b>}
          {words}
        </p>
      )}
      {details !== '' && <p class="muted">{details}</p>}
      {reason !== '' && <RuleOf key={reason} subject={subject} reason={reason} />}
    </>
  );
}

function Part({ name, rows }: { name: string; rows: readonly Facts[] }): JSX.Element {
  const [subject, title] = PARTS.get(name)!;
  return (
    <section>
      <h3>{title}</h3>
      {SINGLE.includes(name) ? (
        <Explanation facts={rows[0]!} subject={subject} />
      ) : (
        <Table rows={rows} subject={subject} />
      )}
    </section>
  );
}

/** Renders a table with one row per node. A row shows the node's name, then its summary and details. */
function Table({ rows, subject }: { rows: readonly Facts[]; subject: Subject }): JSX.Element {
  return (
    <table>
      <tbody>
        {rows.map(([who, ...facts]) => (
          <tr key={textOf(who!.value)}>
            <th scope="row">{textOf(who!.value)}</th>
            <td>
              <Sentence facts={facts} subject={subject} details={detailsOf(facts)} />
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

function detailsOf(facts: Facts): string {
  const details = factsBeside(facts).map(({ name, value }) => `${labelOf(name)} ${withUnit(name, value)}`);
  return details.join(', ').trim();
}

function factsBeside(facts: Facts): Facts {
  return facts.filter(({ name, value }) => !SUMMARY_FIELDS.includes(name) && !PARTS.has(name) && textOf(value) !== '');
}

function find(facts: Facts, name: string): string {
  return textOf(facts.find((fact) => fact.name === name)?.value ?? null);
}

function isTable(value: Fact['value']): value is readonly Facts[] {
  return Array.isArray(value) && typeof value[0] !== 'string';
}

/** Formats a field's value as text. Returns '' for null or an empty list. */
function textOf(value: Fact['value']): string {
  return value === null ? '' : Array.isArray(value) ? value.join(', ') : String(value);
}

function labelOf(name: string): string {
  return name === 'ms-ago' ? '' : name.replace(/-ms$/, '').replaceAll('-', ' ');
}

function withUnit(name: string, value: Fact['value']): string {
  if (name === 'ms-ago') return `${textOf(value)} ms ago`;
  return name.endsWith('-ms') ? `${textOf(value)} ms` : textOf(value);
}
