// @ts-check
/** Starts `sextet proxy` as a process, for tests, runners and benchmarks. */
import { join } from 'node:path';
import { PROJECT, startServer } from './launcher.mjs';

/**
 * @param {number} nodePort The port of any node of the cluster.
 * @param {readonly string[]} [args] Further options.
 * @param {import('./launcher.mjs').ServerOptions} [options]
 */
export function startProxy(nodePort, args = [], options = {}) {
  const program = [process.execPath, join(PROJECT, 'bin', 'sextet.js'), 'proxy'];
  const command = [...program, '--bind', '127.0.0.1', '--port', '{port}', ...args, `127.0.0.1:${nodePort}`];
  return startServer({ ...options, command });
}
