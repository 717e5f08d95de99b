/**
 * The two clusters of the control, with the same interface. Each Valkey node has a network namespace, and nftables
 * drops packets where they arrive, so that the sender's kernel learns nothing.
 *
 *    clients 192.0.2.1 ── bridge ──┬── 192.0.2.11 valkey-server
 *                                  ⋮
 *                                  └── 192.0.2.16 valkey-server
 *
 * @typedef {{ host: string, port: number }} Address
 * @typedef {object} Cluster
 * @property {Address[]} nodes
 * @property {(node: Address) => Promise<unknown>} partition separates the node from the others, but not from clients
 * @property {(node: Address) => Promise<unknown>} unreachable
 * @property {() => Promise<unknown>} heal
 * @property {() => Promise<unknown>} stop
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { dirname, join } from 'node:path';
import { expect } from '../../../support/checks.mjs';
import { PROJECT, serverCommand } from '../../../support/programs.mjs';
import { until } from '../../../support/until.mjs';
import { run } from '../../cluster/nodes.mjs';

const CLIENT_HOST = '192.0.2.1';
const HOSTS = [11, 12, 13, 14, 15, 16].map((last) => `192.0.2.${last}`);
const PORT = 6379;

async function succeed([program, ...args], options) {
  const { code, out, all } = await run(program, args, options);
  expect(code === 0, `${program} ${args.join(' ')} exited with ${code}:\n${all}`);
  return out;
}

const ip = (enter, ...commands) => succeed([...enter, 'ip', '-batch', '-'], { input: `${commands.join('\n')}\n` });

/** Creates the namespaces. Returns a map from each address to the command prefix that enters its namespace. */
export async function createNetwork() {
  await ip([], 'link set lo up', 'link add name hub up type bridge', `addr add ${CLIENT_HOST}/24 dev hub`);
  const network = new Map([[CLIENT_HOST, []]]);
  for (const [i, host] of HOSTS.entries()) {
    // The namespace lasts as long as its `cat`.
    const holder = spawn('unshare', ['--net', 'sh', '-c', 'echo; exec cat']);
    await once(holder.stdout, 'data');
    const enter = ['nsenter', '--target', String(holder.pid), '--net'];
    await ip([], `link add name v${i} up master hub type veth peer name eth0 netns ${holder.pid}`);
    await ip(enter, 'link set lo up', 'link set eth0 up', `addr add ${host}/24 dev eth0`);
    network.set(host, enter);
  }
  return network;
}

/** Replaces the rules of every namespace, so that no packet passes between `host` and `others`. */
function separate(network, host, others) {
  const apply = ([own, enter]) => {
    const sources = own === host ? others : others.includes(own) ? [host] : [];
    const rules = sources.map((source) => `ip saddr ${source} drop;`).join(' ');
    const input = `flush ruleset\ntable ip faults { chain input { type filter hook input priority 0; ${rules} }; }\n`;
    return succeed([...enter, 'nft', '-f', '-'], { input });
  };
  return Promise.all([...network].map(apply));
}

/** @returns {Promise<Cluster>} */
export async function startValkey(network, dir, config) {
  const [program] = await serverCommand('valkey');
  const cli = join(dirname(program), 'valkey-cli');
  const servers = HOSTS.map((host) => {
    const own = { bind: host, port: PORT, dir, dbfilename: `${host}.rdb`, 'cluster-config-file': `${host}.conf` };
    const all = { ...own, 'cluster-enabled': 'yes', 'protected-mode': 'no', ...config };
    const options = Object.entries(all).flatMap(([name, value]) => [`--${name}`, String(value)]);
    const [nsenter, ...args] = [...network.get(host), program, ...options];
    const server = spawn(nsenter, args, { stdio: 'ignore' });
    return { server, exited: once(server, 'exit') };
  });
  const stop = () => Promise.all(servers.map(({ server, exited }) => server.kill('SIGKILL') && exited));
  const heal = () => separate(network, null, []);
  try {
    await heal();
    for (const host of HOSTS) await until(async () => (await run(cli, ['-h', host, 'PING'])).out === 'PONG\n');
    const addresses = HOSTS.map((host) => `${host}:${PORT}`);
    await succeed([cli, '--cluster', 'create', ...addresses, '--cluster-replicas', '1', '--cluster-yes']);
  } catch (error) {
    await stop();
    throw error;
  }
  const peersOf = (host) => HOSTS.filter((other) => other !== host);
  return {
    nodes: HOSTS.map((host) => ({ host, port: PORT })),
    partition: ({ host }) => separate(network, host, peersOf(host)),
    unreachable: ({ host }) => separate(network, host, [...peersOf(host), CLIENT_HOST]),
    heal,
    stop,
  };
}

/** @returns {Promise<Cluster>} */
export async function startSextet(dir, config) {
  const sextet = (...args) => succeed([process.execPath, join(PROJECT, 'bin/sextet.js'), ...args], { cwd: dir });
  const options = Object.entries(config).flatMap(([name, value]) => ['--config', `${name}=${value}`]);
  await sextet('up', '--detach', '--port', '0', '--like', 'valkey/valkey:9', ...options);
  return {
    nodes: JSON.parse(await sextet('status', '--json')).nodes.map(({ host, port }) => ({ host, port })),
    partition: ({ port }) => sextet('fault', 'partition', String(port)),
    unreachable: ({ port }) => sextet('fault', 'unreachable', String(port)),
    heal: () => sextet('fault', 'heal'),
    stop: () => sextet('down', '--delete'),
  };
}
