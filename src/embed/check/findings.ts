/** Groups and counts the findings of one server's cluster check, across its restarts and restores. */
import { displayText } from '../../base/text.js';
import { type AcceptRule, parseAcceptRule } from './accept-rule.js';
import { suggestHashTag } from './hash-tag.js';
import { patternsOf } from './key-patterns.js';
import { fixOf, type Key, KINDS, type Occurrence } from './kinds.js';
import { type Finding, formatReport, type Report } from './report.js';

/** The limit applies to each severity, so that notes cannot crowd out errors. */
const MAX_FINDINGS = 100;
const MAX_SHOWN_BYTES = 100;

export interface Verdict {
  readonly hasErrors: boolean;
  readonly text: string;
}

export class Findings {
  commandCount = 0;
  private acceptedCount = 0;
  private omittedCount = 0;
  private readonly groups = { error: new Map<string, Finding>(), note: new Map<string, Finding>() };
  /** Notes stay in their group after they have been taken, so that each is shown only once. */
  private takenNoteCount = 0;
  private readonly rules: readonly AcceptRule[];

  constructor(accept: readonly string[] = []) {
    this.rules = accept.map(parseAcceptRule);
  }

  add(occurrence: Occurrence): void {
    if (this.rules.some((accepts) => accepts(occurrence))) return void this.acceptedCount++;
    const { kind, command, keys } = occurrence;
    const { severity, problem } = KINDS[kind];
    const patterns = patternsOf(keys);
    const id = [kind, command, ...patterns].join(' ');
    const group = this.groups[severity];
    const known = group.get(id);
    if (known !== undefined) known.count++;
    else if (group.size === MAX_FINDINGS) this.omittedCount++;
    else {
      const pair = examplePair(keys);
      const example = pair.map(({ name, slot }) => ({ key: shown(name), slot }));
      const hint = kind === 'sort-pattern' || kind === 'database' ? '' : hashTagHint(keys, pair);
      group.set(id, { id, kind, command, patterns, count: 1, example, problem, fix: fixOf(occurrence) + hint });
    }
  }

  /** Returns what has been found since the previous call. */
  takeReport(): Report {
    const { error, note } = this.groups;
    const report = {
      commands: this.commandCount,
      errors: [...error.values()].sort((a, b) => b.count - a.count),
      notes: [...note.values()].slice(this.takenNoteCount),
      accepted: this.acceptedCount,
      omitted: this.omittedCount,
    };
    error.clear();
    this.takenNoteCount = note.size;
    this.commandCount = this.acceptedCount = this.omittedCount = 0;
    return report;
  }

  /** Takes the report as text for a test runner. Returns null if there is nothing to show. */
  takeVerdict(): Verdict | null {
    const report = this.takeReport();
    if (report.errors.length + report.notes.length === 0) return null;
    const text = formatReport(report, (id) => `checkCluster: { accept: ["${id}"] }`);
    return { hasErrors: report.errors.length > 0, text };
  }
}

/** The first key, and the first one in another slot. */
function examplePair(keys: readonly Key[]): Key[] {
  return [keys[0], keys.find(({ slot }) => slot !== keys[0]!.slot)].filter((key) => key !== undefined);
}

function hashTagHint(keys: readonly Key[], pair: readonly Key[]): string {
  const tag = pair.length < 2 ? null : suggestHashTag(keys.map(({ name }) => name));
  if (tag === null) return '';
  const tagged = pair.map(({ name }) => shown(tag.apply(name)));
  return ` With a tag: "${tagged.join('", "')}".${tag.hasIdentifier ? '' : ' All keys with this tag share one node.'}`;
}

function shown(name: string): string {
  const text = displayText(name.slice(0, MAX_SHOWN_BYTES).replace(/["\\]/g, '\\$&'));
  // `displayText` leaves line breaks and invisible format characters.
  const escaped = text.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, (each) =>
    Buffer.from(each).toString('hex').replace(/../g, '\\x$&'),
  );
  return name.length > MAX_SHOWN_BYTES ? `${escaped}...` : escaped;
}
