/** Runs a sextet server in a temporary directory, on a loopback port with a random password. */
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { MODULE_NAMES, moduleFile } from '../base/modules.js';
import { anywhereFrom, findPort, LOCALHOST } from '../deploy/ports.js';
import { UserError, withFile } from '../system/user-error.js';
import type { Location } from '../client/deployment.js';
import { LOG_TAIL_LINES, serverCommand } from '../deploy/spawn.js';
import { ClusterDirectory } from '../deploy/directory/cluster-directory.js';
import { killNode, type NodeProcess, startNode, StartupError, whenReady } from '../deploy/up/launch.js';

const DATABASES = 1024;
/** The profile redis-8 can hold every value that the other profiles can. */
const WIDEST_PROFILE = [
  'compat redis-8',
  'lua-enable-deprecated-api yes', // for setfenv
  ...MODULE_NAMES.map((name) => `loadmodule ${moduleFile(name)}`),
];

/**
 * `root` is the root directory of this package. `addAof` puts an AOF into the server's directory, for it to load.
 * `profile` has the lines that select the commands and the modules.
 */
export async function withTemporaryServer<T>(
  root: string,
  addAof: ((directory: string) => void) | null,
  use: (location: Location) => Promise<T>,
  profile: readonly string[] = WIDEST_PROFILE,
): Promise<T> {
  const directory = withFile(tmpdir(), () => mkdtempSync(join(tmpdir(), 'sextet-copy-')));
  try {
    addAof?.(directory);
    const port = await findPort(anywhereFrom(Math.random()));
    if (port === null) throw new UserError('Cannot find a free port for a temporary server');
    const password = randomBytes(16).toString('hex');
    withFile(directory, () => writeFileSync(join(directory, 'redis.conf'), configOf(port, password, profile)));
    const member = { name: basename(directory), port };
    const server = startNode(new ClusterDirectory(dirname(directory)), member, serverCommand(root, {}));
    server.lend(); // the server then cleans up even if this process is killed
    try {
      (await whenReady(server, { password, tls: null }).catch((error) => failed(server, error))).close();
      const credentials = { user: null, password, tls: null };
      return await use({ addresses: [{ host: LOCALHOST, port }], credentials, sentinel: null });
    } finally {
      if (server.exitStatus() === null) await killNode(server.pid);
    }
  } finally {
    rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
  }
}

function configOf(port: number, password: string, profile: readonly string[]): string {
  return [
    ...[`bind ${LOCALHOST}`, `port ${port}`, `requirepass ${password}`, ...profile, `databases ${DATABASES}`],
    ...['appendonly yes', 'aof-load-truncated no', 'auto-aof-rewrite-percentage 0'],
    ...['save ""', 'repl-diskless-sync-delay 0', ''],
  ].join('\n');
}

function failed(server: NodeProcess, error: unknown): never {
  if (!(error instanceof StartupError)) throw error;
  const warnings = server
    .logTail(LOG_TAIL_LINES)
    .split('\n')
    .filter((line) => line.includes(' # '));
  throw new UserError(`A temporary server did not start:\n${warnings.slice(-2).join('\n')}`);
}
