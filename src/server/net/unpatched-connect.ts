/**
 * Tests connections in a new thread, which has its own copy of Node's modules.
 *
 * In a user's process, `net` may be patched. nock and msw emit `connect` on every new socket, and try the real
 * connection only when the caller writes or reads. Code that expects bytes needs nothing from this file, because the
 * bytes are its evidence.
 */
import { once } from 'node:events';
import type { Address } from '../../parsers/address.js';
import { loadBuiltin } from '../builtin.js';

/** A socket that has connected to itself has found no listener. */
const PROGRAM = `
const { parentPort, workerData: { addresses, timeoutMs } } = require('node:worker_threads');
const isSelf = (socket) => socket.localPort === socket.remotePort && socket.localAddress === socket.remoteAddress;
const attempt = (address) => new Promise((resolve) => {
  const socket = require('node:net').connect(address);
  const done = (code) => { socket.destroy(); resolve(code); };
  socket.on('connect', () => done(isSelf(socket) ? 'ECONNREFUSED' : ''));
  socket.on('error', (error) => done(String(error.code)));
  socket.setTimeout(timeoutMs, () => setImmediate(done, 'ETIMEDOUT'));
});
Promise.all(addresses.map(attempt)).then((codes) => parentPort.postMessage(codes));`;

/**
 * Connects to all addresses at once, and returns the error code of each, or '' for success. Returns null if no thread
 * can run, as under Node's permission model.
 */
export async function connectUnpatched(addresses: readonly Address[], timeoutMs: number): Promise<string[] | null> {
  try {
    const { Worker } = loadBuiltin('node:worker_threads');
    // The thread must not inherit `--import` or NODE_OPTIONS, which may load the same patches.
    const worker = new Worker(PROGRAM, { eval: true, execArgv: [], env: {}, workerData: { addresses, timeoutMs } });
    const [codes] = await once(worker, 'message');
    await worker.terminate();
    return codes;
  } catch {
    return null;
  }
}
