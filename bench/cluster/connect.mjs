/**
 * The commands that cluster clients send when they connect, unpipelined, on one primary of six nodes.
 *
 * Only one cluster runs at a time, because an idle one would take CPU time from the other.
 */
import { formCluster } from '../../test/support/cluster.mjs';
import { fixed, median, significant } from '../numbers.mjs';
import { cpuUs } from '../server/throughput.mjs';

const COMMANDS = ['COMMAND', 'INFO', 'CLUSTER SLOTS', 'CLUSTER INFO'];
const PROFILES = ['valkey-9', 'redis-8', 'redis-7.0'];
const PROTOCOLS = [2, 3];
const CONFIG = { 'cluster-enabled': 'yes', 'repl-diskless-sync-delay': 0 };
const REQUESTS = 1000;
const WARM_UP_ROUNDS = 3;
/**
 * Few nodes get more requests of one of these commands in their life, so most clients meet code that is not optimized.
 */
const FIRST_REQUESTS = 1000;

async function microsPerRequest(server, client, command, count) {
  const before = cpuUs(server.pid);
  for (let i = 0; i < count; i++) {
    client.send(...command.split(' '));
    await client.skipFrame();
  }
  return (cpuUs(server.pid) - before) / count;
}

/** Returns the milliseconds that each command takes on a new node. Forming a cluster would already use some. */
async function firstUse(start) {
  const server = await start({ config: CONFIG });
  const client = await server.connect();
  await client.call('CLUSTER', 'ADDSLOTSRANGE', 0, 16_383);
  const times = {};
  for (const command of COMMANDS) {
    const startedAt = performance.now();
    await client.callRaw(...command.split(' '));
    times[command] = performance.now() - startedAt;
  }
  await server.stop('SIGKILL');
  return times;
}

async function startSix(start) {
  const startShard = () => Promise.all([start({ config: CONFIG }), start({ config: CONFIG })]);
  return (await formCluster(await Promise.all([startShard(), startShard(), startShard()]))).nodes;
}

/** Returns the CPU µs of the first requests of each command. Each has its own node, which no other has warmed up. */
async function coldCost(start, count) {
  const nodes = await startSix(start);
  const costs = {};
  for (const [i, command] of COMMANDS.entries())
    costs[command] = await microsPerRequest(nodes[i].server, nodes[i].client, command, count);
  await Promise.all(nodes.map((node) => node.kill()));
  return costs;
}

/** Returns the median CPU µs of each command, by protocol. The commands take turns, as they do in a handshake. */
async function warmCost(start, rounds, count) {
  const nodes = await startSix(start);
  const [{ server, client }] = nodes;
  const costs = {};
  for (const protocol of PROTOCOLS) {
    await client.callRaw('HELLO', protocol);
    const samples = COMMANDS.map(() => []);
    for (let round = -WARM_UP_ROUNDS; round < rounds; round++)
      for (const [i, command] of COMMANDS.entries())
        samples[i].push(await microsPerRequest(server, client, command, count));
    costs[protocol] = Object.fromEntries(COMMANDS.map((command, i) => [command, median(samples[i].slice(-rounds))]));
  }
  if (/errorstat_/.test(await client.callRaw('INFO', 'errorstats'))) throw new Error(`${server.kind} gave an error`);
  await Promise.all(nodes.map((node) => node.kill()));
  return costs;
}

async function measureServer(start, rounds, scale) {
  const firsts = [];
  const colds = [];
  for (let round = 0; round < rounds; round++) firsts.push(await firstUse(start));
  for (let round = 0; round < Math.min(rounds, 3); round++)
    colds.push(await coldCost(start, Math.ceil(FIRST_REQUESTS * scale)));
  const medians = (all) => Object.fromEntries(COMMANDS.map((it) => [it, median(all.map((each) => each[it]))]));
  return {
    firstMs: medians(firsts),
    coldUs: medians(colds),
    us: await warmCost(start, rounds, Math.ceil(REQUESTS * scale)),
  };
}

/**
 * Returns the figures of Valkey, and of each other server in each profile, such as `'ours redis-8'`.
 *
 * @param {{ servers: Record<string, (options: object) => Promise<object>>, rounds: number, scale: number }} plan
 * @param {import('../thresholds.mjs').Verdicts} verdicts
 */
export async function measureConnect({ servers: { valkey, ...others }, rounds, scale }, verdicts) {
  const figures = { valkey: await measureServer(valkey, rounds, scale) };
  for (const compat of PROFILES)
    for (const [kind, start] of Object.entries(others)) {
      const inProfile = ({ config }) => start({ config: { ...config, compat } });
      figures[`${kind} ${compat}`] = await measureServer(inProfile, rounds, scale);
    }

  console.log(`\nwhat clients send when they connect, ${rounds} rounds; in parentheses: that server / Valkey`);
  const printRow = (title, cellOf) =>
    console.log(title.padEnd(40) + COMMANDS.map((it) => cellOf(it).padStart(16)).join(''));
  printRow('', (command) => command);
  for (const [name, { us, coldUs, firstMs }] of Object.entries(figures)) {
    for (const protocol of PROTOCOLS)
      printRow(`${name}, RESP${protocol}, CPU µs`, (command) => {
        const ratio = us[protocol][command] / figures.valkey.us[protocol][command];
        if (name.startsWith('ours')) verdicts.judge('connect', `${name}, RESP${protocol}, ${command}`, ratio);
        return `${significant(us[protocol][command])} (${fixed(ratio)})`;
      });
    printRow(`${name}, cold, CPU µs`, (command) => {
      return `${significant(coldUs[command])} (${fixed(coldUs[command] / figures.valkey.coldUs[command])})`;
    });
    printRow(`${name}, first use, ms`, (command) => fixed(firstMs[command], 1));
  }
  return figures;
}
