/**
 * Tells a value that grows from one that each run replaces with another of a different length. The four samples of
 * such a value rise by chance in one search of 24, so the suspects are also measured after every run in between.
 *
 * A bitmap is as long as its highest offset. With random offsets, its samples rise in one search of 60, so a bitmap
 * counts only if it grows in every run. The longest of many elements with random lengths behaves alike.
 */
import type { Usage } from './usage.js';

/** A value that grows may still shrink in one run out of this many. */
const RUNS_PER_FALL = 6;
/** The longest element of a collection must grow in at least one run out of this many. */
const RUNS_PER_RISE = 2;

export class Variation {
  private readonly suspects = new Map<string, { name: string; bytes: number; rises: number; falls: number }>();

  /** `runs` is the number of runs that follow the second sample. */
  constructor(
    first: Usage,
    second: Usage,
    private readonly runs: number,
  ) {
    for (const [id, { resource, example, count }] of second.groups)
      if (resource === 'bytes' && count > (first.groups.get(id)?.count ?? 0))
        this.suspects.set(id, { name: example, bytes: count, rises: 0, falls: 0 });
  }

  get keys(): Set<string> {
    return new Set([...this.suspects.values()].map(({ name }) => name));
  }

  observe({ groups }: Usage): void {
    for (const [id, suspect] of this.suspects) {
      const bytes = groups.get(id)?.count ?? 0;
      if (bytes > suspect.bytes) suspect.rises++;
      if (bytes < suspect.bytes) suspect.falls++;
      suspect.bytes = bytes;
    }
  }

  removeVarying({ groups, bitmaps, longest }: Usage): void {
    for (const [id, { rises, falls }] of this.suspects) {
      const risesRarely = bitmaps.has(id) ? rises < this.runs : longest.has(id) && rises * RUNS_PER_RISE < this.runs;
      if (risesRarely || falls * RUNS_PER_FALL > this.runs) groups.delete(id);
    }
  }
}
