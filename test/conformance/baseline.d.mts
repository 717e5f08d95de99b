/** Types of baseline.mjs. */

export type Counts = Map<string, number>;
export interface Reason {
  unit: string;
  name: string;
  reason: string;
}
export interface Run {
  unit: string;
  passed: string[];
  failed: { name: string; why: string }[];
  ending: string;
  seconds: number;
}
export interface Problem {
  kind: 'failed' | 'aborted' | 'lost' | 'not run';
  key: string;
}
export interface Lists {
  baseline: Counts;
  reference?: Counts;
  reasons?: Reason[];
}
export function countNames(unit: string, names: string[]): Counts;
export function grown(baseline: Counts, passing: Counts): Counts;
export function readList(path: string): Counts;
export function writeList(path: string, counts: Counts, head: string[]): void;
export function readReasons(path: string): Reason[];
export function reasonFor(entries: Reason[], key: string): string | undefined;
export function findProblems(run: Run, lists: Lists): Problem[];
export function runWithRetries(
  lists: Lists & { retries: Reason[] },
  run: () => Promise<Run>,
): Promise<Run & { problems: Problem[]; retried: Problem[][] }>;
