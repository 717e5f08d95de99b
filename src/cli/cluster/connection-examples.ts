/**
 * Builds the connection examples that `sextet up` prints for common clients. Each can be copied and run unchanged.
 *
 *    redis-cli -c -p 7000 --tls --cacert sextet-data/tls/ca.crt
 */
import type { RunningCluster } from '../../tools/cluster.js';
import { authorityIn } from '../../tools/tls/local.js';
import { shellQuote, displayPath } from './shell-command.js';

/** A line of code and an optional comment that names the client library. */
export type ConnectionExample = readonly [line: string, comment: string];

/** Returns the connection examples for a cluster. File paths are relative to `cwd` where possible. */
export function connectionExamples(
  { description, dir, login }: RunningCluster,
  cwd: string,
): readonly ConnectionExample[] {
  const port = description.members[0]?.port;
  const hasPassword = login.password !== null;
  if (login.tls === null) {
    const options = hasPassword ? ', { redisOptions: { password } }' : '';
    return [
      [`redis-cli -c -p ${port}${hasPassword ? ' --askpass' : ''}`, ''],
      [`new Redis.Cluster([{ host: '127.0.0.1', port: ${port} }]${options})`, '// ioredis'],
    ];
  }
  const caPath = displayPath(authorityIn(dir.path), cwd);
  const password = hasPassword ? 'password, ' : '';
  const defaults = `{ ${password}socket: { tls: true, ca } }`;
  return [
    [`redis-cli -c -p ${port} --tls --cacert ${shellQuote(caPath)}${hasPassword ? ' --askpass' : ''}`, ''],
    [`const ca = readFileSync(${JSON.stringify(caPath)})`, '// used by the next two lines'],
    [
      `new Redis.Cluster([{ host: '127.0.0.1', port: ${port} }], { redisOptions: { ${password}tls: { ca } } })`,
      '// ioredis',
    ],
    [`createCluster({ rootNodes: [{ url: 'rediss://127.0.0.1:${port}' }], defaults: ${defaults} })`, '// node-redis'],
    [
      `RedisCluster(port=${port}, host='127.0.0.1', ${hasPassword ? 'password=password, ' : ''}ssl=True, ssl_ca_certs=${JSON.stringify(caPath)})`,
      '# redis-py',
    ],
  ];
}
