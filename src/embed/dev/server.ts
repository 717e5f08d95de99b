/**
 * The process of a development server: an ordinary `sextet-server` that also holds the locks of its directory. They are
 * released only when the process has exited, so two servers never write to one AOF.
 */
import { createHash } from 'node:crypto';
import { statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { writeFilesSync } from '../../system/durable-files.js';
import { takeLock } from '../../server/lock/file-lock.js';
import { freePortsAmong } from '../../server/net/port-probe.js';
import { createRestEndpoint } from '../../deploy/rest-endpoint.js';
import { claimDirectory } from '../../deploy/running/directory-claim.js';
import { acquireLock } from '../../system/named-lock.js';
import { until } from '../../system/wait.js';
import { anywhereFrom, findPort } from '../../deploy/ports.js';
import { FILES, readSettings, type StoredSettings } from './directory.js';
import { lockNameOf, REQUEST_VARIABLE, type StartRequest } from './protocol.js';
import { allLinesOf, type Settings } from './settings.js';
import { Users } from './users.js';

const SHUTDOWN_TIMEOUT_MS = 10_000;
const DIRECTORY_CHECK_MS = 500;
/** A process that exits does not release all of its locks at the same instant. */
const LOCK_POLLING = { everyMs: 100, atMostMs: 1000 };

/** `runServer` starts the server that `process.argv` describes. Returns at once if the directory has a server. */
export async function serveDirectory(runServer: (onReady: () => void) => void): Promise<void> {
  const { dir, settings: wanted }: StartRequest = JSON.parse(process.env[REQUEST_VARIABLE] ?? '');
  const users = new Users(shutDown);
  if ((await acquireLock(lockNameOf(dir), (socket) => users.accept(socket))) === null) return;
  await excludeOthers(dir);
  process.umask(0o077); // the files hold the password and the data
  const settings = await completed(wanted, dir);
  writeFileSync(FILES.config, `# Generated at each start. Edits are lost.\n${allLinesOf(settings).join('\n')}\n`);
  process.argv.splice(2, process.argv.length, FILES.config);
  let isReady = false;
  runServer(() => {
    if (isReady) return; // after DEBUG RESTART
    isReady = true;
    writeFilesSync([{ path: FILES.settings, content: `${JSON.stringify(settings, null, 2)}\n` }]);
    exitIfRemoved(join(dir, FILES.settings));
    users.ready();
  });
}

async function excludeOthers(dir: string): Promise<void> {
  const claim = await until(() => claimDirectory(dir), LOCK_POLLING);
  if (claim === null) throw new Error('"sextet up" is using the directory');
  const refusal = `A development server (pid ${process.pid}) is using this directory. Use another --dir`;
  claim.serve(() => Promise.reject(new Error(refusal)));
  // A named lock is not visible in a container that mounts the same directory.
  if (!(await until(async () => takeLock(FILES.lock) || null, LOCK_POLLING)))
    throw new Error('Another server is using the directory, perhaps in a container');
}

/** Fills in the ports and tokens that the options leave open, if possible with those of the previous server. */
async function completed(wanted: Settings, dir: string): Promise<StoredSettings> {
  const fixed = [...new Set([wanted.port, wanted.rest?.port ?? 0])].filter(Boolean);
  const free = await freePortsAmong(fixed);
  for (const port of fixed)
    if (!free.includes(port))
      throw new Error(`Cannot listen on port ${port}: Address already in use, or not permitted. Use another port.`);
  const previous = readSettings(dir);
  const previousRest = previous?.rest ?? previous?.previousRest;
  const port = wanted.port || (await choosePort(dir, previous?.port, wanted.rest?.port));
  if (!wanted.rest) return { ...wanted, port, previousRest };
  const restPort = wanted.rest.port || (await choosePort(`${dir} rest`, previousRest?.port, port));
  const { token, readOnlyToken } = createRestEndpoint(restPort, { ...previousRest, ...wanted.rest });
  return { ...wanted, port, rest: { port: restPort, token, readOnlyToken } };
}

/** A new port is derived from `name`, so that a GUI's saved connection also works after the directory was deleted. */
async function choosePort(name: string, previous: number | undefined, reserved = 0): Promise<number> {
  const fraction = createHash('sha256').update(name).digest().readUInt32BE() / 2 ** 32;
  const port = await findPort([...(previous === undefined ? [] : [previous]), ...anywhereFrom(fraction)], reserved);
  if (port === null) throw new Error('Cannot find a free port');
  return port;
}

/** Nobody could join the server without its settings file. Its users start a new one. */
function exitIfRemoved(path: string): void {
  const { ino } = statSync(path);
  setInterval(() => statSync(path, { throwIfNoEntry: false })?.ino === ino || process.exit(0), DIRECTORY_CHECK_MS);
}

function shutDown(): void {
  process.emit('SIGTERM');
  setTimeout(() => process.exit(1), SHUTDOWN_TIMEOUT_MS); // a server that cannot save ignores the signal
}
