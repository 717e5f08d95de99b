/** The report of the cluster check. `Report` is also its JSON form, which docs/CLI.md describes. */
import { counted } from '../../tools/user-error.js';
import type { Kind, Severity } from './kinds.js';

export interface Finding {
  /** The kind, the command and the patterns. It is also the rule that accepts the finding. */
  readonly id: string;
  readonly kind: Kind;
  readonly command: string;
  readonly patterns: readonly string[];
  count: number;
  readonly example: readonly { readonly key: string; readonly slot: number | null }[];
  readonly problem: string;
  readonly fix: string;
}

export interface Report {
  readonly commands: number;
  readonly errors: readonly Finding[];
  readonly notes: readonly Finding[];
  /** The occurrences that a rule has accepted. */
  readonly accepted: number;
  /** The occurrences that are not listed, because there were too many findings. */
  readonly omitted: number;
}

/** `acceptOption` returns the option that accepts a finding, in the caller's syntax. */
export function formatReport(report: Report, acceptOption: (id: string) => string): string {
  const { commands, errors, notes, accepted, omitted } = report;
  const first = errors[0] ?? notes[0];
  const totals = `${counted(errors.length, 'error', 'errors')} and ${counted(notes.length, 'note', 'notes')}`;
  const paragraphs = [
    `Cluster check: ${totals} in ${counted(commands, 'command', 'commands')}${accepted > 0 ? ` (${accepted} accepted)` : ''}.`,
    ...errors.map((finding) => formatFinding('error', finding)),
    ...notes.map((finding) => formatFinding('note', finding)),
  ];
  if (omitted > 0) paragraphs.push(`Not listed: ${omitted} more. Fix or accept some findings to see them.`);
  if (first !== undefined) paragraphs.push(`To accept a finding: ${acceptOption(first.id)}`);
  return paragraphs.join('\n\n');
}

function formatFinding(severity: Severity, { id, count, problem, example, fix }: Finding): string {
  const keys = example.map(({ key, slot }) => `"${key}" (${slot === null ? 'any slot' : `slot ${slot}`})`);
  return [
    `${severity}: ${id} (${counted(count, 'time', 'times')})`,
    problem,
    ...(keys.length > 0 ? [`Example: ${keys.join(', ')}`] : []),
    `Fix: ${fix}`,
  ].join('\n  ');
}
