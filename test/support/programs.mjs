// @ts-check
/**
 * Finds the server programs that the launcher starts, and installs those from conda-forge on first use. Tells the tests
 * whether an installed program has a version that they know.
 */
import { execFile, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

export const PROJECT = fileURLToPath(new URL('../..', import.meta.url));
export const SEXTET_SERVER = join(PROJECT, 'bin', 'sextet-server.js');
const CACHE = join(PROJECT, '.cache', 'servers');

/** The servers that sextet is compared with. The environment variable overrides the path of the program. */
export const REFERENCE_SERVERS = {
  real: { program: 'redis-server', version: '7.0.15', variable: 'SEXTET_REDIS_SERVER', isFromConda: false },
  valkey: { program: 'valkey-server', version: '9.1.0', variable: 'SEXTET_VALKEY_SERVER', isFromConda: true },
  redis8: { program: 'redis-server', version: '8.8.0', variable: 'SEXTET_REDIS8_SERVER', isFromConda: true },
  /** The version that matches the available test suite of Redis 8. */
  redis86: { program: 'redis-server', version: '8.6.2', variable: 'SEXTET_REDIS86_SERVER', isFromConda: true },
};

/** The real server that each profile follows. */
export const REFERENCE_OF = { 'redis-7.0': 'real', 'valkey-9': 'valkey', 'redis-8': 'redis8' };

/** Only the system Python sees Debian's packages. */
export const PYTHON = '/usr/bin/python3';

/** The installed programs that Vitest files use: how to ask for the version, and the one that the tests know. */
// biome-ignore format: a table
const INSTALLED = {
  'redis-server': { known: REFERENCE_SERVERS.real.version, command: [installedRedis(), '--version'] },
  'redis-cli':    { known: REFERENCE_SERVERS.real.version, command: ['redis-cli', '--version'] },
  'redis-py':     { known: '4.3.4', command: [PYTHON, '-c', 'import redis; print(redis.__version__)'] },
};

/** The program of the server kind `real`. */
export function installedRedis() {
  return process.env[REFERENCE_SERVERS.real.variable] || REFERENCE_SERVERS.real.program;
}

/**
 * Returns why the tests cannot use a program, or null if they can. Another version may need other directives, or reply
 * differently.
 * @param {keyof typeof INSTALLED} name
 * @throws in the gate and the other parts, whose runner sets SEXTET_GATE.
 */
function whyUnusable(name) {
  const { known, command } = INSTALLED[name];
  const [program = '', ...args] = command;
  const { status, stdout } = spawnSync(program, args, { encoding: 'utf8' });
  const found = status === 0 ? (/\d+\.\d+\.\d+/.exec(stdout)?.[0] ?? 'an unknown version') : 'none';
  if (found === known) return null;
  const reason = `needs ${name} ${known}, but found ${found}`;
  if (process.env.SEXTET_GATE) throw new Error(`The gate ${reason}.`);
  return reason;
}

/**
 * For a step of a test. Prints why it is skipped, which Vitest's dot reporter would not.
 * @param {keyof typeof INSTALLED} name
 */
export function mayUse(name, what = 'a step') {
  const reason = whyUnusable(name);
  if (reason !== null) process.stderr.write(`SKIPPED: ${what} ${reason}\n`);
  return reason === null;
}

/**
 * Skips the running test unless the program has the known version.
 * @param {{ task: { name: string }, skip(note: string): void }} context Vitest's test context
 * @param {keyof typeof INSTALLED} name
 */
export function needProgram(context, name) {
  if (!mayUse(name, `"${context.task.name}"`)) context.skip(`needs ${name} ${INSTALLED[name].known}`);
}

/** @typedef {'ours' | keyof typeof REFERENCE_SERVERS} ServerKind */

/** @type {Map<string, Promise<string>>} */
const installations = new Map();

/**
 * The program, with its leading arguments, that starts a server of this kind.
 * @param {ServerKind} kind
 * @returns {Promise<string[]>}
 */
export async function serverCommand(kind) {
  if (kind === 'ours') return [process.execPath, SEXTET_SERVER];
  if (!Object.hasOwn(REFERENCE_SERVERS, kind))
    throw new Error(`Unknown server "${kind}". Use one of: ours, ${Object.keys(REFERENCE_SERVERS).join(', ')}`);
  const server = REFERENCE_SERVERS[kind];
  const override = process.env[server.variable];
  if (override) return [override];
  if (!server.isFromConda) return [server.program];
  const installation = installations.get(kind) ?? install(server);
  installations.set(kind, installation);
  return [await installation];
}

/** @param {{ program: string, version: string, variable: string }} server */
async function install({ program, version, variable }) {
  return join(await installFromConda(program, version, `set ${variable} to the path of ${program}`), 'bin', program);
}

/**
 * Returns the prefix of a conda-forge package. Installs into a temporary directory and renames it, so that other
 * processes never see a partial installation.
 * @param {string} name
 * @param {string} version
 * @param {string} alternative what the user can do instead, for the error message
 */
export async function installFromConda(name, version, alternative) {
  const prefix = join(CACHE, `${name}-${version}`);
  if (existsSync(prefix)) return prefix;
  mkdirSync(CACHE, { recursive: true });
  const staging = mkdtempSync(join(CACHE, 'staging-'));
  const source = ['--override-channels', '-c', 'conda-forge', `${name}=${version}`];
  try {
    await promisify(execFile)('micromamba', ['create', '-y', '-q', '-p', join(staging, 'env'), ...source]);
    renameSync(join(staging, 'env'), prefix);
  } catch (error) {
    if (existsSync(prefix)) return prefix; // another process finished first
    const { code, message } = /** @type {NodeJS.ErrnoException} */ (error);
    const reason = code === 'ENOENT' ? 'micromamba is not on PATH. Install micromamba' : `${message.trim()}\nTry again`;
    throw new Error(`Cannot install ${name} ${version}: ${reason}, or ${alternative}.`);
  } finally {
    rmSync(staging, { recursive: true, force: true });
  }
  return prefix;
}
