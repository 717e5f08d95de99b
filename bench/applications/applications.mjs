/**
 * Compares each profile of sextet with its own real server on the workloads of applications.
 *
 * Each round runs a workload on every server in turn, and the order rotates. A ratio is the median over the rounds. The
 * time of a run ends when the other nodes have caught up, and CPU time is that of all nodes of the deployment.
 *
 * A first round precedes these warm rounds and is reported separately. It includes the compilation of code that the
 * earlier workloads did not use, and the filling of a cache.
 */
import { callOnce } from '../../test/support/client.mjs';
import { fixed, geoMean, median, sum, thousands } from '../numbers.mjs';
import { cpuUs } from '../server/throughput.mjs';
import { DEPLOYMENTS, startDeployment } from './deployments.mjs';
import { WORKLOADS } from './workloads.mjs';

/** The profile of each real server, and the names that sextet and its baseline have beside it in the results. */
export const PEERS = {
  valkey: { compat: 'valkey-9', ours: 'ours', baseline: 'baseline' },
  redis8: { compat: 'redis-8', ours: 'ours redis-8', baseline: 'baseline redis-8' },
  real: { compat: 'redis-7.0', ours: 'ours redis-7.0', baseline: 'baseline redis-7.0' },
};
const NAME_WIDTH = 38;
const COLUMNS = ['per second', 'in the first round', 'per CPU second', 'p99.9 ms'];

/**
 * @param {{ names: string[], compat: string, servers: Record<string, (config: object) => Promise<object>>,
 *   rounds: number, scale: number }} plan `servers` has a start function for sextet, and then one for each server to
 *   compare it with.
 * @param {import('../thresholds.mjs').Verdicts} verdicts
 */
export async function measureApplications({ names, compat, servers, rounds, scale }, verdicts) {
  const rows = {};
  console.log(`\napplication workloads with compat ${compat}, ${rounds} rounds; in parentheses: sextet / that server`);
  console.log(`${''.padEnd(NAME_WIDTH)}${COLUMNS.map(cell).join('')}`);
  for (const deployment of Object.keys(DEPLOYMENTS)) {
    const selected = names.filter((name) => WORKLOADS[name].on === deployment);
    if (selected.length === 0) continue;
    const starts = Object.entries(servers).map(async ([kind, start]) => [
      kind,
      await startDeployment(deployment, start),
    ]);
    const clusters = await Promise.all(starts);
    for (const name of selected) {
      const workload = WORKLOADS[name];
      rows[name] = summarize(await runRounds(workload, clusters, rounds, Math.round(workload.requests * scale)));
      printRow(`${workload.about} (${compat})`, rows[name], verdicts);
    }
    await Promise.all(clusters.flatMap(([, nodes]) => nodes.map((node) => node.stop())));
  }
  const counted = names.filter((name) => !WORKLOADS[name].isOutsideMean);
  const ratios = counted.flatMap((name) => peerOf(rows[name])?.perSecond.ratio ?? []);
  if (ratios.length > 0) {
    const verdict = verdicts.judge('applications geo-mean', compat, geoMean(ratios));
    console.log(`geo-mean of the throughput without PUBLISH, sextet / its peer: ${fixed(geoMean(ratios))} ${verdict}`);
  }
  return rows;
}

async function runRounds(workload, clusters, rounds, requests) {
  const first = {};
  for (const [kind, nodes] of clusters) {
    await callOnce(nodes[0].port, 'FLUSHALL');
    await workload.prepare?.(nodes[0]);
    first[kind] = await runOnce(workload, nodes, requests);
  }
  const samples = Object.fromEntries(clusters.map(([kind]) => [kind, []]));
  for (let round = 0; round < rounds; round++)
    for (let turn = 0; turn < clusters.length; turn++) {
      const [kind, nodes] = clusters[(round + turn) % clusters.length];
      samples[kind].push({ ...(await runOnce(workload, nodes, requests)), firstPerSecond: first[kind].perSecond });
    }
  return samples;
}

async function runOnce({ reset, run, drain }, nodes, requests) {
  await reset?.(nodes[0]);
  const cpuOfAll = () => sum(nodes.map(({ pid }) => cpuUs(pid)));
  const cpuBefore = cpuOfAll();
  const { perSecond, tailMs = Number.NaN } = await run(nodes[0], requests, nodes);
  const endedAt = performance.now();
  await drain?.(nodes);
  const seconds = requests / perSecond + (performance.now() - endedAt) / 1000;
  return { perSecond: requests / seconds, perCpuSecond: (requests * 1e6) / (cpuOfAll() - cpuBefore), tailMs };
}

/** For each server and figure: its median, and the median of sextet's ratios to it. */
function summarize(samples) {
  const [ours] = Object.values(samples);
  const figure = (runs, name) => ({
    value: median(runs.map((run) => run[name])),
    ratio: median(runs.map((run, round) => ours[round][name] / run[name])),
  });
  const figures = (runs) => Object.fromEntries(Object.keys(runs[0]).map((name) => [name, figure(runs, name)]));
  return Object.fromEntries(Object.entries(samples).map(([kind, runs]) => [kind, figures(runs)]));
}

const peerOf = (row) => row[Object.keys(row).find((kind) => kind in PEERS)];
const cell = (text) => text.padStart(20);

function printRow(about, row, verdicts) {
  const peer = peerOf(row);
  const missed = [];
  if (peer !== undefined) {
    if (verdicts.judge('each application', about, peer.perSecond.ratio) === 'short') missed.push('throughput');
    const tail = peer.tailMs.ratio;
    if (!Number.isNaN(tail) && verdicts.judge('application p99.9', about, tail) === 'short') missed.push('p99.9');
  }
  console.log(`${about}${missed.length > 0 ? `   short: ${missed.join(', ')}` : ''}`);
  for (const [kind, { perSecond, firstPerSecond, perCpuSecond, tailMs }] of Object.entries(row)) {
    const isOurs = kind.startsWith('ours');
    const show = ({ value, ratio }, format) =>
      cell(Number.isNaN(value) ? '' : `${format(value)}${isOurs ? ' '.repeat(7) : ` (${fixed(ratio)})`}`);
    const rates = [perSecond, firstPerSecond, perCpuSecond].map((rate) => show(rate, thousands));
    const cells = [...rates, show(tailMs, fixed)];
    console.log(`  ${(isOurs ? 'sextet' : kind).padEnd(NAME_WIDTH - 2)}${cells.join('')}`);
  }
}
