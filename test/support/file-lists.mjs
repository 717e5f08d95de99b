/** Reads the lists of the Vitest files that `npm test` leaves out. */
import { readFileSync } from 'node:fs';

const read = (name) => readFileSync(new URL(`../${name}`, import.meta.url), 'utf8');

export const EXHAUSTIVE = read('exhaustive.txt').match(/^test\S+/gm);

const entries = [...read('release-only.txt').matchAll(/^(test\S+)\n((?: .*\n)*)/gm)];

export const RELEASE_ONLY = entries.map(([, path]) => path);

/** The tests of the release's files that the gate also runs, each as a file and a part of a title. */
export const SAMPLES = entries.flatMap(([, path, lines]) =>
  (lines.match(/\S.*/g) ?? []).map((text) => ({ path, text })),
);
