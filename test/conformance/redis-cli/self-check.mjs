/**
 * Checks `npm run conformance:cli` itself: `node test/conformance/redis-cli/self-check.mjs [--only SUITE,...]`.
 *
 *   quick      five corruptions at once, a server without TLS, a missing command, and the files for CI
 *   faults     each corruption alone fails its check, and each area has one
 *   url        a running server is refused if it has keys, and is left as it was, also after Ctrl-C
 *   programs   the shim is not taken for the real client; a wrapper script leaves no server behind
 *   endings    a server that does not start or stops answering ends the run
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, expectMatch, expectSame } from '../../support/checks.mjs';
import { isPortFree, withServer } from '../../support/launcher.mjs';
import { installedRedis, PROJECT } from '../../support/programs.mjs';
import { until } from '../../support/until.mjs';
import { run, withTempDir } from '../cluster/nodes.mjs';
import { runSuites } from '../../support/suites.mjs';
import { AREAS } from './areas.mjs';
import { CORRUPTIONS, FAULTS } from './faults.mjs';
import { withRelay } from './relay.mjs';

const RUNNER = join(import.meta.dirname, 'run.mjs');
const FAULTY_SERVER = join(import.meta.dirname, 'faulty-server.mjs');

const conformance = (args, env) =>
  run(process.execPath, [RUNNER, ...args], { limitMs: 600_000, env: { ...process.env, ...env } });

const REDIS = `'${installedRedis()}'`;
const areaOf = (id) => id.split(':')[0];

/** Runs the callback with the options that select this shell script as the server. It records its ports. */
function withScript(body, run) {
  return withTempDir((dir) => {
    const [script, ports] = [join(dir, 'server'), join(dir, 'ports')];
    writeFileSync(script, `#!/bin/sh\nsed -n 's/^port //p' "$1" >> '${ports}'\n${body}\n`, { mode: 0o755 });
    writeFileSync(ports, '');
    return run(['--server', script], () => readFileSync(ports, 'utf8').split('\n').filter(Boolean).map(Number), dir);
  });
}

async function expectNoServer(ports) {
  expect(ports.length > 0, 'no server was started');
  for (const port of ports) await until(() => isPortFree(port), { describe: () => `port ${port} is still in use` });
}

function expectCaught(corruptions) {
  const areas = corruptions.map(({ fails }) => areaOf(fails)).join();
  return withServer({ kind: 'real' }, ({ port }) =>
    withRelay(port, corruptions, async (url) => {
      const { code, all } = await conformance(['--url', url, '--only', areas]);
      for (const { name, fails } of corruptions) {
        const line = `  FAILED  ${fails.slice(areaOf(fails).length + 2)}\n          command: `;
        expect(all.includes(line), `"${fails}" does not fail for: ${name}\n${all}`);
      }
      // A relay that breaks the connection would fail every check.
      expectMatch(all, /^[1-9]\d* passed, /m, 'the last line');
      expectSame(code, 1, 'the exit code');
    }),
  );
}

async function checkQuickly(checks) {
  checks.heading('wrong and incomplete servers');
  await checks.check('five corruptions fail their checks', () => expectCaught(CORRUPTIONS.slice(0, 5)));
  await checks.check('a server without TLS passes no TLS check', () =>
    withScript(`grep -v '^tls-' "$1" > "$1.plain"; exec ${REDIS} "$1.plain"`, async (server) => {
      expectMatch((await conformance([...server, '--only', 'tls'])).all, /^tls +0 +4 +5 +0$/m, 'the table');
    }),
  );
  await checks.check('missing commands are ranked, and can be listed as known failures', () =>
    withScript(`${REDIS} "$1" $MISSING`, async (server, ports, dir) => {
      const [list, junit] = [join(dir, 'known.txt'), join(dir, 'junit.xml')];
      const options = [...server, '--only', 'formats', '--known-failures', list, '--junit', junit];
      const without = (names, ...more) =>
        conformance([...options, ...more], {
          MISSING: names.map((name) => `--rename-command ${name} x${name}`).join(' '),
        });

      writeFileSync(list, '\ufeff# mine\r\n\r\nscan: every key\r\n');
      const { code, all } = await without(['hset', 'mget'], '--update');
      expectMatch(
        all,
        /\n +2 +unknown command HSET\n +1 +unknown command MGET\n.* 2 not run\.\n3 passed, 3 failed\n$/s,
        'the summary',
      );
      expectMatch(
        readFileSync(list, 'utf8'),
        /^\ufeff# mine\r\n\r\nscan: every key\r\n(formats: .*\r\n){3}$/,
        'the list',
      );
      expectSame([code, (await without(['hset', 'mget'])).code], [0, 0], 'the exit codes');
      const fixed = await without(['hset']);
      expectMatch(fixed.all, /but passed:\n {2}formats: --csv\n\n/, 'the listed check');
      const added = await without(['hset', 'mget', 'zscore']);
      expectMatch(added.all, /New failures:\n {2}formats: --json prints a double as a number\n\n/, 'the new failure');
      expectSame([fixed.code, added.code], [1, 1], 'the exit codes');
      expectMatch(
        readFileSync(junit, 'utf8'),
        /<testsuites .* tests="6" failures="1" errors="0" skipped="3">/,
        'JUnit',
      );
      await expectNoServer(ports());
    }),
  );
}

async function checkFaults(checks) {
  checks.heading('a wrong server fails its check');
  await checks.check('each area has a corruption', () => {
    const covered = [...CORRUPTIONS.map(({ fails }) => areaOf(fails)), ...Object.keys(FAULTS)];
    expectSame(
      AREAS.map(({ name }) => name).filter((name) => !covered.includes(name)),
      [],
      'the areas without one',
    );
  });
  await checks.check('a relay without corruptions passes', () =>
    withServer({ kind: 'real' }, async ({ port }) => {
      const { code, all } = await withRelay(port, [], (url) => conformance(['--url', url]));
      expectSame(code, 0, `the exit code\n${all}`);
    }),
  );
  for (const corruption of CORRUPTIONS) await checks.check(corruption.name, () => expectCaught([corruption]));
  // Redis accepts QUIT without a password.
  await checks.check('MONITOR is accepted without a password', () =>
    withScript(`exec ${REDIS} "$1" --rename-command monitor '' --rename-command quit monitor`, async (server) => {
      const { all } = await conformance([...server, '--only', 'passwords']);
      expectMatch(all, /FAILED +no password for SUBSCRIBE, MONITOR and SYNC\n.* 1 failed\n$/s, 'the output');
    }),
  );
  for (const name of Object.keys(FAULTS)) {
    await checks.check(`a wrong reply in ${name}`, async () => {
      const { code, all } = await conformance(['--only', name, '--server', FAULTY_SERVER], { SEXTET_FAULT: name });
      expectSame(code, 1, `the exit code\n${all}`);
      // A server that does not start would pass no check.
      expectMatch(all, /^[1-9]\d* passed, [1-9]\d* failed/m, 'the last line');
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

async function checkUrl(checks) {
  checks.heading('--url');
  await checks.check('keys that DBSIZE and INFO do not count are refused and kept', () =>
    withServer({ kind: 'real' }, async ({ port }, client) => {
      const hidden = [{ after: /dbsize/i, reply: [':1', ':0'] }, { reply: ['keys=1', 'keys=0'] }];
      for (const db of [0, 9]) {
        await client.call('SELECT', db);
        await client.call('SET', 'lru:session', 'v');
        const { code, all } = await withRelay(port, hidden, (url) => conformance(['--url', url]));
        expectMatch(all, new RegExp(`database ${db} has keys, such as "lru:session"`), 'the refusal');
        expectSame([code, await client.call('GETDEL', 'lru:session')], [1, 'v'], 'the exit code and the key');
      }
    }),
  );
  await checks.check('the server that INFO names decides the replies', () =>
    withServer({ config: { compat: 'valkey-9' } }, async ({ port }) => {
      const { code, all } = await conformance(['--url', `redis://127.0.0.1:${port}`, '--only', 'eval']);
      expectSame(code, 0, `the exit code\n${all}`);
    }),
  );
  await checks.check('a reply to COMMAND DOCS that crashes the client is one cause', () =>
    withServer({ kind: 'real' }, async ({ port }) => {
      // The entries of COMMAND are arrays, where the client expects names.
      const old = [{ request: [/^\*2(\r\n\$7\r\nCOMMAND\r\n)\$4\r\nDOCS\r\n/, '*1$1'] }];
      const { all } = await withRelay(port, old, (url) =>
        conformance(['--url', url, '--only', 'commands,transactions']),
      );
      expectMatch(
        all,
        / 9 +the client crashes on the reply to COMMAND DOCS\n\n.* 9 not run\.\n\d+ passed, 9 failed\n$/,
        'the summary',
      );
    }),
  );
  await checks.check("a server's text stays text on the terminal and in the report", () =>
    withServer({ kind: 'real' }, ({ port }) =>
      withTempDir(async (dir) => {
        const junit = join(dir, 'junit.xml');
        const markup = [{ after: /hset/i, reply: [':1', '-ERR <a b="&">\x1b[2J\0'] }];
        const { all } = await withRelay(port, markup, (url) =>
          conformance(['--url', url, '--only', 'formats', '--junit', junit]),
        );
        expect(all.includes('HSET: ERR <a b="&">\\x1b[2J\\x00'), all);
        expectMatch(
          readFileSync(junit, 'utf8'),
          /"not run: HSET: ERR &#60;a b=&#34;&#38;&#34;&#62;\\x1b\[2J\\x00"/,
          'JUnit',
        );
      }),
    ),
  );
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
    await checks.check('a server without cluster mode leaves each check of the area not run', () =>
      withScript(`grep -q cluster-enabled "$1" && exit 1; exec ${REDIS} "$1"`, async (server) => {
        const { all } = await conformance([...server, '--only', 'redirects,create,reshard,fix,import']);
        expectMatch(
          all,
          /\n +(\d\d) +the server does not start with cluster-enabled\n\n.* \1 not run\.\n0 passed, \1 failed\n$/,
          'the summary',
        );
      }),
    );
    await checks.check('a daemon is checked and ended', () =>
      withScript(`${REDIS} "$1" --daemonize yes --pidfile "$1.pid"`, async (server, ports) => {
        const { code, all } = await conformance([...server, '--only', 'formats,passwords']);
        expectSame(code, 0, `the exit code\n${all}`);
        await expectNoServer(ports());
      }),
    );
    for (const signal of ['SIGINT', 'SIGKILL']) {
      await checks.check(`${signal} ends the nodes of a script without exec`, () =>
        withScript(`${REDIS} "$1"`, async (server, ports, TMPDIR) => {
          const options = { stdio: 'ignore', env: { ...process.env, TMPDIR } };
          const child = spawn(process.execPath, [RUNNER, ...server, '--only', 'reshard'], options);
          const exit = once(child, 'exit');
          await until(() => ports().length > 3);
          child.kill(signal);
          expectSame(await exit, signal === 'SIGINT' ? [130, null] : [null, signal], 'the exit');
          await expectNoServer(ports());
        }),
      );
    }
  });
}

async function checkEndings(checks) {
  checks.heading('every run ends');
  const expectEnd = ({ code, all }, pattern) => {
    expectSame([code, all.match(/The run ends at the check "\w+: .+"/g)?.length], [1, 1], `the ending\n${all}`);
    expectMatch(all, pattern, 'the message');
  };
  await checks.check('a program that never listens', () =>
    withScript('sleep 600', async (server) => {
      expectEnd(await conformance([...server, '--only', 'tls,create']), /no reply to PING on port \d+ within 20 s/);
    }),
  );
  /** Sends the signal to each server with a client that has sent this command. */
  const signalAfter = (name, signal) => `${REDIS} "$1" & port=$(sed -n 's/^port //p' "$1")
    until redis-cli -p $port info commandstats 2>&1 | grep -q 'cmdstat_${name}'; do sleep 0.1; done
    kill -${signal} $!; wait`;
  for (const [area, name] of [
    ['resp2', 'blpop'],
    ['create', 'cluster|addslots'],
  ]) {
    await checks.check(`a server that freezes in ${area}`, () =>
      withScript(signalAfter(name, 'STOP'), async (server, ports) => {
        expectEnd(await conformance([...server, '--only', `${area},import`]), /has stopped answering/);
        await expectNoServer(ports());
      }),
    );
  }
  await checks.check('a reply that never ends fails only its check', () =>
    expectCaught([{ name: 'a hang', fails: 'commands: STRLEN, EXISTS and DEL', reply: [':17\r', '$$17\r'] }]),
  );
  await checks.check('a running server that stops answering writes', () =>
    withServer({ kind: 'real' }, async ({ port }, client) => {
      const ending = conformance(['--url', `redis://127.0.0.1:${port}`]);
      await until(async () => (await client.call('INFO', 'commandstats')).includes('cmdstat_set:'));
      await client.call('CLIENT', 'PAUSE', 600_000, 'WRITE');
      expectEnd(await ending, /has stopped answering/);
    }),
  );
  await checks.check('a server that crashes fails one check, and is replaced', () =>
    withScript(signalAfter('blpop', 'KILL'), async (server) => {
      const { all } = await conformance([...server, '--only', 'resp2']);
      expectMatch(all, /output: .*\n +1 +the server crashes\n\n21 passed, 1 failed\n$/s, 'the output');
    }),
  );
}

await runSuites('self-check', ['redis-cli', 'redis-server'], {
  quick: checkQuickly,
  faults: checkFaults,
  url: checkUrl,
  programs: checkPrograms,
  endings: checkEndings,
});
