/** Builds `dist/` once before the end-to-end tests. They run in parallel, so none of them may write to it. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import type { TestProject } from 'vitest/node';

const SCRIPTS = join(import.meta.dirname, '..', '..', 'scripts');

function build(script: string): void {
  const { status, stderr } = spawnSync(process.execPath, [join(SCRIPTS, script)], { encoding: 'utf8' });
  if (status !== 0 || stderr !== '') throw new Error(`${script} exited with ${status}:\n${stderr}`);
}

/** vitest calls this function by name. */
export function setup({ vitest }: TestProject): void {
  if (process.env.SEXTET_SKIP_BUILD) return;
  build('build.mjs');
  // In CI, `npm ci` has built the lab, and another build would empty dist/lab while other parts copy it.
  if (process.env.CI) return;
  if (vitest.state.getPaths().some((path) => path.includes('/e2e/learn/lab'))) build('build-lab.mjs');
}
