/**
 * Builds the connection examples that `sextet up` prints for common clients. Each can be copied and run unchanged.
 *
 *    sextet cli -c -p 7000 --tls --cacert sextet-data/tls/ca.crt
 */
import type { Address } from '../../parsers/address.js';
import type { RunningCluster } from '../../deploy/up/cluster.js';
import { sentinelsOf } from '../../deploy/up/sentinels.js';
import { HOST_NAME } from '../../deploy/host-name.js';
import { sentinelExamples } from '../sentinel/examples.js';
import { displayPath } from './shell-command.js';
import { shellQuote } from '../../system/shell-quote.js';

/** A line of code and an optional comment that names the client library. */
export type ConnectionExample = readonly [line: string, comment: string];

/** Returns the connection examples for a cluster. File paths are relative to `cwd` where possible. */
export function connectionExamples(
  { description, dir, login, topology }: RunningCluster,
  cwd: string,
  program: string,
): readonly ConnectionExample[] {
  const inCluster = new Set([...topology.members.values()].map((line) => line.port));
  const port = (description.members.find((member) => inCluster.has(member.port)) ?? description.members[0])?.port ?? 0;
  const hasPassword = login.password !== null;
  const { tlsFiles } = dir.accessOf(description);
  const authority = tlsFiles?.cacert ?? tlsFiles?.cert;
  const caPath = authority ? displayPath(authority, cwd) : null;
  const sentinelPorts = sentinelsOf(description).map((member) => member.port);
  if (sentinelPorts.length > 0) return sentinelExamples(sentinelPorts, hasPassword, caPath, program);
  const address = { host: dir.clientHost, port };
  const flags = [
    ...(description.standalone ? [] : ['-c']),
    `-p ${port}`,
    ...(caPath === null ? [] : [`--tls --cacert ${shellQuote(caPath)}`]),
    ...(hasPassword ? ['--askpass'] : []),
  ].join(' ');
  return [
    [`${program} cli ${flags}`, ''],
    [`redis-cli ${flags}`, ''],
    ...(caPath === null
      ? []
      : [[`const ca = readFileSync(${JSON.stringify(caPath)})`, '// used by the next two lines'] as const]),
    ...(description.standalone ? standaloneExamples : clusterExamples)(address, hasPassword, caPath),
  ];
}

function clusterExamples({ host, port }: Address, hasPassword: boolean, caPath: string | null): ConnectionExample[] {
  const seeds = `[{ host: '${host}', port: ${port} }]`;
  if (caPath === null)
    return [[`new Redis.Cluster(${seeds}${hasPassword ? ', { redisOptions: { password } }' : ''})`, '// ioredis']];
  const password = hasPassword ? 'password, ' : '';
  const defaults = `{ ${password}socket: { tls: true, ca } }`;
  const lookup = host === HOST_NAME ? 'dnsLookup: (name, done) => done(null, name), ' : '';
  return [
    [`new Redis.Cluster(${seeds}, { ${lookup}redisOptions: { ${password}tls: { ca } } })`, '// ioredis'],
    [`createCluster({ rootNodes: [{ url: 'rediss://${host}:${port}' }], defaults: ${defaults} })`, '// node-redis'],
    pythonExample('RedisCluster', { host, port }, hasPassword, caPath),
  ];
}

function standaloneExamples({ host, port }: Address, hasPassword: boolean, caPath: string | null): ConnectionExample[] {
  const address = `host: '${host}', port: ${port}`;
  const password = hasPassword ? ', password' : '';
  if (caPath === null) return [[`new Redis({ ${address}${password} })`, '// ioredis']];
  return [
    [`new Redis({ ${address}${password}, tls: { ca } })`, '// ioredis'],
    [`createClient({ socket: { ${address}, tls: true, ca }${password} })`, '// node-redis'],
    pythonExample('Redis', { host, port }, hasPassword, caPath),
  ];
}

function pythonExample(
  className: string,
  { host, port }: Address,
  hasPassword: boolean,
  caPath: string,
): ConnectionExample {
  const password = hasPassword ? 'password=password, ' : '';
  // RedisCluster turns the name into an IP address, which the certificate lacks.
  const check = host === HOST_NAME && className === 'RedisCluster' ? ', ssl_check_hostname=False' : '';
  return [
    `${className}(port=${port}, host='${host}', ${password}ssl=True, ssl_ca_certs=${JSON.stringify(caPath)}${check})`,
    '# redis-py',
  ];
}
