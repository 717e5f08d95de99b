/** Decides which counts keep growing. */
import { type Group, RESOURCES, type Resource, type Usage } from './usage.js';

export interface Growth extends Omit<Group, 'count'> {
  readonly counts: readonly number[];
}

/** The first runs may fill pools and caches, so the samples start after two fifths of the runs. */
export function sampledRuns(runs: number): number[] {
  return [2, 3, 4, 5].map((fifths) => Math.round((runs * fifths) / 5));
}

/** Returns the groups whose count rose from each sample to the next. */
export function growthIn(samples: readonly Usage[]): Growth[] {
  return (Object.keys(RESOURCES) as Resource[]).flatMap((resource) => {
    const byPattern = new Map<string, Growth & { counts: number[] }>();
    for (const [i, { groups }] of samples.entries())
      for (const { count, ...group } of groups.values()) {
        if (group.resource !== resource) continue;
        if (!byPattern.has(group.pattern)) byPattern.set(group.pattern, { ...group, counts: samples.map(() => 0) });
        byPattern.get(group.pattern)!.counts[i] = count;
      }
    const all = [...byPattern.values()];
    const sumOf = (groups: Growth[]): number[] => samples.map((_, i) => groups.reduce((n, g) => n + g.counts[i]!, 0));
    // The connections of a fixed pool move between groups as they are used.
    if (resource === 'connections' && !rises(sumOf(all))) return [];
    const growing = all.filter(({ counts }) => rises(counts)).sort((a, b) => gainOf(b) - gainOf(a));
    // IDs that look like words give each name its own pattern, so only their sum grows.
    const others = all.filter(({ counts }) => !rises(counts));
    const counts = sumOf(others);
    if (!rises(counts)) return growing;
    const { example } = others.findLast((each) => gainOf(each) > 0)!;
    return [...growing, { resource, pattern: '*', example, counts }];
  });
}

function rises(counts: readonly number[]): boolean {
  return counts.every((count, i) => i === 0 || count > counts[i - 1]!);
}

function gainOf({ counts }: Growth): number {
  return counts.at(-1)! - counts[0]!;
}
