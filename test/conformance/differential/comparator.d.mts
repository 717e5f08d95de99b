/** Types of comparator.mjs. */

export type Reply = string | Reply[];
export function probeFor(args: string[]): string[] | undefined;
export class Comparator {
  constructor(options: { profile?: string; skewMs: number; restore(payload: string): Promise<Reply | undefined> });
  accepts(args: string[], theirs: Reply, ours: Reply): Promise<boolean>;
}
