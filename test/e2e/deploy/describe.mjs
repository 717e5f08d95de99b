/**
 * Describes running servers by the directives that differ from a server's own defaults. As a program, it prints that
 * for the servers of the surrounding `sextet exec`.
 */
import { readFileSync } from 'node:fs';
import Redis from 'ioredis';

const SHOWN = new RegExp(
  '^(bind|save|append(only|fsync)|cluster-(enabled|node-timeout|port|announce-(hostname|rules))|repl-diskless-sync-delay|' +
    'requirepass|masterauth|maxmemory|protected-mode|tls-(cluster|replication|auth-clients)|' +
    'compat|durability|managed-service|warn-newer-than|lua-key-locking)$',
);
const EXTENSIONS = ['compat', 'durability', 'managed-service', 'warn-newer-than', 'lua-key-locking'];
const BORING = ['', 'no', '0', 'none', 'async'];

async function withClient(url, ca, use) {
  const client = new Redis(url, { enableReadyCheck: false, ...(url.startsWith('rediss') && { tls: { ca } }) });
  try {
    return await use((...args) => client.call(...args).catch((error) => error.message));
  } finally {
    client.disconnect();
  }
}

const pairsOf = (list) => Array.from({ length: list.length / 2 }, (_, i) => [list[2 * i], list[2 * i + 1]]);

export function describeServer(url, ca) {
  return withClient(url, ca, async (call) => {
    const port = Number(new URL(url).port);
    const config = await call('CONFIG', 'GET', '*', 'cluster-announce-rules', ...EXTENSIONS);
    const [info, nodes, modules] = [await call('INFO'), await call('CLUSTER', 'NODES'), await call('MODULE', 'LIST')];
    const directives = (Array.isArray(config) ? pairsOf(config) : [])
      .filter(([name, value]) => SHOWN.test(name) && !BORING.includes(value))
      .map(([name, value]) =>
        name === 'cluster-port' ? `${name} ${Number(value) === port + 10_000 ? '+10000' : 'any'}` : `${name} ${value}`,
      );
    const count = (role) => nodes.split('\n').filter((line) => line.includes(role)).length;
    return [
      ...(Array.isArray(config) ? directives.sort() : [config.split(',')[0]]),
      /connected/.test(nodes)
        ? `${count('master')} primaries, ${count('slave')} replicas`
        : `${/connected_slaves:(\d+)/.exec(info)?.[1]} replicas`,
      ...(Array.isArray(modules) ? modules.map(([, name]) => `module ${name}`).sort() : []),
    ];
  });
}

export function describeSentinel(url, ca) {
  return withClient(url, ca, async (call) => {
    const [primary] = await call('SENTINEL', 'MASTERS');
    const shown = /^(name|quorum|num-|down-after|failover-timeout)/;
    return pairsOf(primary).flatMap(([name, value]) => (shown.test(name) ? `sentinel ${name} ${value}` : []));
  });
}

if (process.argv[1] === import.meta.filename) {
  const { env } = process;
  const ca = env.REDIS_CA_FILE && readFileSync(env.REDIS_CA_FILE);
  const urls = env.SEXTET_EXEC_URLS.split(' ').filter((url) => !url.includes('+sentinel'));
  const lines = [];
  for (const url of urls) lines.push(...(await describeServer(url, ca)));
  if (env.REDIS_SENTINEL_NODES) {
    const sentinel = Object.assign(new URL(env.REDIS_SENTINEL_PRIMARY_URL), {
      host: env.REDIS_SENTINEL_NODES.split(',')[0],
    });
    lines.push(...(await describeServer(env.REDIS_SENTINEL_PRIMARY_URL, ca)));
    lines.push(...(await describeSentinel(sentinel.href, ca)));
  }
  const variables = Object.keys(env).filter((name) => /^(REDIS|UPSTASH)_/.test(name));
  console.log([...lines, variables.sort().join(' ')].join('\n'));
}
