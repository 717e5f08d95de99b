/** `sextet project start`: writes a starter of project/starter and the student's pages. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { writeFilesSync } from '../../system/durable-files.js';
import { shellQuote } from '../../system/shell-quote.js';
import { UserError, withFile } from '../../system/user-error.js';
import type { Terminal } from '../../terminal/terminal.js';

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
  const path = join(root, 'dist', 'starters.json');
  const starters: Record<string, Record<string, string>> = JSON.parse(withFile(path, () => readFileSync(path, 'utf8')));
  const files = { ...starters[language], ...starters.pages };
  const sources = Object.entries(files).map(([name, text]) => ({ to: join(dir, name), text }));
  const existing = sources.find(({ to }) => existsSync(to));
  if (existing) throw new UserError(`${existing.to} already exists, so nothing was written. Name another directory.`);
  writeFilesSync(sources.map(({ to, text }) => ({ path: to, content: text, mode: 0o666, isShared: true })));

  const { interpreter } = PROGRAMS[language];
  const main = join(dir, PROGRAMS[language].main);
  const result = { dir, language, files: Object.keys(files), command: [interpreter, main] };
  const next = `${terminal.program} project test -- ${interpreter} ${shellQuote(main)}`;
  const text = `Wrote the starter. Read ${join(dir, 'PROJECT.md')}, edit ${main}, then run:\n  ${next}`;
  terminal.print(json ? JSON.stringify(result, null, 2) : text);
}
