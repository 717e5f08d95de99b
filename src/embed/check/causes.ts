/** Groups findings by cause: the findings of one cause have one fix. */
import { displayText } from '../../base/text.js';
import { ADVICE, type Advice, adviceFor, commonAdvice } from './advice.js';
import type { KeyGroup } from './hash-tag.js';
import { patternsOf, shapeOf } from './key-patterns.js';
import { type Key, KINDS, type Occurrence, type ServiceRule } from './kinds.js';
import type { Cause, Finding } from './report.js';
import { summarizeScript } from './script-summary.js';

const MAX_SHOWN_BYTES = 100;

/** A finding while the check runs. Its fix is not known yet, because later commands can change the tag. */
export interface Entry {
  readonly finding: Omit<Finding, 'fix'>;
  readonly pair: readonly Key[];
  /** Null unless the advice is a hash tag. */
  readonly group: KeyGroup | null;
  readonly serviceRule: ServiceRule | undefined;
}

export function entryOf(occurrence: Occurrence, rule: string, group: KeyGroup | null): Entry {
  const { kind, command, keys, usedKeys = [], queued = [], script, serviceRule } = occurrence;
  const patterns = patternsOf(keys);
  const pair = [keys[0], [...keys, ...usedKeys].find(({ slot }) => slot !== keys[0]!.slot)].filter(
    (key) => key !== undefined,
  );
  const finding = {
    id: [kind, command, ...patterns].join(' '),
    rule,
    kind,
    command,
    queued,
    script: script ? { name: script.name, summary: summaryOf(script.code) } : null,
    patterns,
    count: 0,
    example: pair.map(({ name, slot }) => ({ key: shown(name), slot })),
    problem: serviceRule?.problem ?? KINDS[kind].problem,
    advice: adviceFor(occurrence),
  };
  return { finding, pair, group, serviceRule };
}

export function summaryOf(code: Buffer | undefined): string | null {
  const summary = code && summarizeScript(code);
  return summary ? shown(summary) : null;
}

/** The cause with the most findings comes first, and within a cause the most frequent finding. */
export function causesOf(entries: readonly Entry[]): Cause[] {
  const causes = connectedSets(entries, linksOf).map((members): Cause => {
    const first = members.sort((a, b) => b.finding.count - a.finding.count)[0]!;
    return {
      severity: KINDS[first.finding.kind].severity,
      fix: fixOf(first, commonAdvice(members.map(({ finding }) => finding.advice))),
      findings: members.map(findingOf),
    };
  });
  return causes.sort((a, b) => b.findings.length - a.findings.length || b.findings[0]!.count - a.findings[0]!.count);
}

export function findingOf(entry: Entry): Finding {
  return { ...entry.finding, fix: fixOf(entry, entry.finding.advice) };
}

/** Findings that share a link have the same cause. */
function linksOf({ finding: { kind, queued, script }, pair, group, serviceRule }: Entry): unknown[] {
  if (serviceRule !== undefined) return [`${kind} ${serviceRule.name}`];
  if (group === null) return [kind];
  // Two queues of one library share no key, but they have the same namespace or code, and need the same change.
  const scheme = group.suggestTag()?.schemeId;
  const namespace = shapeOf(pair[0]?.name.split(':')[0] ?? '');
  const code = script?.name ?? queued.join();
  return [group.root, `${scheme} keys ${namespace}`, ...(code === '' ? [] : [`${scheme} code ${code}`])];
}

function connectedSets<T>(items: readonly T[], linksOfItem: (item: T) => unknown[]): T[][] {
  const byLink = new Map<unknown, T[]>();
  for (const item of items)
    for (const link of linksOfItem(item)) {
      if (!byLink.has(link)) byLink.set(link, []);
      byLink.get(link)!.push(item);
    }
  const unvisited = new Set(items);
  return items.flatMap((item) => {
    if (!unvisited.delete(item)) return [];
    const members = [item];
    for (const member of members)
      for (const link of linksOfItem(member))
        members.push(
          ...byLink
            .get(link)!
            .splice(0)
            .filter((other) => unvisited.delete(other)),
        );
    return [members];
  });
}

function fixOf({ pair, group, serviceRule }: Entry, advice: readonly Advice[]): string {
  if (serviceRule !== undefined) return serviceRule.cure;
  const text = advice.map((each) => ADVICE[each]).join(' ');
  const tag = pair.length < 2 ? null : group?.suggestTag();
  if (!tag) return text;
  const tagged = pair.map(({ name }) => shown(tag.apply(name))).join('", "');
  return `${text} With a tag: "${tagged}".${tag.hasIdentifier ? '' : ' All keys with this tag share one node.'}`;
}

function shown(name: string): string {
  const text = displayText(name.slice(0, MAX_SHOWN_BYTES).replace(/["\\]/g, '\\$&'));
  // `displayText` leaves line breaks and invisible format characters.
  const escaped = text.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, (each) =>
    Buffer.from(each).toString('hex').replace(/../g, '\\x$&'),
  );
  return name.length > MAX_SHOWN_BYTES ? `${escaped}...` : escaped;
}
