/**
 * A whole cluster as an application meets it: six new nodes with an AOF, and one ioredis client without pipelining.
 *
 * Only one cluster runs at a time, because an idle one would take CPU time from the other. Each trial starts new
 * processes, so that the first round is measured as often as the others. The client has been warmed up before.
 */
import { Cluster } from 'ioredis';
import { formCluster } from '../../test/support/cluster.mjs';
import { fixed, median, sum, thousands } from '../numbers.mjs';
import { cpuUs } from '../server/throughput.mjs';

const CONFIG = { 'cluster-enabled': 'yes', appendonly: 'yes', 'repl-diskless-sync-delay': 0 };
const USERS = 20;
const VISITS = 8000;
/** The first and last round of each span. V8 is still compiling during the first two spans. */
export const SPANS = { first: [1, 1], early: [2, 6], warm: [7, 16] };
const SESSIONS = 2000;
const PAGES = 2000;
const PAGE = 'x'.repeat(400);

/** Each round has its own pages, so a quarter of its visits miss the cache. */
async function visit(client, round, number) {
  const user = (number * 7919) % SESSIONS;
  const page = `page:${round}:${(number * 104_729) % PAGES}`;
  await client.hgetall(`session:${user}`);
  const views = await client.incr(`views:${user}`);
  if ((await client.get(page)) === null) await client.set(page, PAGE, 'EX', 600);
  await client.hset(`session:${user}`, 'page', page, 'views', views);
}

async function runRound(client, nodes, round, visits) {
  const cpuOfAll = () => sum(nodes.map(({ server }) => cpuUs(server.pid)));
  const [cpuBefore, startedAt] = [cpuOfAll(), performance.now()];
  let next = 0;
  const user = async () => {
    while (next < visits) await visit(client, round, next++);
  };
  await Promise.all(Array.from({ length: USERS }, user));
  return { perSecond: (visits * 1000) / (performance.now() - startedAt), cpuUs: (cpuOfAll() - cpuBefore) / visits };
}

async function runTrial(start, visits) {
  const startShard = () => Promise.all([start({ config: CONFIG }), start({ config: CONFIG })]);
  const { nodes, shards } = await formCluster(await Promise.all([startShard(), startShard(), startShard()]));
  const client = new Cluster([{ host: '127.0.0.1', port: nodes[0].port }]);
  try {
    await client.ping();
    const rounds = [];
    for (let round = 0; round < SPANS.warm[1]; round++) rounds.push(await runRound(client, nodes, round, visits));
    for (const [primary, replica] of shards) await replica.untilSynced(primary);
    return rounds;
  } finally {
    client.disconnect();
    await Promise.all(nodes.map((node) => node.kill()));
  }
}

/**
 * Returns, for each server and span, the median of each figure and of its ratios to Valkey's.
 *
 * @param {{ servers: Record<string, (options: object) => Promise<object>>, rounds: number, scale: number }} plan
 * @param {import('../thresholds.mjs').Verdicts} verdicts
 */
export async function measureWholeCluster({ servers, rounds: trials, scale }, verdicts) {
  const visits = Math.round(VISITS * scale);
  const kinds = Object.keys(servers);
  console.log(`\nsix new nodes under ioredis, ${trials} trials; in parentheses: that server / Valkey`);
  await runTrial(servers.valkey, Math.ceil(visits / 3));
  const samples = Object.fromEntries(kinds.map((kind) => [kind, []]));
  for (let trial = 0; trial < trials; trial++)
    for (let turn = 0; turn < kinds.length; turn++) {
      const kind = kinds[(trial + turn) % kinds.length];
      samples[kind].push(await runTrial(servers[kind], visits));
    }

  const printRow = (title, cells) => console.log(title.padEnd(20) + cells.map((cell) => cell.padStart(24)).join(''));
  printRow('', ['visits per second', "servers' CPU µs a visit"]);
  const figures = Object.fromEntries(kinds.map((kind) => [kind, {}]));
  for (const [span, [from, to]] of Object.entries(SPANS))
    for (const [kind, runs] of Object.entries(samples)) {
      const [perSecond, cpu] = ['perSecond', 'cpuUs'].map((name) => {
        const medianOf = (run) => median(run.slice(from - 1, to).map((round) => round[name]));
        const ratios = runs.map((run, trial) => medianOf(run) / medianOf(samples.valkey[trial]));
        return { value: median(runs.map(medianOf)), ratio: median(ratios) };
      });
      figures[kind][span] = { perSecond, cpuUs: cpu };
      const cells = [perSecond, cpu].map(({ value, ratio }) => `${thousands(value)} (${fixed(ratio)})`);
      printRow(`  ${span}, ${kind === 'ours' ? 'sextet' : kind}`, cells);
    }
  verdicts.judge('whole cluster', '', figures.ours.warm.perSecond.ratio);
  verdicts.judge('whole cluster cpu', '', figures.ours.warm.cpuUs.ratio);
  verdicts.judge('whole cluster first', '', figures.ours.first.perSecond.ratio);
  return figures;
}
