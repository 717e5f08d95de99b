/** `sextet-sentinel` as a process. Its primary has the port 0, to which a sentinel never connects. */
import { spawnSync } from 'node:child_process';
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { callOnce } from '../../support/client.mjs';
import { PROJECT, startServer } from '../../support/launcher.mjs';

const PROGRAM = join(PROJECT, 'bin', 'sextet-sentinel.js');
const dir = mkdtempSync(join(tmpdir(), 'sextet-sentinel-'));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

function runWith(text: string | null, mode = 0o644) {
  const path = join(dir, `sentinel-${mode}.conf`);
  if (text !== null) writeFileSync(path, text, { mode });
  return spawnSync(process.execPath, [PROGRAM, ...(text === null ? [] : [path])], { encoding: 'utf8' });
}

test('a sentinel does not start without a file', () => {
  const { status, stdout } = runWith(null);
  expect([status, stdout]).toEqual([1, expect.stringMatching(/:X .* A sentinel can't start without a config file/)]);
});

test('a bad file is refused with its line and the reason, also with daemonize', () => {
  const { status, stderr } = runWith('daemonize yes\nsentinel monitor m 127.0.0.1 0 0\n');
  expect(status).toBe(1);
  expect(stderr).toContain("at line 2\n>>> 'sentinel monitor m 127.0.0.1 0 0'\nQuorum must be 1 or greater.\n");
});

// Root may write to every file.
test.skipIf(process.getuid?.() === 0)('a file that is not writable is reported as Redis reports it', () => {
  const { status, stdout } = runWith('port 0\n', 0o444);
  expect([status, stdout]).toEqual([1, expect.stringMatching(/can't start unless it may write to .*: \w/)]);
});

test.skipIf(process.platform === 'win32')(
  'scripts get events as plain arguments, and SIGTERM ends the process',
  async () => {
    const [script, output] = [join(dir, 'notify.sh'), join(dir, 'events.txt')];
    writeFileSync(script, `#!/bin/sh\nprintf '%s|%s\\n' "$1" "$2" >> '${output}'\nexit 3\n`);
    chmodSync(script, 0o755);
    const config = {
      'sentinel monitor': '$HOME;x 127.0.0.1 0 1',
      'sentinel notification-script': `$HOME;x "${script}"`,
    };
    const sentinel = await startServer({ command: [process.execPath, PROGRAM, '{conf}'], config });
    onTestFinished(() => sentinel.stop());
    await expect.poll(() => sentinel.log()).toContain(`-script-error ${script} 0 3`);
    expect(existsSync(output) && readFileSync(output, 'utf8')).toContain(
      '+monitor|master $HOME;x 127.0.0.1 0 quorum 1\n',
    );
    const id = await callOnce(sentinel.port, 'SENTINEL', 'MYID');
    expect(readFileSync(join(sentinel.dir, 'redis.conf'), 'utf8')).toContain(`sentinel myid ${id}\n`);
    sentinel.process.kill('SIGTERM');
    await expect.poll(() => sentinel.exitReason).toBe('exit 0');
  },
);
