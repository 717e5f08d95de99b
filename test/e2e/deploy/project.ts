/** A project folder with a sextet.toml, for tests with real processes. Each test gets a new one. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { CLI_PATH, ENVIRONMENT } from '../cli/cli-runner.js';

export class Project {
  readonly path = realpathSync(mkdtempSync(join(tmpdir(), 'sextet-project-')));

  constructor() {
    onTestFinished(() => {
      this.run('down');
      rmSync(this.path, { recursive: true });
    });
  }

  write(text: string | Buffer, name = 'sextet.toml'): void {
    writeFileSync(join(this.path, name), text);
  }

  /** `folder` is the working directory, inside the project. */
  run(line: string, folder = '.') {
    const options = { cwd: join(this.path, folder), env: ENVIRONMENT, encoding: 'utf8' } as const;
    const { status, stdout, stderr } = spawnSync(process.execPath, [CLI_PATH, ...line.split(' ')], options);
    return { code: status, out: stdout.trim(), err: stderr };
  }

  ok(line: string, folder = '.'): string {
    const { code, out, err } = this.run(line, folder);
    expect(code, `${line}\n${out}\n${err}`).toBe(0);
    return out;
  }

  status(name = '') {
    return JSON.parse(this.run(`status --json ${name}`.trim()).out);
  }
}
