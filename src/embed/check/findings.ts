/** Collects and counts the findings of one server's cluster check, across its restarts and restores. */
import { readAcceptFile } from './accept-file.js';
import { type AcceptRule, exactRuleOf, parseAcceptRule } from './accept-rule.js';
import { adviceFor } from './advice.js';
import { causesOf, type Entry, entryOf, findingOf, summaryOf } from './causes.js';
import { KeyGroup, KeyGroups } from './hash-tag.js';
import { type Kind, KINDS, type Occurrence } from './kinds.js';
import { type Summary, formatReport, type Report, rulesOf, totalCount } from './report.js';

/** The limit applies to each kind, so that one kind cannot crowd out another. */
const MAX_FINDINGS = 2000;
const MAX_IDS = 100;

export interface Verdict {
  readonly hasErrors: boolean;
  readonly text: string;
}

export class Findings {
  commandCount = 0;
  private acceptedCount = 0;
  private omittedCount = 0;
  private readonly entries = { error: new Map<string, Entry>(), note: new Map<string, Entry>() };
  private readonly countByKind = new Map<Kind, number>();
  /** Each note is shown only once, even if another script repeats it. */
  private readonly takenNoteIds = new Set<string>();
  /** These outlive a report, so that the tag for one test also suits the tests before it. */
  private readonly keyGroups = new KeyGroups();
  private readonly rules: readonly AcceptRule[];

  constructor(accept: readonly string[] = [], acceptFile?: string) {
    this.rules = [...accept, ...(acceptFile === undefined ? [] : readAcceptFile(acceptFile))].map(parseAcceptRule);
  }

  add(occurrence: Occurrence): void {
    const rule = exactRuleOf(occurrence);
    if (this.rules.some((accepts) => accepts(occurrence, rule))) return void this.acceptedCount++;
    const { kind, keys, usedKeys = [] } = occurrence;
    const entries = this.entries[KINDS[kind].severity];
    if (!entries.has(rule)) {
      const count = this.countByKind.get(kind) ?? 0;
      if (count === MAX_FINDINGS) return void this.omittedCount++;
      this.countByKind.set(kind, count + 1);
      entries.set(rule, entryOf(occurrence, rule, adviceFor(occurrence).includes('tag') ? new KeyGroup() : null));
    }
    const { finding, group } = entries.get(rule)!;
    finding.count++;
    if (finding.script) finding.script.summary ??= summaryOf(occurrence.script?.code); // unknown after NOSCRIPT
    if (group !== null)
      this.keyGroups.connect(
        group,
        [...keys, ...usedKeys].map(({ name }) => name),
      );
  }

  /** Returns what has been found since the previous call. */
  takeReport(): Report {
    const { error, note } = this.entries;
    const errorEntries = [...error.values()];
    const noteEntries = [...note.values()].filter(({ finding }) => !this.takenNoteIds.has(finding.id));
    const [errors, notes] = [mergeById(errorEntries).sort((a, b) => b.count - a.count), mergeById(noteEntries)];
    const report = {
      commands: this.commandCount,
      errors: errors.slice(0, MAX_IDS),
      notes: notes.slice(0, MAX_IDS),
      accepted: this.acceptedCount,
      omitted: this.omittedCount + totalCount([...errors.slice(MAX_IDS), ...notes.slice(MAX_IDS)]),
      causes: [...causesOf(errorEntries), ...causesOf(noteEntries)],
    };
    for (const { kind } of errors) this.countByKind.delete(kind);
    error.clear();
    for (const { id } of notes) this.takenNoteIds.add(id);
    this.commandCount = this.acceptedCount = this.omittedCount = 0;
    return report;
  }

  /** Takes the report as text for a test runner. Returns null if there is nothing to show. */
  takeVerdict(): Verdict | null {
    const report = this.takeReport();
    const rules = rulesOf(report);
    if (rules.length === 0) return null;
    const ofErrors = rulesOf({ ...report, causes: report.causes.filter(({ severity }) => severity === 'error') });
    const paragraphs = [
      formatReport(report),
      ...(ofErrors.length > 1 ? [['The rules for all these errors:', ...ofErrors].join('\n  ')] : []),
      `To accept a finding: checkCluster: { accept: ["${rules[0]}"] }`,
    ];
    return { hasErrors: report.errors.length > 0, text: paragraphs.join('\n\n') };
  }
}

function mergeById(entries: readonly Entry[]): Summary[] {
  const byId = new Map<string, Summary>();
  for (const { id, kind, command, patterns, count, example, problem, fix } of entries.map(findingOf)) {
    const known = byId.get(id);
    if (known !== undefined) known.count += count;
    else byId.set(id, { id, kind, command, patterns, count, example, problem, fix });
  }
  return [...byId.values()];
}
