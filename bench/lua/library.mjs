/** `--parts lua`: the CPU time of each function of Lua's library in a loop, beside Redis 7.0. */
import { ReplyError } from '../../test/support/resp.mjs';
import { fixed, geoMean, median, significant } from '../numbers.mjs';
import { CALLS, INPUTS } from './calls.mjs';

/** A loop is long enough once Redis needs this much CPU time for it. */
const LOOP_MS = 20;
/** Rounds that do not count, because V8 is still compiling. */
const WARM_UP_ROUNDS = 2;

function scriptOf(body, setup = '') {
  let source = `${setup} local r for i = 1, tonumber(ARGV[1]) do ${body} end`;
  for (const [name, value] of Object.entries(INPUTS).reverse())
    if (source.split(/\W+/).includes(name)) source = `local ${name} = ${value} ${source}`;
  return source;
}

async function cpuMs(client) {
  const lines = String(await client.call('INFO', 'cpu')).split('\r\n');
  const seconds = (name) => Number(lines.find((line) => line.startsWith(`${name}:`)).split(':')[1]);
  return 1000 * (seconds('used_cpu_sys') + seconds('used_cpu_user'));
}

async function loopMs(client, script, count) {
  const before = await cpuMs(client);
  const reply = await client.call('EVAL', script, 0, count);
  if (reply instanceof ReplyError) throw new Error(`${script}: ${reply.message}`);
  return (await cpuMs(client)) - before;
}

async function countFor(client, script, wantedMs) {
  for (let count = 1; ; count *= 8) {
    const ms = await loopMs(client, script, count);
    if (ms >= wantedMs / 8) return Math.ceil((count * wantedMs) / ms);
  }
}

/** Returns each server's nanoseconds per iteration. */
async function measureCall(clients, script, { rounds, scale }) {
  const count = await countFor(clients.redis, script, LOOP_MS * scale);
  const runs = Object.entries(clients).map(([name, client]) => ({ name, client, times: [] }));
  for (let round = 0; round < WARM_UP_ROUNDS + rounds; round++)
    for (const { client, times } of runs) times.push(await loopMs(client, script, count));
  return Object.fromEntries(runs.map(({ name, times }) => [name, (1e6 * median(times.slice(WARM_UP_ROUNDS))) / count]));
}

/** `servers` has the functions that start `redis`, `ours` and optionally `baseline`. `only` has parts of row names. */
export async function measureLua({ servers, only, ...size }, verdicts) {
  const started = await Promise.all(Object.values(servers).map((start) => start()));
  const clients = {};
  for (const [i, name] of Object.keys(servers).entries()) clients[name] = await started[i].connect();
  const sextets = Object.keys(servers).filter((name) => name !== 'redis');
  const print = (name, cells, verdict = '') =>
    console.log(`${name.padEnd(32)}${cells.map((cell) => cell.padStart(12)).join('')}  ${verdict}`.trimEnd());
  console.log("\nLua's library: CPU time per iteration, and its ratio to Redis' (* a rare call)");
  print('', ['redis, ns', 'ours, ns', ...sextets]);
  const figures = {};
  for (const [name, body, setup] of CALLS) {
    if (only !== undefined && !only.some((part) => name.includes(part))) continue;
    const ns = (figures[name] = await measureCall(clients, scriptOf(body, setup), size));
    const verdict = name.endsWith('*') ? '' : verdicts.judge('lua function', name, ns.ours / ns.redis);
    const ratios = sextets.map((each) => fixed(ns[each] / ns.redis));
    print(name, [significant(ns.redis), significant(ns.ours), ...ratios], verdict);
  }
  const meanOf = (name) => geoMean(Object.values(figures).map((ns) => ns[name] / ns.redis));
  const means = sextets.map((name) => fixed(meanOf(name)));
  print('geometric mean', ['', '', ...means], verdicts.judge('lua geo-mean', '', meanOf('ours')));
  for (const client of Object.values(clients)) client.close();
  await Promise.all(started.map((server) => server.stop()));
  return figures;
}
