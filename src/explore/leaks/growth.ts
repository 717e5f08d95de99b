/** Decides which counts keep growing. */
import { type Group, isPerKey, RESOURCES, type Resource, type Usage } from './usage.js';

export interface Growth extends Omit<Group, 'count'> {
  readonly counts: readonly number[];
}

/** A value that gains fewer bytes from one sample to the next may only hold numbers that get more digits. */
const MIN_BYTES = 3;

/** The first runs may fill pools and caches, so the samples start after two fifths of the runs. */
export function sampledRuns(runs: number): number[] {
  return [2, 3, 4, 5].map((fifths) => Math.round((runs * fifths) / 5));
}

/** Returns the groups whose count rose from each sample to the next. */
export function growthIn(samples: readonly Usage[]): Growth[] {
  return (Object.keys(RESOURCES) as Resource[]).flatMap((resource) => {
    const all = seriesOf(resource, samples);
    // The connections of a fixed pool move between groups as they are used.
    if (resource === 'connections' && !mergeBy(all, () => '*').some(rises)) return [];
    const growing = all.filter(resource === 'bytes' ? risesSteadily : rises);
    if (!isPerKey(resource)) {
      // IDs that look like words give each name its own pattern, so only their sum grows.
      let others = all;
      for (const widen of [(pattern: string) => pattern.replace(/:[^:]*/g, ':*'), () => '*']) {
        const steady = others.filter((each) => !rises(each));
        others = mergeBy(steady, widen);
        growing.push(...others.filter(rises));
      }
    }
    return mergeBy(growing, (pattern) => pattern).sort((a, b) => gainOf(b) - gainOf(a));
  });
}

function seriesOf(resource: Resource, samples: readonly Usage[]): Growth[] {
  const byId = new Map<string, Growth & { counts: number[] }>();
  for (const [i, { groups }] of samples.entries())
    for (const [id, { count, ...group }] of groups) {
      if (group.resource !== resource) continue;
      if (!byId.has(id)) byId.set(id, { ...group, counts: samples.map(() => 0) });
      byId.get(id)!.counts[i] = count;
    }
  return [...byId.values()];
}

/** Adds up the groups that get the same new pattern. The example comes from a group that grew. */
function mergeBy(groups: readonly Growth[], newPattern: (pattern: string) => string): Growth[] {
  const merged = new Map<string, Growth>();
  for (const group of groups) {
    const pattern = newPattern(group.pattern);
    const known = merged.get(pattern);
    const counts = group.counts.map((count, i) => count + (known?.counts[i] ?? 0));
    merged.set(pattern, { ...(known === undefined || gainOf(group) > 0 ? group : known), pattern, counts });
  }
  return [...merged.values()];
}

function rises({ counts }: Growth): boolean {
  return counts.every((count, i) => i === 0 || count > counts[i - 1]!);
}

/** A value that has reached its limit can still gain a few bytes, but far fewer than while it was filling. */
function risesSteadily({ counts }: Growth): boolean {
  const gains = counts.slice(1).map((count, i) => count - counts[i]!);
  // One large entry can inflate the first gain. The first count, from twice as many runs, is a second estimate.
  const whileFilling = Math.min(gains[0]!, counts[0]! / 2);
  return gains.every((gain) => gain >= Math.max(MIN_BYTES, whileFilling / 10));
}

function gainOf({ counts }: Growth): number {
  return counts.at(-1)! - counts[0]!;
}
