/**
 * Moves search indexes between sextet and RediSearch in both directions: by files, replication, `copy` and `backup`.
 *
 *   node test/conformance/modules/search-storage.mjs [--record]      --record also writes test/golden/rdb/search.rdb
 */
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { INDEXES, QUERIES, SETUP } from '../../golden/rdb/search-commands.mjs';
import { Checks, expect, expectMatch, expectSame } from '../../support/checks.mjs';
import { PROJECT } from '../../support/launcher.mjs';
import { until } from '../../support/until.mjs';
import { ask, runCli, startCli } from '../copy/deployments.mjs';
import { startWithModules } from './real-modules.mjs';

const EPSILON = 'FT.CREATE e SCHEMA v VECTOR HNSW 8 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2 EPSILON 0.25'.split(' ');
const GOLDEN = join(PROJECT, 'test/golden/rdb/search.rdb');
const checks = new Checks();

const config = { 'repl-diskless-sync-delay': 0 };
const start = (kind, ...args) => startWithModules(['search', 'json'], { kind, config, args });
const answersOf = async (server) =>
  JSON.stringify(await Promise.all(QUERIES.map((args) => ask(server, ...args).catch(String))));
const indexesOf = async (server) => String((await ask(server, 'FT._LIST').catch(() => [])).sort?.());

async function setUp(server) {
  for (const args of SETUP) await ask(server, ...args);
}

/** RediSearch indexes existing keys in the background. */
async function converge(source, target) {
  const stateOf = async (server) => `${await indexesOf(server)} ${await answersOf(server)}`;
  const wanted = await stateOf(source);
  const describe = async () => `expected ${wanted}\nfound    ${await stateOf(target)}`;
  await until(async () => (await stateOf(target)) === wanted, { describe });
}

async function change(source, target) {
  for (const line of [EPSILON.with(1, 'late').join(' '), 'FT.DICTADD words late', 'FT.ALIASADD other late'])
    await ask(source, ...line.split(' '));
  await converge(source, target);
  for (const line of ['FT.ALIASDEL other', 'FT.DICTDEL words late', 'FT.DROPINDEX late'])
    await ask(source, ...line.split(' '));
  await converge(source, target);
}

async function cli(...args) {
  const { code, output } = await runCli(...args.map(String));
  expect(code === 0, output);
  return output;
}

const hasInfo = async (server, text) => (await ask(server, 'INFO')).includes(text);

const WAYS = {
  async 'a full sync and the stream'(source, target) {
    await ask(target, 'REPLICAOF', '127.0.0.1', source.port);
    await until(() => hasInfo(target, 'master_link_status:up'));
    await converge(source, target);
    await change(source, target);
    await ask(target, 'REPLICAOF', 'NO', 'ONE');
  },
  async copy(source, target) {
    await cli('copy', source.port, target.port);
    await cli('copy', source.port, target.port, '--replace');
  },
  async 'backup and restore'(source, target) {
    await cli('backup', source.port, join(target.dir, 'backup'), ...(source.kind === 'ours' ? ['--scan'] : []));
    await cli('restore', join(target.dir, 'backup'), target.port);
  },
  async 'copy --follow'(source, target) {
    const follower = startCli(['copy', String(source.port), String(target.port), '--follow'], { cwd: target.dir });
    try {
      await converge(source, target);
      await change(source, target);
    } finally {
      follower.child.kill();
      await follower.ended;
    }
  },
  async 'a copy of an AOF'(source, target) {
    await ask(source, 'CONFIG', 'SET', 'appendonly', 'yes');
    await until(() => hasInfo(source, 'aof_rewrite_in_progress:0\r\naof_rewrite_scheduled:0'));
    await ask(source, 'FT.DROPINDEX', 'e');
    await cli('copy', join(source.dir, 'appendonlydir'), target.port);
  },
};

for (const [from, to] of [
  ['redis8', 'ours'],
  ['ours', 'redis8'],
]) {
  checks.heading(`from ${from} to ${to}`);
  const source = await start(from);
  await setUp(source);
  await until(async () => (await ask(source, 'FT.SEARCH', 'alias', 'hello'))[0] === 1);
  await ask(source, 'SAVE');
  if (from !== 'ours' && process.argv.includes('--record')) copyFileSync(join(source.dir, 'dump.rdb'), GOLDEN);
  await ask(source, ...EPSILON);
  for (const [name, transfer] of Object.entries(WAYS)) {
    const target = await start(to);
    await checks.check(name, () => transfer(source, target).then(() => converge(source, target)));
    await target.stop('SIGKILL');
  }
  await checks.check('an RDB file', async () => {
    expectMatch(await cli('rdb', join(source.dir, 'dump.rdb')), /search index "texts"/, 'sextet rdb');
    const target = await start(to, '--dir', source.dir);
    await converge(source, target).finally(() => target.stop('SIGKILL'));
  });
  await source.stop('SIGKILL');
}

checks.heading('the test API');
await checks.check('restore() and clear()', async () => {
  const { startServer } = await import('../../../lib/sextet.cjs');
  const server = await startServer({ modules: ['search', 'json'], rdb: GOLDEN });
  try {
    const before = await answersOf(server);
    await server.snapshot();
    await server.clear();
    await ask(server, ...EPSILON);
    expectSame(await indexesOf(server), 'e', 'the indexes after clear()');
    await server.restore();
    expectSame([await indexesOf(server), await answersOf(server)], [String(INDEXES.toSorted()), before], 'restore()');
  } finally {
    await server.close();
  }
});
checks.printSummary();
