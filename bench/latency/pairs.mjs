/**
 * Compares sextet with Redis in cases that redis-benchmark's default tests do not cover.
 *
 *   single   one client that waits for each reply, as a test or script does
 *   fresh    the first 10,000 requests of a process
 *   visits   clients that connect, send one command and disconnect
 *   aof      the share of throughput retained with AOF enabled
 *   tls      requests and short connections over TLS
 */
import { makeCredentials } from '../../test/support/tls.mjs';
import { freePort } from '../../test/support/launcher.mjs';
import { fixed, median, thousands } from '../numbers.mjs';
import { runBenchmark } from '../server/throughput.mjs';

export const KINDS = ['ours', 'real'];
const SET = ['-t', 'set'];
const VISIT = ['-k', 0, '-t', 'ping_mbulk'];
/** The number of connections that warm up the JIT compiler. */
const WARMING_VISITS = 10_000;

/** Runs `trial` alternately on both servers, prints the medians, and returns them with the median ratios. */
async function inTurns(title, rounds, trial) {
  const taken = { ours: [], real: [] };
  for (let round = 0; round < rounds; round++)
    for (const kind of round % 2 === 0 ? KINDS : KINDS.toReversed()) taken[kind].push(await trial(kind));
  const compare = (of) => ({
    ours: median(taken.ours.map(of)),
    real: median(taken.real.map(of)),
    ratio: median(taken.ours.map((run, round) => of(run) / of(taken.real[round]))),
  });
  const speed = compare((run) => run.perSecond);
  const cpu = compare((run) => run.cpuUs / run.requests);
  const tail = compare((run) => run.tailMs);
  const cell = ({ ours, real, ratio }, form) => `${form(ours)}, redis ${form(real)}: ${fixed(ratio)}`;
  console.log(
    `${title}\n  a second ${cell(speed, thousands)}; CPU us ${cell(cpu, fixed)}; p99.9 ms ${cell(tail, fixed)}`,
  );
  return { speed, cpu, tail };
}

/** Benchmarks two running servers after a warm-up run. */
export async function whenWarm(title, rounds, servers, [requests, ...words]) {
  const trial = (kind) => runBenchmark(servers[kind], Math.round(requests), words);
  for (const kind of KINDS) await trial(kind);
  return inTurns(title, rounds, trial);
}

export async function withPair(start, use) {
  const servers = { ours: await start('ours'), real: await start('real') };
  return use(servers).finally(() => Promise.all(KINDS.map((kind) => servers[kind].stop())));
}

export function measureSingle({ rounds, scale, start }) {
  const run = [40_000 * scale, '-c', 1, ...SET];
  return withPair(start, (servers) => whenWarm('\nSETs of one client, one at a time', rounds, servers, run));
}

export async function measureFresh({ rounds, start }, verdicts) {
  const found = await inTurns('\nthe first 10,000 SETs of a process', rounds, async (kind) => {
    const server = await start(kind);
    return runBenchmark(server, 10_000, SET).finally(() => server.stop());
  });
  verdicts.judge('fresh cpu', '', found.cpu.ratio);
  verdicts.judge('fresh p99.9', '', found.tail.ratio);
  return found;
}

export function measureVisits({ rounds, start }, verdicts) {
  return withPair(start, async (servers) => {
    const visit = (kind) => runBenchmark(servers[kind], 1000, VISIT);
    const first = await inTurns('\nthe first 1,000 clients that connect, send one command and disconnect', 1, visit);
    for (const kind of KINDS) await runBenchmark(servers[kind], WARMING_VISITS, VISIT);
    const later = await inTurns('1,000 such clients after warm-up', rounds, visit);
    verdicts.judge('visit cpu', '', later.cpu.ratio);
    return { first, later };
  });
}

export async function measureAof({ rounds, scale, start }, verdicts) {
  const found = {};
  console.log();
  for (const sync of ['none', 'everysec', 'always']) {
    const config = sync === 'none' ? {} : { appendonly: 'yes', appendfsync: sync, 'auto-aof-rewrite-percentage': 0 };
    const startWithFile = (kind) => start(kind, config);
    await withPair(startWithFile, async (servers) => {
      for (const [depth, requests] of Object.entries({ 1: 60_000, 16: 400_000 })) {
        const name = `${sync}, P=${depth}`;
        found[name] = await whenWarm(`SET, append-only file ${name}`, rounds, servers, [
          requests * scale,
          '-P',
          depth,
          ...SET,
        ]);
        if (sync === 'none') continue;
        const share = found[name].speed.ratio / found[`none, P=${depth}`].speed.ratio;
        console.log(
          `  share of throughput that is left, ours / redis ${fixed(share)} ${verdicts.judge('aof', name, share)}`,
        );
      }
    });
  }
  return found;
}

export async function measureTls({ rounds, scale, start }, verdicts) {
  const { directives, options } = await makeCredentials();
  const startSecure = async (kind) => {
    const port = await freePort();
    return { ...(await start(kind, { ...directives, 'tls-port': port })), port };
  };
  const runs = { 'SET at P=1': [60_000, ...SET], 'SET at P=16': [500_000, '-P', 16, ...SET], visits: [1000, ...VISIT] };
  console.log();
  return withPair(startSecure, async (servers) => {
    const found = {};
    for (const [name, [requests, ...words]] of Object.entries(runs)) {
      found[name] = await whenWarm(`with TLS, ${name}`, rounds, servers, [requests * scale, ...options, ...words]);
      verdicts.judge('tls', name, found[name].speed.ratio);
    }
    return found;
  });
}
