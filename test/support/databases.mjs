// @ts-check
/** Starts Debian's Postgres or MariaDB on a free loopback port, with a password and an empty database. */
import { execFile, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import { freePort } from './ports.mjs';
import { until } from './until.mjs';

const LOGIN = { host: '127.0.0.1', user: 'shop', password: 'secret-of-the-shop' };
const POSTGRES_VERSIONS = '/usr/lib/postgresql';
const run = promisify(execFile);

/** Returns the options for processes that work in a new directory. Neither database runs as root. */
function newWorkplace() {
  const cwd = mkdtempSync(join(tmpdir(), 'sextet-database-'));
  const versions = existsSync(POSTGRES_VERSIONS) ? readdirSync(POSTGRES_VERSIONS) : [];
  const path = [process.env.PATH, '/usr/sbin', ...versions.map((each) => join(POSTGRES_VERSIONS, each, 'bin'))];
  const env = { ...process.env, PATH: path.join(delimiter), LC_ALL: 'C', TMPDIR: cwd };
  if (process.getuid?.() !== 0) return { cwd, env };
  const [uid = 0, gid = 0] = ['-u', '-g'].map((flag) => Number(execFileSync('id', [flag, 'nobody'])));
  chownSync(cwd, uid, gid);
  return { cwd, env, uid, gid };
}

/**
 * @param {string} program
 * @param {string[]} args
 * @param {ReturnType<typeof newWorkplace>} workplace
 * @param {NodeJS.Signals} signal ends the server and its children at once
 */
async function serve(program, args, workplace, signal) {
  const child = spawn(program, args, { ...workplace, stdio: ['ignore', 'ignore', 'pipe'] });
  await once(child, 'spawn');
  const exited = once(child, 'exit');
  const kill = () => void child.kill(signal);
  process.once('exit', kill);
  let log = '';
  child.stderr.on('data', (text) => (log = log.slice(-4000) + text));
  await until(() => /ready (to accept|for) connections/.test(log) || child.exitCode !== null, { describe: () => log });
  if (child.exitCode !== null) throw new Error(`${program} did not start:\n${log}`);
  return async () => {
    process.off('exit', kill);
    kill();
    await exited;
    rmSync(workplace.cwd, { recursive: true, force: true });
  };
}

/** @param {string} scheme @param {number} port @param {string} database */
function addressOf(scheme, port, database) {
  const url = `${scheme}://${LOGIN.user}:${LOGIN.password}@${LOGIN.host}:${port}/${database}`;
  return { ...LOGIN, port, database, url };
}

export async function startPostgres() {
  const [workplace, port] = [newWorkplace(), await freePort()];
  writeFileSync(join(workplace.cwd, 'password'), LOGIN.password);
  const login = ['--username', LOGIN.user, '--pwfile', 'password', '--auth', 'scram-sha-256'];
  await run('initdb', ['--no-sync', '--encoding', 'UTF8', ...login, 'data'], workplace);
  const args = ['-D', 'data', '-F', '-h', LOGIN.host, '-p', String(port), '-k', ''];
  return { ...addressOf('postgresql', port, 'postgres'), stop: await serve('postgres', args, workplace, 'SIGQUIT') };
}

export async function startMariadb() {
  const [workplace, port] = [newWorkplace(), await freePort()];
  const { cwd } = workplace;
  const grant = `GRANT ALL ON shop.* TO ${LOGIN.user}@'${LOGIN.host}' IDENTIFIED BY '${LOGIN.password}';`;
  writeFileSync(join(cwd, 'init.sql'), `CREATE DATABASE shop;\n${grant}\n`);
  const common = ['--no-defaults', `--datadir=${cwd}/data`, '--skip-name-resolve'];
  common.push('--innodb-log-file-size=8M', '--innodb-flush-log-at-trx-commit=0', '--debug-no-sync');
  await run('mariadb-install-db', [...common, '--skip-test-db'], workplace);
  const listeners = [`--bind-address=${LOGIN.host}`, `--port=${port}`, `--socket=${cwd}/socket`];
  const args = [...common, ...listeners, `--init-file=${cwd}/init.sql`, '--max-allowed-packet=64M'];
  return { ...addressOf('mysql', port, 'shop'), stop: await serve('mariadbd', args, workplace, 'SIGKILL') };
}
