/**
 * Checks the metrics port of a primary, a replica, a cluster node, a sentinel and a proxy with promtool, and compares
 * it with what redis_exporter reports for the same process. It downloads Debian's packages of both.
 */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { unpackProgram } from '../../../scripts/apt.mjs';
import { Checks } from '../../support/checks.mjs';
import { callOnce } from '../../support/client.mjs';
import { freePort, PROJECT, startServer } from '../../support/launcher.mjs';
import { until } from '../../support/until.mjs';

const checks = new Checks();

/** The exporter's metrics that the port does not serve. docs/operate/CONTAINERS.md lists them. */
const NOT_SERVED = /^redis_(exporter_|target_scrape|last_key_groups|sentinel_master_(ok_|ckquorum))/;
/** Values that change between the two scrapes, partly because the exporter is a client. */
const VOLATILE =
  /mem|alloc|cpu|second|client|command|connection|net_|_processed|offset|latency|backlog_hist|error|slowlog/;
/** promtool's advice about names. The names are the exporter's, and it gets the same advice. */
const NAMING_ADVICE = /should (not )?(have|contain)/;

const ATTEMPTS = 10;
const RETRY_MS = 300;

const TOOLS = join(PROJECT, 'build', 'metrics');
const PROMTOOL = unpackProgram('promtool', 'prometheus', TOOLS);
const EXPORTER = unpackProgram('prometheus-redis-exporter', 'prometheus-redis-exporter', TOOLS);

const children = [];
const servers = [];

const get = (port, path) => fetch(`http://127.0.0.1:${port}${path}`).catch(() => null);
const whenStatus = (port, path, status) =>
  until(async () => (await get(port, path))?.status === status, { describe: () => `${path} is not ${status}` });

function samplesOf(text) {
  return new Map([...text.matchAll(/^(redis_.*) (\S+)$/gm)].map(([, series, value]) => [series, Number(value)]));
}

function validate(text) {
  const { status, stderr } = spawnSync(PROMTOOL, ['check', 'metrics'], { input: text, encoding: 'utf8' });
  assert.ok(status === 0 || status === 3, stderr); // 3 means that the text is valid and promtool has advice
  assert.deepEqual(
    stderr.split('\n').filter((line) => line !== '' && !NAMING_ADVICE.test(line)),
    [],
  );
  return `${samplesOf(text).size} samples`;
}

function compare(ownText, exportedText) {
  const [own, exported] = [samplesOf(ownText), samplesOf(exportedText)];
  assert.equal(exported.get('redis_up'), 1);
  assert.equal(exported.get('redis_exporter_last_scrape_error{err=""}'), 0);
  // The exporter also reports empty databases for a sentinel, which has none.
  const isServed = (name) =>
    !NOT_SERVED.test(name) && !(own.has('redis_sentinel_masters') && name.startsWith('redis_db_'));
  const wanted = [...exported].filter(([series]) => isServed(series));
  assert.deepEqual(
    wanted.map(([series]) => series).filter((series) => !own.has(series)),
    [],
  );
  const stable = wanted.filter(
    ([series]) => !VOLATILE.test(series.split('{')[0]) && !series.includes('cluster_messages'),
  );
  assert.deepEqual(
    stable.map(([series]) => [series, own.get(series)]),
    stable,
  );
  const types = exportedText.match(/^# TYPE redis_.*/gm).filter((line) => isServed(line.slice('# TYPE '.length)));
  assert.deepEqual(
    types.filter((line) => !ownText.includes(`${line}\n`)),
    [],
  );
  return `${wanted.length} series, ${stable.length} values equal`;
}

/** Background work, such as an fsync or a rewrite, can begin or end between two scrapes. A wrong value stays wrong. */
async function compareAtRest(own, exported) {
  for (let attempt = 1; ; attempt++) {
    const exportedText = await exported();
    try {
      return compare(await own(), exportedText);
    } catch (error) {
      if (attempt === ATTEMPTS) throw error;
      await sleep(RETRY_MS);
    }
  }
}

async function start(config, args = []) {
  const metricsPort = await freePort();
  const server = await startServer({ config: { ...config, 'metrics-port': metricsPort }, args });
  servers.push(server);
  return { server, port: server.port, metricsPort };
}

try {
  const primary = await start({ 'repl-diskless-sync-delay': 0 });
  const replica = await start({ replicaof: `127.0.0.1 ${primary.port}`, appendonly: 'yes' });
  const node = await start({ 'cluster-enabled': 'yes' });
  const sentinel = await start({ sentinel: `monitor m 127.0.0.1 ${primary.port} 1` }, ['--sentinel']);
  await callOnce(primary.port, 'SET', 'key', 'value', 'EX', 1000);
  await callOnce(primary.port, 'EVAL', String.raw`return {err='A"\\\255{ text'}`, 0).catch(() => {});
  await callOnce(node.port, 'CLUSTER', 'ADDSLOTSRANGE', 0, 16383);
  for (const { metricsPort } of [primary, replica, node, sentinel]) await whenStatus(metricsPort, '/readyz', 200);
  await checks.check('an error code with quotes and invalid UTF-8', async () =>
    validate(await (await get(primary.metricsPort, '/metrics')).text()),
  );
  await callOnce(primary.port, 'CONFIG', 'RESETSTAT');

  const exporterPort = await freePort();
  children.push(
    spawn(
      EXPORTER,
      ['-include-system-metrics', '-web.listen-address', `127.0.0.1:${exporterPort}`, '-redis.addr', ''],
      {
        stdio: 'ignore',
      },
    ),
  );
  await whenStatus(exporterPort, '/health', 200);
  for (const [name, { port, metricsPort }] of Object.entries({ primary, replica, node, sentinel })) {
    const own = async () => (await get(metricsPort, '/metrics')).text();
    const exported = async () => (await get(exporterPort, `/scrape?target=127.0.0.1:${port}`)).text();
    await checks.check(`${name}: promtool`, async () => validate(await own()));
    await checks.check(`${name}: redis_exporter`, () => compareAtRest(own, exported));
  }

  const [proxyPort, proxyMetrics] = [await freePort(), await freePort()];
  const options = `proxy --threads 2 --port ${proxyPort} --metrics-port ${proxyMetrics} 127.0.0.1:${node.port}`;
  children.push(
    spawn(process.execPath, [join(PROJECT, 'bin', 'sextet.js'), ...options.split(' ')], { stdio: 'ignore' }),
  );
  await whenStatus(proxyMetrics, '/readyz', 200);
  for (let i = 0; i < 4; i++) await callOnce(proxyPort, 'GET', 'key');
  await checks.check('proxy: promtool, and totals over two threads', async () => {
    const text = await (await get(proxyMetrics, '/metrics')).text();
    assert.equal(samplesOf(text).get('redis_connections_received_total'), 4);
    return validate(text);
  });

  await Promise.all([primary.server.stop(), node.server.stop()]);
  await checks.check(
    'a replica without its primary is not ready',
    async () => void (await whenStatus(replica.metricsPort, '/readyz', 503)),
  );
  await checks.check(
    'a proxy without its cluster is not ready',
    async () => void (await whenStatus(proxyMetrics, '/readyz', 503)),
  );
} finally {
  for (const child of children) child.kill();
  await Promise.all(servers.map((server) => server.stop()));
}
checks.printSummary();
