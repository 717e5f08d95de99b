/**
 * Checks that `redis-cli --cluster create` builds a healthy cluster of three primaries and three replicas.
 *
 * Then runs `--cluster check`, `info` and `call` on each node, and writes 1,000 keys through redis-cli -c.
 */
import { expect, expectMatch, expectSame } from '../../../support/checks.mjs';
import { until } from '../../../support/until.mjs';
import { cli, clusterNodes, clusterSlots, runCli, untilOk, withNodes } from '../../cluster/nodes.mjs';
import { keysOf, readByCli, writeByCli } from '../../cluster/keys.mjs';

const NODE_TIMEOUT_MS = 5_000;
const AGREE_LIMIT_MS = 20_000;
const KEYS = 1_000;

export function checkCreate(checks, server) {
  return withNodes(6, { ...server, nodeTimeoutMs: NODE_TIMEOUT_MS }, async (nodes) => {
    if (!(await checks.check('create covers all slots', () => create(nodes)))) return;
    await checks.check('all six nodes report cluster_state:ok', () => untilOk(nodes, AGREE_LIMIT_MS));
    await checks.check('all six agree on slots and roles', () => agree(nodes));
    await inspect(checks, nodes);
    await writeAndRead(checks, nodes);
  });
}

async function create(nodes) {
  const places = nodes.map(({ port }) => `127.0.0.1:${port}`);
  const args = ['--cluster', 'create', ...places, '--cluster-replicas', '1', '--cluster-yes'];
  const { code, all } = await runCli(args, { limitMs: 120_000 });
  expectSame(code, 0, `exit code\n${all}`);
  expectMatch(all, /\[OK\] All nodes agree about slots configuration\./, 'agreement');
  expectSame(all.trimEnd().split('\n').at(-1), '[OK] All 16384 slots covered.', 'the last line');
  expect(
    !/\[ERR\]|\[WARNING\] (?!.*same host)/i.test(all.replace(/anti-affinity[^\n]*/gi, '')),
    `expected no error or warning, found:\n${all}`,
  );
  return 'it ends with "[OK] All 16384 slots covered."';
}

/** Roles spread by heartbeat, so the last replica may become known a second after all slots are served. */
function agree(nodes) {
  return until(
    async () => {
      const maps = await Promise.all(nodes.map(({ port }) => clusterSlots(port)));
      const views = await Promise.all(nodes.map(({ port }) => clusterNodes(port)));
      return maps.every((map) => map.join() === maps[0].join()) && views.every(hasThreePairs);
    },
    { timeoutMs: AGREE_LIMIT_MS, describe: () => cli(nodes[0].port, 'cluster', 'nodes') },
  );
}

function hasThreePairs(rows) {
  const primaries = rows.filter(({ flags }) => flags.includes('master')).map(({ id }) => id);
  const followed = rows.filter(({ flags }) => flags.includes('slave')).map(({ primary }) => primary);
  return primaries.length === 3 && primaries.sort().join() === followed.sort().join();
}

async function inspect(checks, nodes) {
  for (const { port, name } of nodes) {
    const place = `127.0.0.1:${port}`;
    await checks.check(`--cluster check ${name} is clean`, async () => {
      const { code, all } = await runCli(['--cluster', 'check', place]);
      expectSame(code, 0, `exit code\n${all}`);
      expectMatch(all, /\[OK\] All nodes agree about slots configuration\./, 'agreement');
      expectMatch(all, /\[OK\] All 16384 slots covered\./, 'coverage');
      expect(!/\[ERR\]|\[WARNING\]/.test(all), `expected no error or warning, found:\n${all}`);
    });
    await checks.check(`--cluster info ${name} counts three primaries`, async () => {
      const { code, all } = await runCli(['--cluster', 'info', place]);
      expectSame(code, 0, `exit code\n${all}`);
      expectMatch(all, /^\[OK\] \d+ keys in 3 (masters|primaries)\.$/m, 'the total');
      expectSame(
        all.match(/-> \d+ keys \| 546\d slots \| 1 (slaves|replicas)\.$/gm)?.length,
        3,
        `rows of primaries in\n${all}`,
      );
    });
    await checks.check(`--cluster call ${name} ping is answered by all six`, async () => {
      const { code, all } = await runCli(['--cluster', 'call', place, 'ping']);
      expectSame(code, 0, `exit code\n${all}`);
      expectSame(all.match(/^127\.0\.0\.1:\d+: PONG$/gm)?.length, 6, `PONGs in\n${all}`);
    });
  }
}

async function writeAndRead(checks, nodes) {
  const keys = keysOf('cli', KEYS);
  await checks.check(`${KEYS} keys are written through redis-cli -c`, () => writeByCli(nodes[0].port, keys));
  for (const { port, name } of [nodes[0], nodes[2], nodes[5]])
    await checks.check(`${KEYS} keys are read through redis-cli -c, starting at ${name}`, () => readByCli(port, keys));
  await checks.check('the keys are spread over all three primaries', async () => {
    const primaries = (await clusterNodes(nodes[0].port)).filter(({ flags }) => flags.includes('master'));
    const ports = primaries.map(({ address }) => /:(\d+)@/.exec(address)[1]);
    const sizes = await Promise.all(ports.map(async (port) => Number(await cli(port, 'dbsize'))));
    expectSame(
      sizes.reduce((sum, size) => sum + size, 0),
      KEYS,
      `keys on ${sizes}`,
    );
    expect(
      sizes.every((size) => size > KEYS / 10),
      `expected over ${KEYS / 10} keys on each primary, found ${sizes}`,
    );
  });
}
