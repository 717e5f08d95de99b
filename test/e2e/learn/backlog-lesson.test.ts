/** Runs the commands of the lesson "Offsets and the backlog" on Redis, and checks what its scenes say. */
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { BACKLOG } from '../../../src/learn/lessons/backlog.js';
import { startServer, stopAll } from '../../support/launcher.mjs';
import { installedRedis, needProgram } from '../../support/programs.mjs';

const start = (config, dir) => startServer({ command: [installedRedis(), '{conf}'], config, dir });
afterAll(stopAll);

async function info(client) {
  const lines = String(await client.call('INFO')).split('\r\n');
  return Object.fromEntries(lines.map((line) => line.split(':')));
}

test('Redis continues after a small gap, but not after a large gap or a restart', async (context) => {
  needProgram(context, 'redis-server');
  const conf = Object.fromEntries(BACKLOG.setup.conf.map((line) => line.split(' ')));
  const server = await start({ ...conf, 'repl-diskless-sync-delay': 0 });
  const primary = await server.connect();
  const replicaConfig = { ...conf, replicaof: `127.0.0.1 ${server.port}`, loglevel: 'notice' };
  const replicaDir = join(server.dir, 'replica');
  const first = await start(replicaConfig, replicaDir);
  let replica = await first.connect();

  async function play(scene) {
    for (const { line } of BACKLOG.scenes[scene].actions.filter(({ kind }) => kind === 'type'))
      await primary.call(...line.replace('‹50KB›', 'x'.repeat(50 * 1024)).split(' '));
  }
  async function playWhileCutOff(scene) {
    first.process.kill('SIGSTOP');
    await play(scene);
    first.process.kill('SIGCONT');
  }
  async function syncsOnceCaughtUp() {
    const hasCaughtUp = async () => {
      const { master_link_status: link, slave_repl_offset: offset } = await info(replica);
      return link === 'up' && offset === (await info(primary)).master_repl_offset;
    };
    await expect.poll(hasCaughtUp, { timeout: 60_000 }).toBe(true);
    const { sync_full: full, sync_partial_ok: partial } = await info(primary);
    return { full: Number(full), partial: Number(partial), keys: Number(await replica.call('DBSIZE')) };
  }

  await syncsOnceCaughtUp();
  await play(0);
  expect(await syncsOnceCaughtUp()).toEqual({ full: 1, partial: 0, keys: 1 });
  const { master_replid: id } = await info(replica);
  await playWhileCutOff(1);
  expect(await syncsOnceCaughtUp()).toEqual({ full: 1, partial: 1, keys: 2 });
  await expect.poll(() => first.log()).toContain(`(request ${id}:`);
  await playWhileCutOff(4);
  expect(await syncsOnceCaughtUp()).toEqual({ full: 2, partial: 1, keys: 3 });
  await first.stop('SIGKILL');
  replica = await (await start(replicaConfig, replicaDir)).connect();
  expect(await syncsOnceCaughtUp()).toEqual({ full: 3, partial: 1, keys: 3 });
});
