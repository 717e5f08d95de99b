/**
 * Checks that `redis-cli --cluster create` builds a healthy cluster of three primaries and three replicas.
 *
 * Then runs `--cluster check`, `info` and `call` on each node, and writes 1,000 keys through redis-cli -c.
 */
import { expect, expectMatch, expectSame } from '../../../support/checks.mjs';
import { until } from '../../../support/until.mjs';
import { cli, clusterInfo, clusterNodes, clusterSlots, runCli, untilOk } from '../../cluster/nodes.mjs';
import { keysOf, readByCli, writeByCli } from '../../cluster/keys.mjs';

const NODE_TIMEOUT_MS = 5_000;
const AGREE_LIMIT_MS = 20_000;
const KEYS = 1_000;
const KEYS_OF_PRIMARIES = [336, 334, 330];

export const CREATE = {
  name: 'create',
  about: '--cluster create, check, info and call',
  nodeCount: 6,
  nodeTimeoutMs: NODE_TIMEOUT_MS,
  async suite(checks, nodes) {
    const created = await checks.check('create covers all slots', () => create(nodes));
    const check = (name, run, needed = created) => checks.check(name, run, needed);
    await check('all six nodes report cluster_state:ok', () => untilOk(nodes, AGREE_LIMIT_MS));
    await check('all six agree on slots and roles', () => agree(nodes));
    await check('a second create is refused', async () => {
      const { code, all } = await runCreate(nodes);
      expectMatch(all, /^\[ERR\] Node \S+ is not empty\./, 'the output');
      expectSame(code, 1, 'exit code');
    });
    await inspect(check, nodes);
    await writeAndRead(check, nodes);
  },
};

function runCreate(nodes) {
  const places = nodes.map(({ port }) => `127.0.0.1:${port}`);
  return runCli(['--cluster', 'create', ...places, '--cluster-replicas', '1', '--cluster-yes'], { limitMs: 120_000 });
}

async function create(nodes) {
  for (const { port } of nodes) expectSame((await clusterInfo(port)).cluster_state, 'fail', 'the state without slots');
  const { code, all } = await runCreate(nodes);
  expectSame(code, 0, `exit code\n${all}`);
  expectMatch(all, /\[OK\] All nodes agree about slots configuration\./, 'agreement');
  expectSame(all.trimEnd().split('\n').at(-1), '[OK] All 16384 slots covered.', 'the last line');
  expect(
    !/\[ERR\]|\[WARNING\] (?!.*same host)/i.test(all.replace(/anti-affinity[^\n]*/gi, '')),
    `expected no error or warning, found:\n${all}`,
  );
}

/** Roles spread by heartbeat, so the last replica may become known a second after all slots are served. */
function agree(nodes) {
  return until(
    async () => {
      const maps = await Promise.all(nodes.map(({ port }) => clusterSlots(port)));
      const views = await Promise.all(nodes.map(({ port }) => clusterNodes(port)));
      const ranges = ['0-5460', '5461-10922', '10923-16383'];
      const expected = ranges.map((range, i) => {
        const replica = views[0].find(({ primary }) => primary === nodes[i].id);
        return `${range} 127.0.0.1:${nodes[i].port} ${nodes[i].id} ${replica?.address.split('@')[0]} ${replica?.id}`;
      });
      // CLUSTER SLOTS omits a replica until its offset is above 0.
      const isRight = (map) => expected.sort().every((row, i) => row.startsWith(map[i]));
      const isSame = (map) => map.length === 3 && map.join() === maps[0].join();
      return maps.every((map) => isSame(map) && isRight(map)) && views.every(hasThreePairs);
    },
    { timeoutMs: AGREE_LIMIT_MS, describe: () => cli(nodes[0].port, 'cluster', 'nodes') },
  );
}

function hasThreePairs(rows) {
  const primaries = rows.filter(({ flags }) => flags.includes('master')).map(({ id }) => id);
  const followed = rows.filter(({ flags }) => flags.includes('slave')).map(({ primary }) => primary);
  return primaries.length === 3 && primaries.sort().join() === followed.sort().join();
}

async function inspect(check, nodes) {
  const onEachNode = (name, run) =>
    check(name, async () => {
      for (const { port } of nodes) await run(`127.0.0.1:${port}`);
    });
  await onEachNode('--cluster check is clean on each node', async (place) => {
    const { code, all } = await runCli(['--cluster', 'check', place]);
    expectSame(code, 0, `exit code\n${all}`);
    expectMatch(all, /\[OK\] All nodes agree about slots configuration\./, 'agreement');
    expectMatch(all, /\[OK\] All 16384 slots covered\./, 'coverage');
    expect(!/\[ERR\]|\[WARNING\]/.test(all), `expected no error or warning, found:\n${all}`);
  });
  await onEachNode('--cluster info counts three primaries on each node', async (place) => {
    const { code, all } = await runCli(['--cluster', 'info', place]);
    expectSame(code, 0, `exit code\n${all}`);
    expectMatch(all, /^\[OK\] 0 keys in 3 (masters|primaries)\.$/m, 'the total');
    expectSame(
      all.match(/-> 0 keys \| 546\d slots \| 1 (slaves|replicas)\.$/gm)?.length,
      3,
      `rows of primaries in\n${all}`,
    );
  });
  await onEachNode('--cluster call on each node is answered by all six', async (place) => {
    const { code, all } = await runCli(['--cluster', 'call', place, 'ping']);
    expectSame(code, 0, `exit code\n${all}`);
    expectSame(all.match(/^127\.0\.0\.1:\d+: PONG$/gm)?.length, 6, `PONGs in\n${all}`);
  });
}

async function writeAndRead(check, nodes) {
  const keys = keysOf('cli', KEYS);
  const written = await check(`${KEYS} keys are written through redis-cli -c`, () => writeByCli(nodes[0].port, keys));
  const afterWrites = (name, run) => check(name, run, written);
  await afterWrites(`${KEYS} keys are read through redis-cli -c, from primaries and a replica`, async () => {
    for (const i of [0, 2, 5]) await readByCli(nodes[i].port, keys);
  });
  await afterWrites('each primary has the keys of its slots', async () => {
    const sizes = await Promise.all(nodes.slice(0, 3).map(async ({ port }) => Number(await cli(port, 'dbsize'))));
    expectSame(sizes, KEYS_OF_PRIMARIES, 'the numbers of keys');
  });
  await afterWrites('a replica serves reads only after READONLY, and no writes', async () => {
    const { address } = (await clusterNodes(nodes[0].port)).find(({ primary }) => primary === nodes[2].id);
    const moved = `ERROR,"MOVED 12182 127.0.0.1:${nodes[2].port}"`;
    const expected = [moved, '"OK"', '"copied"', moved, ''].join('\n');
    expectSame(await cli(nodes[2].port, 'set', 'foo', 'copied'), 'OK', 'SET on the primary');
    const input = 'get foo\nreadonly\nget foo\nset foo lost\n';
    const ask = async () => (await runCli(['--csv', '-p', /:(\d+)@/.exec(address)[1]], { input })).all;
    await until(async () => (await ask()) === expected, {
      timeoutMs: AGREE_LIMIT_MS,
      describe: () => `expected:\n${expected}`,
    });
  });
}
