/** Copies two keys between the starter's two sides of replication, and prints `hasSynced` at each. */
import { once } from 'node:events';
import { createServer } from 'node:net';
import { Replicas } from '../../../project/starter/js/replicas.mjs';
import { Replication } from '../../../project/starter/js/replication.mjs';
import { until } from '../../support/until.mjs';

const data = new Map(Object.entries({ a: '1', b: '2' }));
const server = createServer(new Replicas().accept(data)).listen(0, '127.0.0.1');
await once(server, 'listening');
const primary = { ip: '127.0.0.1', port: server.address().port };
const replication = new Replication(primary, 0, ([, key]) => console.log(`${key} ${replication.hasSynced}`));
await until(() => replication.hasSynced);
process.stdout.write('synchronized\n', () => process.exit());
