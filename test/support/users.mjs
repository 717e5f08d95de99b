/**
 * The `--users` option of the runners: disables the default user and defines ACL users with minimal permissions.
 *
 *   client      reads and writes keys that start with a hash tag, and may use WAIT and CLUSTER SLOTS
 *   replica     the `masteruser` of replicas
 *   operator    all permissions, for the runner's redis-cli
 */
import { randomBytes } from 'node:crypto';
import { Client } from './client.mjs';
import { addSharedConfig } from './launcher.mjs';

/** The AUTH arguments for clients. Empty until `limitAll` is called. */
const clientLogin = [];
/** The same for the operator. */
export const operatorLogin = [];
/** The redis-cli options that authenticate as the operator. Empty until `limitAll` is called. */
export const operatorOptions = [];

/** Opens a connection, logged in as `client` if users are limited. */
export function connectClient(port) {
  const client = new Client(port);
  if (clientLogin.length > 0) client.call('AUTH', ...clientLogin).catch(() => {}); // the next command fails too
  return client;
}

/** Defines these users on every server that starts from now on. */
export function limitAll() {
  const [client, replica, operator] = Array.from({ length: 3 }, () => randomBytes(16).toString('hex'));
  clientLogin.push('client', client);
  operatorLogin.push('operator', operator);
  operatorOptions.push('--user', 'operator', '--pass', operator, '--no-auth-warning');
  addSharedConfig(async () => ({
    'user default': 'off',
    'user client': `on >${client} ~{*}:* +set +mget +wait +cluster|slots +cluster|info`,
    'user replica': `on >${replica} +psync +replconf +ping`,
    'user operator': `on >${operator} ~* &* +@all`,
    masteruser: 'replica',
    masterauth: replica,
  }));
}
