/** The connection examples that `sextet up --sentinel` prints. */
import { PRIMARY_NAME } from '../../deploy/up/sentinels.js';
import type { ConnectionExample } from '../up/connection-examples.js';
import { shellQuote } from '../../system/shell-quote.js';

/** `caPath` is null without TLS. */
export function sentinelExamples(
  ports: readonly number[],
  hasPassword: boolean,
  caPath: string | null,
  program: string,
): ConnectionExample[] {
  const only = (condition: boolean, text: string): string => (condition ? text : '');
  const hasTls = caPath !== null;
  const ca = JSON.stringify(caPath);
  const flags = only(hasTls, ` --tls --cacert ${shellQuote(caPath ?? '')}`) + only(hasPassword, ' --askpass');
  const ioredis =
    only(hasPassword, ', password, sentinelPassword: password') +
    only(hasTls, ', tls: { ca }, sentinelTLS: { ca }, enableTLSForSentinelMode: true');
  const client = [only(hasPassword, 'password'), only(hasTls, 'socket: { tls: true, ca }')].filter(Boolean).join(', ');
  const nodeRedis = only(client !== '', `, nodeClientOptions: { ${client} }, sentinelClientOptions: { ${client} }`);
  const login = [only(hasPassword, 'password=password'), only(hasTls, `ssl=True, ssl_ca_certs=${ca}`)]
    .filter(Boolean)
    .join(', ');
  const python = only(login !== '', `, sentinel_kwargs=dict(${login}), ${login}`);
  const name = `name: '${PRIMARY_NAME}'`;
  return [
    [`${program} cli -p ${ports[0]}${flags} SENTINEL GET-MASTER-ADDR-BY-NAME ${PRIMARY_NAME}`, ''],
    ...(hasTls ? [[`const ca = readFileSync(${ca})`, '// used by the next lines'] as const] : []),
    [`const sentinels = [${ports.join(', ')}].map((port) => ({ host: '127.0.0.1', port }))`, ''],
    [`new Redis({ ${name}, sentinels${ioredis} })`, '// ioredis'],
    [`createSentinel({ ${name}, sentinelRootNodes: sentinels${nodeRedis} })`, '// node-redis'],
    [
      `Sentinel([('127.0.0.1', p) for p in (${ports.join(', ')})]${python}).master_for('${PRIMARY_NAME}')`,
      '# redis-py',
    ],
  ];
}
