/**
 * Provokes the lines that launchers, container tests and operators' scripts look for, and that no official suite
 * checks. Each case also runs with Redis 7.0, so a pattern cannot follow a change of sextet's wording.
 *
 *   node test/release/words/matched-lines.mjs
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Checks, expectMatch, expectSame } from '../../support/checks.mjs';
import { callOnce } from '../../support/client.mjs';
import { freePort, PROJECT, serverCommand, startServer, stopAll } from '../../support/launcher.mjs';
import { until } from '../../support/until.mjs';

const TIMEOUT_MS = 60_000;
/** The npm package redis-server takes the first of these phrases in the output as the result of a start. */
const START_RESULT = /ready to accept|already in use|not listen|error|denied|can't/i;

const start = (kind, config, options) => startServer({ kind, config: { loglevel: 'notice', ...config }, ...options });
const tool = (kind, name) =>
  kind === 'real' ? [`redis-${name}`] : [process.execPath, join(PROJECT, 'bin', 'sextet.js'), name];
const logged = (server, pattern) =>
  until(() => pattern.test(server.log()), { describe: () => `no ${pattern} in\n${server.logTail()}` });

function expectRefusal([program, ...args], cwd, pattern, stream = 'stdout') {
  const result = spawnSync(program, args.map(String), { cwd, encoding: 'utf8', timeout: TIMEOUT_MS });
  expectMatch(result[stream], pattern, stream);
  expectSame(result.status, 1, 'the exit code');
  return result[stream];
}

const CASES = {
  async 'a server that cannot start'(kind, dir) {
    const server = [...(await serverCommand(kind)), '--bind', '127.0.0.1', '--port'];
    expectRefusal([...server, 0], dir, /Configured to not listen anywhere, exiting\./);
    const { port } = await start(kind);
    expectRefusal([...server, port], dir, /Could not create server TCP listening socket .* Address already in use/);
    writeFileSync(join(dir, 'dump.rdb'), 'This is not a snapshot.');
    expectRefusal([...server, await freePort()], dir, /Wrong signature trying to load DB from file/);
  },

  async 'the result of a start comes before any other phrase that a launcher reacts to'(kind, dir) {
    const running = await start(kind, { 'cluster-enabled': 'yes', appendonly: 'yes' });
    await logged(running, START_RESULT);
    expectSame(running.log().match(START_RESULT)[0], 'Ready to accept', 'a free port');
    const second = [...(await serverCommand(kind)), '--bind', '127.0.0.1', '--port', running.port];
    expectSame(expectRefusal(second, dir, START_RESULT).match(START_RESULT)[0], 'already in use', 'a port in use');
  },

  async 'the full sync of a replica with an AOF'(kind) {
    const primary = await start(kind, { 'repl-diskless-sync-delay': 0 });
    const replica = await start(kind, { appendonly: 'yes', replicaof: `127.0.0.1 ${primary.port}` });
    await logged(primary, /Background RDB transfer terminated with success/);
    await logged(primary, /Synchronization with replica \S+ succeeded/);
    await logged(replica, /MASTER <-> REPLICA sync: Finished with success/);
    await logged(replica, /Background AOF rewrite finished successfully/);
  },

  async 'the restart of a cluster node'(kind, dir) {
    const config = { 'cluster-enabled': 'yes', appendonly: 'yes', save: '3600 1' };
    const first = await start(kind, config, { dir });
    const id = await callOnce(first.port, 'CLUSTER', 'MYID');
    await first.stop();
    await logged(first, /Calling fsync\(\) on the AOF file\..*Saving the final RDB snapshot before exiting\./s);
    const second = await start(kind, config, { dir });
    await logged(second, new RegExp(`Node configuration loaded, I'm ${id}\n.*Ready to accept connections`, 's'));
    await logged(second, /DB loaded from append only file/);
  },

  async 'the start of a sentinel'(kind) {
    await logged(await start(kind, {}, { args: ['--sentinel'] }), /Sentinel new configuration saved on disk/);
  },

  async 'moving slots in a cluster that fails its check'(kind, dir) {
    const { port } = await start(kind, { 'cluster-enabled': 'yes' });
    const cli = (action) => [...tool(kind, 'cli'), '--cluster', action, `127.0.0.1:${port}`];
    expectRefusal(cli('reshard'), dir, /Please fix your cluster problems/, 'stderr');
    await callOnce(port, 'CLUSTER', 'ADDSLOTS', '0');
    expectRefusal(cli('rebalance'), dir, /Please fix your cluster problems/);
  },

  'the check of a damaged AOF'(kind, dir) {
    const command = [...tool(kind, 'check-aof'), 'a.aof'];
    writeFileSync(join(dir, 'a.aof'), '*1\r\n$4\r\nPING\r\n*1\r\n$4\r\nPI');
    expectRefusal(command, dir, /^AOF a\.aof is not valid\. Use the --fix option to try fixing it\.$/m);
    writeFileSync(join(dir, 'a.aof'), 'REDIS0010');
    expectRefusal(command, dir, /RDB preamble of AOF file is not sane/);
  },
};

const checks = new Checks();
for (const [name, run] of Object.entries(CASES))
  for (const kind of ['real', 'ours']) {
    const dir = mkdtempSync(join(tmpdir(), 'sextet-lines-'));
    await checks.check(`${kind}: ${name}`, () => run(kind, dir));
    await stopAll();
    rmSync(dir, { recursive: true, force: true });
  }
checks.printSummary();
