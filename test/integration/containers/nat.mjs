/**
 * Runs `sextet up` with the environment and ports of the Dockerfile and compose.yaml, in a network like Docker's.
 *
 *    remote 192.0.2.2 ── 192.0.2.1 host 172.28.0.1 ──┬── 172.28.0.2 redis
 *                        DNAT of the published ports └── 172.28.0.3 app
 *
 * As with Docker Desktop, the host reaches the containers only through the published ports. The script runs itself in
 * a new network namespace, so it does not touch the machine's network. It needs unshare, nsenter, ip, iptables,
 * redis-cli and redis-py, and is skipped if the system does not allow such a namespace.
 *
 *    --only bind,compose      the clusters to start
 *    --clients a,b            some of redis-cli, ioredis, node-redis and redis-py. Default: all
 */
import assert from 'node:assert/strict';
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Checks, expect, skipRun } from '../../support/checks.mjs';
import { PROJECT } from '../../support/programs.mjs';

const checks = new Checks();

const { values: options } = parseArgs({
  options: {
    only: { type: 'string', default: 'bind,compose' },
    clients: { type: 'string' },
    inside: { type: 'boolean' },
  },
});

if (!options.inside) {
  const unshare = (command, stdio) => spawnSync('unshare', ['--map-root-user', '--net', ...command], { stdio });
  const tools = spawnSync('sh', ['-c', 'for p in unshare nsenter ip iptables; do command -v $p || exit 1; done']);
  expect(tools.status === 0, 'This runner needs the packages util-linux, iproute2 and iptables');
  const features =
    'ip link add name v0 type veth && ip link add name b0 type bridge && iptables -t nat -A POSTROUTING -j MASQUERADE';
  const probe = unshare(['sh', '-c', `${features} && echo 1 > /proc/sys/net/ipv4/ip_forward`], 'pipe');
  if (probe.status !== 0) skipRun(`cannot create a network namespace with NAT: ${String(probe.stderr).trim()}`);
  process.exit(unshare([process.execPath, ...process.argv.slice(1), '--inside'], 'inherit').status ?? 1);
}

const read = (name) => readFileSync(join(PROJECT, name), 'utf8');
const pairs = (text, pattern) =>
  Object.fromEntries([...text.matchAll(pattern)].map(([, name, value]) => [name, value]));
const IMAGE_ENV = pairs(read('Dockerfile'), /^ENV (\w+)=(.*)$/gm);
const COMPOSE_ENV = pairs(read('compose.yaml'), /^ +(SEXTET_\w+): "(.*)"$/gm);
const PUBLISHED = [...read('compose.yaml').matchAll(/"127\.0\.0\.1:(\d+)-(\d+):(\d+)-\d+"/g)].flatMap(
  ([, from, to, inner]) => Array.from({ length: to - from + 1 }, (_, i) => [Number(from) + i, Number(inner) + i]),
);
const SEXTET = [process.execPath, join(PROJECT, 'bin', 'sextet.js')];
const dir = mkdtempSync(join(tmpdir(), 'sextet-nat-'));

/** A namespace is the command prefix that enters it. */
const host = [];

function run(namespace, command, env = {}) {
  const [program, ...args] = [...namespace, ...(Array.isArray(command) ? command : command.split(' '))];
  return execFileSync(program, args, {
    encoding: 'utf8',
    stdio: 'pipe',
    timeout: 60_000,
    env: { ...process.env, ...env },
  });
}

/** The namespace lasts as long as its `cat`, which exits with this process. */
async function createNamespace(name, address, gateway) {
  const holder = spawn('unshare', ['--net', 'sh', '-c', 'echo; exec cat']);
  await once(holder.stdout, 'data');
  const namespace = ['nsenter', '--target', String(holder.pid), '--net'];
  run(host, `ip link add ${name} up type veth peer name eth0 netns ${holder.pid}`);
  for (const command of ['link set lo up', 'link set eth0 up', `addr add ${address} dev eth0`])
    run(namespace, `ip ${command}`);
  if (gateway) run(namespace, `ip route add default via ${gateway}`);
  return namespace;
}

async function createNetwork() {
  const redis = await createNamespace('redis', '172.28.0.2/24', '172.28.0.1');
  const app = await createNamespace('app', '172.28.0.3/24', '172.28.0.1');
  const remote = await createNamespace('remote', '192.0.2.2/24', null);
  for (const command of [
    'ip link set lo up',
    'ip link add docker0 up type bridge',
    'ip addr add 172.28.0.1/24 dev docker0',
    'ip link set redis master docker0',
    'ip link set app master docker0',
    'ip addr add 192.0.2.1/24 dev remote',
    'iptables -t nat -A POSTROUTING -s 127.0.0.0/8 -o docker0 -j MASQUERADE',
    'iptables -A OUTPUT -p tcp -d 172.28.0.0/24 -m conntrack ! --ctstate DNAT -j REJECT --reject-with tcp-reset',
  ])
    run(host, command);
  for (const setting of ['ip_forward', 'conf/docker0/route_localnet'])
    writeFileSync(`/proc/sys/net/ipv4/${setting}`, '1');
  for (const [outer, inner] of PUBLISHED) {
    for (const match of ['OUTPUT -d 127.0.0.1', 'PREROUTING -d 192.0.2.1'])
      run(host, `iptables -t nat -A ${match} -p tcp --dport ${outer} -j DNAT --to-destination 172.28.0.2:${inner}`);
  }
  return { redis, app, remote };
}

const PYTHON = `import sys, redis
client = redis.RedisCluster(host=sys.argv[1], port=int(sys.argv[2]), cluster_error_retry_attempts=1)
for key in 'abc':
    client.set(key, 'py')
    assert client.get(key) == b'py'`;

const nodeClient = (library) => (namespace, ip, port) =>
  run(namespace, [process.execPath, join(import.meta.dirname, 'cluster-client.mjs'), library, ip, port]);

/** Each client uses the keys a, b and c, which are on three different primaries. */
const CLIENTS = {
  'redis-cli': (namespace, ip, port) => {
    for (const key of 'abc') assert.equal(run(namespace, `redis-cli -c -h ${ip} -p ${port} set ${key} cli`), 'OK\n');
  },
  ioredis: nodeClient('ioredis'),
  'node-redis': nodeClient('node-redis'),
  'redis-py': (namespace, ip, port) => run(namespace, ['/usr/bin/python3', '-c', PYTHON, ip, port]),
};

async function checkClients(name, ...where) {
  for (const client of options.clients?.split(',') ?? Object.keys(CLIENTS))
    await checks.check(`${name}: ${client}`, () => CLIENTS[client](...where));
}

const { redis, app, remote } = await createNetwork();
const sextet = (args, env = {}) => run(redis, [...SEXTET, ...args.split(' ')], { ...env, SEXTET_DIR: dir });

async function withCluster(name, args, env, work) {
  if (!options.only.split(',').includes(name)) return;
  sextet(`up --detach ${args}`.trim(), env);
  try {
    await work();
  } finally {
    sextet('down');
  }
}

try {
  await withCluster('bind', '--bind 0.0.0.0 --proxy --metrics-port 9121', {}, async () => {
    await checks.check('--bind applies to the proxy', () =>
      run(app, 'redis-cli -e -h 172.28.0.2 -p 7777 mset a 1 b 2'),
    );
    await checks.check('--metrics-port applies to the proxy', () =>
      run(app, [
        process.execPath,
        '-e',
        "fetch('http://172.28.0.2:9120/readyz').then((r) => process.exit(Number(!r.ok)))",
      ]),
    );
    await checkClients('--bind, from another container', app, '172.28.0.2', '7000');
    await checks.check('--bind alone is not enough behind NAT', () =>
      assert.throws(() => CLIENTS['redis-cli'](host, '127.0.0.1', '7100')),
    );
  });
  await withCluster('compose', '--announce 192.0.2.0/24=192.0.2.1:+100', { ...IMAGE_ENV, ...COMPOSE_ENV }, async () => {
    await checkClients('compose, from the host', host, '127.0.0.1', '7100');
    await checkClients('compose, from another container', app, '172.28.0.2', '7000');
    await checkClients('--announce, from a remote machine', remote, '192.0.2.1', '7100');
    await checks.check('redis-cli --cluster check from the host', () =>
      run(host, 'redis-cli --cluster check 127.0.0.1:7100'),
    );
    await checks.check('the health check', () => sextet('status'));
    await checks.check('readiness from the host', async () =>
      assert.equal((await fetch('http://127.0.0.1:9121/readyz')).status, 200),
    );
    await checks.check('a failover from the host', () => run(host, [...SEXTET, 'failover', '127.0.0.1:7100']));
    await checkClients('after the failover, from the host', host, '127.0.0.1', '7100');
  });
} finally {
  rmSync(dir, { recursive: true, force: true });
}
checks.printSummary();
process.exit();
