/** The report of the cluster check. `Report` is also its JSON form, which docs/reference/CLI.md describes. */
import { counted } from '../../system/user-error.js';
import { EXACTLY } from './accept-rule.js';
import type { Advice } from './advice.js';
import type { Kind, Severity } from './kinds.js';

const MAX_SHOWN_CAUSES = 10;
const MAX_SHOWN_OTHERS = 4;

/** The findings with one ID, whatever their scripts or queued commands. */
export interface Summary {
  /** The kind, the command and the patterns. As a rule, it accepts these findings and possibly others. */
  readonly id: string;
  readonly kind: Kind;
  readonly command: string;
  readonly patterns: readonly string[];
  count: number;
  readonly example: readonly { readonly key: string; readonly slot: number | null }[];
  readonly problem: string;
  readonly fix: string;
}

export interface Finding extends Summary {
  /** The rule that accepts only this finding. */
  readonly rule: string;
  readonly queued: readonly string[];
  readonly script: { readonly name: string; summary: string | null } | null;
  readonly advice: readonly Advice[];
}

export interface Cause {
  readonly severity: Severity;
  readonly fix: string;
  readonly findings: readonly Finding[];
}

export interface Report {
  readonly commands: number;
  readonly errors: readonly Summary[];
  readonly notes: readonly Summary[];
  /** The occurrences that a rule has accepted. */
  readonly accepted: number;
  /** The occurrences that did not fit in `errors` and `notes`. */
  readonly omitted: number;
  readonly causes: readonly Cause[];
}

export function rulesOf({ causes }: Report): string[] {
  return findingsOf(causes).map(({ rule }) => rule);
}

export function totalCount(findings: readonly Summary[]): number {
  return findings.reduce((sum, { count }) => sum + count, 0);
}

function findingsOf(causes: readonly Cause[]): Finding[] {
  return causes.flatMap(({ findings }) => findings);
}

export function formatReport(report: Report): string {
  const { commands, causes, accepted } = report;
  const errors = causes.filter(({ severity }) => severity === 'error');
  const notes = causes.filter(({ severity }) => severity === 'note');
  const errorCount = findingsOf(errors).length;
  const headline =
    `Cluster check: ${counted(errorCount, 'error', 'errors')} and ${counted(findingsOf(notes).length, 'note', 'notes')}` +
    ` in ${counted(commands, 'command', 'commands')}${accepted > 0 ? ` (${accepted} accepted)` : ''}.` +
    (errorCount > 1 ? ` The errors have ${counted(errors.length, 'cause', 'causes')}.` : '');
  const shown = [errors, notes].flatMap((each) => each.slice(0, MAX_SHOWN_CAUSES));
  const paragraphs = [headline, ...shown.map(formatCause)];
  const rest = totalCount([...report.errors, ...report.notes]) + report.omitted - totalCount(findingsOf(shown));
  if (rest > 0)
    paragraphs.push(
      `Not listed: ${counted(rest, 'occurrence', 'occurrences')}. Fix or accept some findings to see more.`,
    );
  return paragraphs.join('\n\n');
}

function formatCause({ severity, fix, findings }: Cause): string {
  const first = findings[0]!;
  const keys = first.example.map(({ key, slot }) => `"${key}" (${slot === null ? 'any slot' : `slot ${slot}`})`);
  return [
    `${severity}: ${titleOf(first)}`,
    first.problem,
    ...(first.script?.summary ? [`Script: ${first.script.summary}`] : []),
    ...(keys.length > 0 ? [`Example: ${keys.join(', ')}`] : []),
    `Fix: ${fix.replace(' With a tag:', '\n  With a tag:')}`,
    ...formatOthers(findings),
  ].join('\n  ');
}

/** Prefers findings of different commands and scripts, because those are different places in the user's code. */
function formatOthers(findings: readonly Finding[]): string[] {
  if (findings.length === 1) return [];
  const calls = findings.map(({ rule }) => rule.split(' ', 3).join());
  const distinct = findings.filter((_, i) => calls.indexOf(calls[i]!) === i);
  const others = [...new Set([...distinct, ...findings])].slice(1);
  // Each of these commands needs its own change, so the cleanup of the tests must not hide the application's SCAN.
  const limit = Math.max(MAX_SHOWN_OTHERS, findings[0]!.kind === 'one-node' ? distinct.length - 1 : 0);
  return [
    `${others.length} more with this cause${others.length > limit ? ', such as' : ''}:`,
    ...others.slice(0, limit).map((each) => `  ${titleOf(each)} ${each.script?.summary ?? ''}`.trimEnd()),
  ];
}

function titleOf({ rule, count }: Finding): string {
  return `${rule.slice(EXACTLY.length + 1)} (${counted(count, 'time', 'times')})`;
}
