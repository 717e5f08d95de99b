/**
 * Checks `npm run conformance:cli` itself: `node test/conformance/redis-cli/self-check.mjs [--only SUITE,...]`.
 *
 *   faults     one broken reply in sextet fails each area
 *   url        a running server is refused if it has keys, and is left as it was, also after Ctrl-C
 *   programs   the shim is not taken for the real client; a missing command or a hang does not end the run
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, expectMatch, expectSame } from '../../support/checks.mjs';
import { withServer } from '../../support/launcher.mjs';
import { PROJECT, SEXTET_SERVER } from '../../support/programs.mjs';
import { until } from '../../support/until.mjs';
import { run, withTempDir } from '../cluster/nodes.mjs';
import { runSuites } from '../suites.mjs';
import { AREAS } from './areas.mjs';
import { FAULTS } from './faults.mjs';

const RUNNER = join(import.meta.dirname, 'run.mjs');
const FAULTY_SERVER = join(import.meta.dirname, 'faulty-server.mjs');

const conformance = (args, env) =>
  run(process.execPath, [RUNNER, ...args], { limitMs: 600_000, env: { ...process.env, ...env } });

async function checkFaults(checks) {
  checks.heading('a broken reply fails its area');
  for (const { name } of AREAS) {
    await checks.check(name, async () => {
      expect(name in FAULTS, 'faults.mjs has no row for this area');
      const args = ['--only', name, '--server', FAULTY_SERVER];
      const { code, all } = await conformance(args, { SEXTET_FAULT: name });
      expectSame(code, 1, `the exit code\n${all}`);
      // A server that does not start would fail every check.
      expectMatch(all, /^[1-9]\d* passed, [1-9]\d* failed$/m, 'the last line');
      expectMatch(all, /^ +command: /m, 'the failure');
      return /FAILED +(.*)/.exec(all)[1];
    });
  }
}

async function stateOf(client) {
  const words = await client.call('CONFIG', 'GET', '*');
  const settings = words.flatMap((word, i) => (i % 2 === 0 ? [`${word} ${words[i + 1]}`] : [])).sort();
  const others = ['ACL LIST', 'FUNCTION LIST', 'INFO keyspace'].map((line) => client.call(...line.split(' ')));
  return [settings, ...(await Promise.all(others))];
}

function checkUrl(checks) {
  checks.heading('--url');
  const config = { requirepass: 'p@ss', 'maxmemory-policy': 'volatile-ttl', 'notify-keyspace-events': 'Ex' };
  return withServer({ config }, async ({ port }, client) => {
    await client.call('AUTH', config.requirepass);
    const url = ['--url', `redis://:p%40ss@127.0.0.1:${port}`];
    const before = await stateOf(client);
    await checks.check('a key in the last database is refused and kept', async () => {
      await client.pipeline([
        ['SELECT', 15],
        ['SET', 'cli:k', 'v'],
      ]);
      const { code, all } = await conformance(url);
      expectMatch(all, /database 15 has keys/, 'the refusal');
      expectSame([code, await client.call('GETDEL', 'cli:k')], [1, 'v'], 'the exit code and the key');
    });
    await checks.check('a whole run passes, and leaves the server as it was', async () => {
      const { code, all } = await conformance(url);
      expectSame(code, 0, `the exit code\n${all}`);
      expectSame(await stateOf(client), before, 'the state');
    });
    await checks.check("Ctrl-C restores the settings, and keeps another client's key", async () => {
      const child = spawn(process.execPath, [RUNNER, ...url, '--only', 'replication,analyses'], { stdio: 'ignore' });
      const exit = once(child, 'exit');
      await client.call('SELECT', 0);
      const isChanged = async () => (await client.call('CONFIG', 'GET', 'repl-diskless-sync-delay'))[1] === '0';
      await until(async () => (await isChanged()) && (await client.call('DBSIZE')) > 0, { intervalMs: 1 });
      await client.call('SET', 'theirs', 'v');
      child.kill('SIGINT');
      expectSame([(await exit)[0], await client.call('GETDEL', 'theirs')], [130, 'v'], 'the exit code and the key');
      expectSame(await stateOf(client), before, 'the state');
    });
  });
}

function checkPrograms(checks) {
  checks.heading('the choice of programs');
  return withTempDir(async (dir) => {
    await run(process.execPath, [join(PROJECT, 'bin', 'sextet.js'), 'shims', dir]);
    const serverWith = (name, options) => {
      const script = `#!/bin/sh\nexec '${process.execPath}' '${SEXTET_SERVER}' "$@" ${options}\n`;
      writeFileSync(join(dir, name), script, { mode: 0o755 });
      return ['--server', join(dir, name)];
    };
    await checks.check('with only the shim on PATH, the run says how to install a client', async () => {
      const { code, all } = await conformance([], { PATH: dir });
      expectMatch(all, /redis-cli is sextet's own shim\.\n.*apt install redis-tools/s, 'the refusal');
      expectSame(code, 1, 'the exit code');
    });
    await checks.check('shims in front of the real programs are passed over', async () => {
      const env = { PATH: `${dir}:${process.env.PATH}` };
      const { code, all } = await conformance(['--only', 'formats', '--server', 'real'], env);
      expect(code === 0 && !all.includes(dir), all);
    });
    await checks.check('a missing command fails only its checks', async () => {
      const { all } = await conformance([
        '--only',
        'scan,sockets',
        ...serverWith('no-scan', '--rename-command scan x'),
      ]);
      expectMatch(all, /^scan +0 +[1-9].*\nsockets +3 +0 /m, 'the table');
    });
    await checks.check('a command that never replies fails only its check', async () => {
      const args = ['--only', 'commands', '--server', FAULTY_SERVER];
      const { all } = await conformance(args, { SEXTET_FAULT: 'hang' });
      expectMatch(all, /still running after.*\n\d\d passed, 1 failed\n$/s, 'the output');
    });
  });
}

await runSuites('self-check', ['redis-cli', 'redis-server'], {
  faults: checkFaults,
  url: checkUrl,
  programs: checkPrograms,
});
