/** Finds the client and the server program of a run. A search never takes one of sextet's shims for a real program. */
import { spawnSync } from 'node:child_process';
import { accessSync, constants, readFileSync, realpathSync, statSync } from 'node:fs';
import { basename, delimiter, dirname, join, resolve } from 'node:path';
import { REFERENCE_OF, SEXTET_SERVER, serverCommand } from '../../support/programs.mjs';
import { Refusal } from './problems.mjs';

const HOW_TO_INSTALL = `Install one, or name it with --client PROGRAM:
  Debian, Ubuntu   sudo apt install redis-tools
  Fedora           sudo dnf install valkey
  macOS            brew install redis
  without root     micromamba create -n redis -c conda-forge redis-server && micromamba activate redis`;

const MAX_SCRIPT_BYTES = 64 * 1024;

/** The options that not every client has. A shim is judged by the client that it stands for, not by its own help. */
// biome-ignore format: a table
const PROFILES_WITH = {
  '--tls':           ['redis-7.0', 'redis-8', 'valkey-9'],
  '--count':         ['redis-8', 'valkey-9'],
  '--keystats':      ['redis-8'],
  '--name':          ['redis-8'],
  '--vset-recall':   ['redis-8'],
  '--hotkeys-count': ['valkey-9'],
};

function outputOf(path, ...args) {
  const { stdout, stderr } = spawnSync(path, args, { encoding: 'utf8', input: '', timeout: 20_000 });
  return `${stdout ?? ''}${stderr ?? ''}`;
}

function isProgram(path) {
  try {
    accessSync(path, constants.X_OK);
    return statSync(path).isFile();
  } catch {
    return false;
  }
}

function onPath(...names) {
  const dirs = (process.env.PATH ?? '').split(delimiter).filter(Boolean);
  return dirs.flatMap((dir) => names.map((name) => resolve(dir, name))).filter(isProgram);
}

/** npm runs scripts in the project's root, and keeps the user's directory in INIT_CWD. */
export const userPath = (path) => resolve(process.env.INIT_CWD ?? '.', path);

function locate(program, option) {
  const path = basename(program) === program ? onPath(program)[0] : userPath(program);
  if (path === undefined || !isProgram(path)) throw new Refusal(`${option}: ${program} is not an executable program.`);
  return path;
}

/** A shim prints the version of the real program. Its help also gives it away when another script wraps it. */
function isShim(path) {
  if (statSync(path).size < MAX_SCRIPT_BYTES && readFileSync(path, 'utf8').includes('"sextet shims"')) return true;
  return /^Usage: sextet/m.test(outputOf(path, '--help'));
}

/** Returns null for a program that is no client, or older than Redis 7.0. */
function describeClient(path) {
  const [name, family, major, minor] = /^(redis|valkey)-cli (\d+)\.(\d+)\.\d+/.exec(outputOf(path, '--version')) ?? [];
  if (name === undefined || Number(major) < 7) return null;
  const profile = family === 'valkey' ? 'valkey-9' : major === '7' ? 'redis-7.0' : 'redis-8';
  const help = outputOf(path, '--help');
  const shim = isShim(path);
  const isKnown = ['redis 7.0', 'redis 8.8', 'valkey 9.1'].includes(`${family} ${major}.${minor}`);
  const note = isKnown ? '' : '\n        The checks were written for redis-cli 7.0 and 8.8, and valkey-cli 9.1.';
  return {
    path,
    name,
    family,
    release: `${major}.${minor}`,
    profile,
    isShim: shim,
    title: `${shim ? "sextet's shim for " : ''}${name} (${path})${note}`,
    has: (option) => (shim ? PROFILES_WITH[option].includes(profile) : help.includes(`  ${option} `)),
  };
}

async function download(profile) {
  try {
    return (await serverCommand(REFERENCE_OF[profile]))[0];
  } catch (error) {
    throw new Refusal(error.message);
  }
}

export async function findClient(choice) {
  if (choice === 'redis-8' || choice === 'valkey-9')
    return findClient(join(dirname(await download(choice)), `${choice.split('-')[0]}-cli`));
  if (choice !== undefined) {
    const client = describeClient(locate(choice, '--client'));
    if (client === null) throw new Refusal(`--client: ${choice} is neither redis-cli 7.0 or later, nor valkey-cli.`);
    return client;
  }
  const rejected = [];
  for (const path of onPath('redis-cli', 'valkey-cli')) {
    const client = describeClient(path);
    if (client?.isShim === false) return client;
    rejected.push(`${path} is ${client === null ? 'not version 7.0 or later' : "sextet's own shim"}.\n`);
  }
  throw new Refusal(`Found no real redis-cli or valkey-cli on PATH.\n${rejected.join('')}${HOW_TO_INSTALL}`);
}

async function realServerOf({ path, family, release, profile }) {
  const name = `${family}-server`;
  const candidates = [join(dirname(realpathSync(path)), name), ...onPath(name)].filter(isProgram);
  const found = candidates.find((one) => outputOf(one, '--version').includes(` v=${release}.`) && !isShim(one));
  if (found !== undefined) return found;
  if (profile !== 'redis-7.0') return download(profile);
  throw new Refusal(`--server real: found no ${name} ${release} beside the client or on PATH. Install it.`);
}

/** Returns a title, and the command that starts the server with the config file `{conf}`. */
export async function findServer(choice, client) {
  if (choice === undefined) {
    const command = [process.execPath, SEXTET_SERVER, '{conf}', '--compat', client.profile];
    return { title: `sextet, profile ${client.profile}`, kind: 'sextet', command };
  }
  const path = choice === 'real' ? await realServerOf(client) : locate(choice, '--server');
  return { title: path, kind: basename(path), command: [path, '{conf}'] };
}
