/**
 * Compares `sextet proxy` with Debian's nutcracker (twemproxy) and with a direct connection.
 *
 * All of them use the same redis-server: a cluster of one node, because nutcracker cannot follow redirects. The order
 * of the targets rotates between rounds. `--threads` can only gain from cores that the server and redis-benchmark leave
 * free.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { needPrograms } from '../../scripts/apt.mjs';
import { startCluster } from '../../test/support/cluster.mjs';
import { freePort, startServer } from '../../test/support/launcher.mjs';
import { startProxy } from '../../test/support/proxy.mjs';
import { fixed, median, sum, thousands } from '../numbers.mjs';
import { cpuUs, runBenchmark } from '../server/throughput.mjs';

const REQUESTS = { 1: 200_000, 16: 1_600_000 };
const LATENCY_REQUESTS = 40_000;
const THREADS = Math.max(2, Math.min(4, availableParallelism() - 2));

export async function measureProxy({ rounds, scale }, verdicts) {
  needPrograms('nutcracker');
  const direct = (await startCluster({ primaries: 1, kind: 'real' })).nodes[0].server;
  const targets = {
    direct,
    nutcracker: await startNutcracker(direct),
    sextet: await startProxy(direct.port),
    [`sextet --threads ${THREADS}`]: await startProxy(direct.port, ['--threads', String(THREADS)]),
  };
  for (const target of Object.values(targets)) await sample(target, 50_000, ['-P', 4, '-t', 'set,get']); // warms up
  const figures = {};
  for (const depth of [1, 16])
    for (const test of ['SET', 'GET']) {
      const title = `${test} P=${depth}`;
      const samples = await compare(targets, rounds, REQUESTS[depth] * scale, ['-P', depth, '-t', test]);
      figures[title] = printThroughput(title, samples, verdicts);
    }
  const single = await compare(targets, rounds, LATENCY_REQUESTS * scale, ['-c', 1, '-t', 'GET']);
  figures.latency = printLatency(single);
  await Promise.all(Object.values(targets).map((target) => target.stop()));
  return figures;
}

async function startNutcracker({ port: serverPort, dir }) {
  const [port, statsPort] = [await freePort(), await freePort()];
  const conf = join(dir, 'nutcracker.yml');
  writeFileSync(
    conf,
    `bench:\n  listen: 127.0.0.1:${port}\n  redis: true\n  servers:\n   - 127.0.0.1:${serverPort}:1\n`,
  );
  return startServer({ port, command: ['nutcracker', '-c', conf, '-a', '127.0.0.1', '-s', String(statsPort)] });
}

/** The CPU time includes the workers of `--threads`. */
async function sample(target, requests, call) {
  const children = readFileSync(`/proc/${target.pid}/task/${target.pid}/children`, 'utf8').split(' ').filter(Boolean);
  const before = sum(children.map(cpuUs));
  const result = await runBenchmark(target, Math.round(requests), call);
  return { perSecond: result.perSecond, cpuUs: (result.cpuUs + sum(children.map(cpuUs)) - before) / requests };
}

async function compare(targets, rounds, requests, call) {
  const names = Object.keys(targets);
  const samples = Object.fromEntries(names.map((name) => [name, []]));
  for (let round = 0; round < rounds; round++)
    for (const i of names.keys()) {
      const name = names[(i + round) % names.length];
      samples[name].push(await sample(targets[name], requests, call));
    }
  return samples;
}

function printThroughput(title, samples, verdicts) {
  console.log(`\n${`${title}, 50 clients`.padEnd(24)}     req/s  / nutcracker  cpu us`);
  return Object.entries(samples).map(([name, taken]) => {
    const perSecond = median(taken.map((it) => it.perSecond));
    const ratio = median(taken.map((it, round) => it.perSecond / samples.nutcracker[round].perSecond));
    const cpu = median(taken.map((it) => it.cpuUs));
    const verdict = name === 'sextet' ? verdicts.judge('proxy', title, ratio) : '';
    const columns = [thousands(perSecond).padStart(10), fixed(ratio).padStart(14), fixed(cpu).padStart(8)];
    console.log(`${name.padEnd(24)}${columns.join('')}  ${verdict}`);
    return { name, perSecond, ratio, cpuUs: cpu };
  });
}

function printLatency(samples) {
  const meanUs = (taken) => median(taken.map(({ perSecond }) => 1e6 / perSecond));
  console.log(`\n${'GET, 1 client'.padEnd(24)}   mean us  added us`);
  return Object.entries(samples).map(([name, taken]) => {
    const [latencyUs, addedUs] = [meanUs(taken), meanUs(taken) - meanUs(samples.direct)];
    console.log(`${name.padEnd(24)}${fixed(latencyUs, 1).padStart(10)}${fixed(addedUs, 1).padStart(10)}`);
    return { name, latencyUs, addedUs };
  });
}
