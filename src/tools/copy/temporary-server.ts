/** Runs a sextet server in a temporary directory, on a loopback port with a random password. */
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { MODULE_NAMES, moduleFile } from '../../base/modules.js';
import { LENT, NODE_VARIABLE } from '../../server/start/launcher-protocol.js';
import { LOCALHOST } from '../../deploy/ports.js';
import { UserError, withFile } from '../user-error.js';
import type { Location } from '../net/deployment.js';

const DATABASES = 1024;

/** `root` is the root directory of this package. `addAof` puts an AOF into the server's directory, for it to load. */
export async function withTemporaryServer<T>(
  root: string,
  addAof: ((directory: string) => void) | null,
  use: (location: Location) => Promise<T>,
): Promise<T> {
  const directory = withFile(tmpdir(), () => mkdtempSync(join(tmpdir(), 'sextet-copy-')));
  try {
    addAof?.(directory);
    const [port, password] = [await freePort(), randomBytes(16).toString('hex')];
    withFile(directory, () => writeFileSync(join(directory, 'redis.conf'), configOf(port, password)));
    const server = spawn(process.execPath, [join(root, 'bin', 'sextet-server.js'), 'redis.conf'], {
      cwd: directory,
      env: { ...process.env, [NODE_VARIABLE]: directory },
      windowsHide: true,
    });
    const exited = once(server, 'close');
    server.stdin.on('error', () => {}).write(LENT); // the server then cleans up even if this process is killed
    try {
      await loaded(server, exited);
      const credentials = { user: null, password, tls: null };
      return await use({ addresses: [{ host: LOCALHOST, port }], credentials, sentinel: null });
    } finally {
      server.kill('SIGKILL');
      await exited;
    }
  } finally {
    rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
  }
}

/** The profile redis-8 can hold every value that the other profiles can. */
function configOf(port: number, password: string): string {
  return [
    ...[`bind ${LOCALHOST}`, `port ${port}`, `requirepass ${password}`, 'compat redis-8', `databases ${DATABASES}`],
    'lua-enable-deprecated-api yes', // for setfenv
    ...['appendonly yes', 'aof-load-truncated no', 'auto-aof-rewrite-percentage 0'],
    ...['save ""', 'repl-diskless-sync-delay 0', ...MODULE_NAMES.map((name) => `loadmodule ${moduleFile(name)}`), ''],
  ].join('\n');
}

function loaded(server: ReturnType<typeof spawn>, exited: Promise<unknown>): Promise<void> {
  return new Promise((resolve, reject) => {
    let log = '';
    const read = (chunk: Buffer): void => {
      log = (log + chunk.toString()).slice(-10_000);
      if (log.includes('Ready to accept connections')) resolve();
    };
    server.stdout?.on('data', read);
    server.stderr?.on('data', read);
    const lastLines = (): string =>
      log
        .trim()
        .split('\n')
        .filter((line) => line.includes(' # '))
        .slice(-2)
        .join('\n');
    exited.then(() => reject(new UserError(`A temporary server did not start:\n${lastLines()}`)), reject);
  });
}

async function freePort(): Promise<number> {
  const listener = createServer().listen(0, LOCALHOST);
  await once(listener, 'listening');
  const { port } = listener.address() as AddressInfo;
  await once(listener.close(), 'close');
  return port;
}
