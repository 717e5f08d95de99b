/** Packs the package and installs it offline in a new project. */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ENVIRONMENT, isWindows, type RunResult, ROOT } from '../cli/cli-runner.js';

export function run(cwd: string, program: string, ...args: readonly string[]): RunResult {
  const options = { cwd, env: ENVIRONMENT, encoding: 'utf8', shell: isWindows } as const;
  const { status, stdout, stderr } = spawnSync(program, args, options);
  return { code: status, out: stdout, err: stderr };
}

/** npm 10 runs `prepare` despite `--ignore-scripts`, which would rebuild `dist/` under the other tests. */
function copyWithoutPrepare(to: string): string {
  const { scripts: _, ...manifest } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
  for (const name of manifest.files) cpSync(join(ROOT, name), join(to, name), { recursive: true });
  writeFileSync(join(to, 'package.json'), JSON.stringify(manifest));
  return to;
}

/** Creates the project under `parentDir` and returns its directory. */
export function projectWithSextet(parentDir: string): string {
  const [app, quiet] = [join(parentDir, 'app'), ['--ignore-scripts', '--offline', '--no-audit', '--no-fund']];
  mkdirSync(app);
  const packed = run(parentDir, 'npm', 'pack', ...quiet, '--silent', copyWithoutPrepare(join(parentDir, 'source')));
  const done = run(app, 'npm', 'install', ...quiet, join(parentDir, packed.out.trim()));
  if (done.code !== 0) throw new Error(packed.err + done.err);
  return app;
}
