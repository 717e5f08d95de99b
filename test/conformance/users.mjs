/**
 * `--users` of the proofs: nobody comes in without a name, and each may do only what it is there for.
 *
 *   client      writes and reads keys that begin with a hash tag, waits for replicas, asks who serves a slot
 *   replica     copies: what a node is to its primary (`masteruser`)
 *   operator    everything: redis-cli of the proof
 */
import { randomBytes } from 'node:crypto';
import { Client } from '../support/client.mjs';
import { addSharedConfig } from '../support/launcher.mjs';

/** The arguments of AUTH for clients, once `limitAll` was called. */
const clientLogin = [];
/** Options by which redis-cli comes in as the operator, once `limitAll` was called. */
export const operatorOptions = [];

/** Opens a connection, logged in as `client` if users are limited. */
export function connectClient(port) {
  const client = new Client(port);
  if (clientLogin.length > 0) client.call('AUTH', ...clientLogin).catch(() => {}); // the next command fails too
  return client;
}

/** From now on each server knows these users alone. */
export function limitAll() {
  const [client, replica, operator] = Array.from({ length: 3 }, () => randomBytes(16).toString('hex'));
  clientLogin.push('client', client);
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
