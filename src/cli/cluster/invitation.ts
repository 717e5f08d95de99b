/**
 * Builds the connection examples that `sextet up` prints for common clients. Each can be copied and run unchanged.
 *
 *    redis-cli -c -p 7000 --tls --cacert sextet-data/tls/ca.crt
 */
import type { RunningCluster } from '../../tools/cluster.js';
import { authorityIn } from '../../tools/tls/local.js';
import { quoted, shortest } from './typed.js';

/** A line of code and an optional comment that names the client library. */
export type Way = readonly [line: string, comment: string];

/** File paths in the examples are relative to `cwd` where possible. */
export function waysIn({ description, folder, login }: RunningCluster, here: string): readonly Way[] {
  const port = description.members[0]?.port;
  const isLocked = login.password !== null;
  if (login.tls === null) {
    const options = isLocked ? ', { redisOptions: { password } }' : '';
    return [
      [`redis-cli -c -p ${port}${isLocked ? ' --askpass' : ''}`, ''],
      [`new Redis.Cluster([{ host: '127.0.0.1', port: ${port} }]${options})`, '// ioredis'],
    ];
  }
  const authority = shortest(authorityIn(folder.path), here);
  const password = isLocked ? 'password, ' : '';
  const defaults = `{ ${password}socket: { tls: true, ca } }`;
  return [
    [`redis-cli -c -p ${port} --tls --cacert ${quoted(authority)}${isLocked ? ' --askpass' : ''}`, ''],
    [`const ca = readFileSync(${JSON.stringify(authority)})`, '// used by the next two lines'],
    [
      `new Redis.Cluster([{ host: '127.0.0.1', port: ${port} }], { redisOptions: { ${password}tls: { ca } } })`,
      '// ioredis',
    ],
    [`createCluster({ rootNodes: [{ url: 'rediss://127.0.0.1:${port}' }], defaults: ${defaults} })`, '// node-redis'],
    [
      `RedisCluster(port=${port}, host='127.0.0.1', ${isLocked ? 'password=password, ' : ''}ssl=True, ssl_ca_certs=${JSON.stringify(authority)})`,
      '# redis-py',
    ],
  ];
}
