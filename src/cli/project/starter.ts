/** `sextet project start`: copies a starter and the student's pages, which the build has put in dist/project. */
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { shellQuote } from '../../tools/shell-quote.js';
import { UserError, withFile } from '../../tools/user-error.js';
import type { Terminal } from '../terminal.js';

export const LANGUAGES = ['js', 'python'] as const;

const PROGRAMS = {
  js: { interpreter: 'node', main: 'node.mjs' },
  python: { interpreter: process.platform === 'win32' ? 'python' : 'python3', main: 'node.py' },
};

interface StarterOptions {
  readonly language: (typeof LANGUAGES)[number];
  readonly json: boolean;
}

export function writeStarter(dir: string, { language, json }: StarterOptions, terminal: Terminal, root: string): void {
  const sources = [language, 'pages'].flatMap((folder) => {
    const from = join(root, 'dist', 'project', folder);
    // pip adds a __pycache__ directory when it installs the wheel.
    const entries = withFile(from, () => readdirSync(from, { withFileTypes: true })).filter(
      (one) => !one.isDirectory(),
    );
    return entries.map(({ name }) => ({ name, from: join(from, name), to: join(dir, name) }));
  });
  const existing = sources.find(({ to }) => existsSync(to));
  if (existing) throw new UserError(`${existing.to} already exists, so nothing was written. Name another directory.`);
  withFile(dir, () => mkdirSync(dir, { recursive: true }));
  // A plain copy would keep the mode of a read-only installation.
  for (const { from, to } of sources) withFile(to, () => writeFileSync(to, readFileSync(from), { flag: 'wx' }));

  const { interpreter } = PROGRAMS[language];
  const main = join(dir, PROGRAMS[language].main);
  const result = { dir, language, files: sources.map(({ name }) => name), command: [interpreter, main] };
  const next = `${terminal.program} project test -- ${interpreter} ${shellQuote(main)}`;
  const text = `Wrote the starter. Read ${join(dir, 'PROJECT.md')}, edit ${main}, then run:\n  ${next}`;
  terminal.print(json ? JSON.stringify(result, null, 2) : text);
}
