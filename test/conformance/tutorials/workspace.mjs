/**
 * The environment of a tutorial reader: a directory, a shell, and the programs under the names that tutorials use.
 *
 * Commands run in bash as written. `redis-server` is sextet (or the one on PATH, with `--server real`), and `redis-cli`
 * is the one on PATH. If the tutorial's ports are busy, all are shifted by the same offset in both input and expected
 * output. The only addition to the config files is `bind 127.0.0.1`.
 */
import { spawn } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter, dirname, isAbsolute, join } from 'node:path';
import { pathOf } from '../../../scripts/apt.mjs';
import { expectMatch, expectSame } from '../../support/checks.mjs';
import { Client } from '../../support/client.mjs';
import { isPortFree, serverCommand } from '../../support/launcher.mjs';
import { reserve } from '../../support/ports.mjs';
import { until } from '../../support/until.mjs';
import { manageInteractively } from '../cluster/managed.mjs';
import { clusterNodes, withTempDir, run } from '../cluster/nodes.mjs';

const WAIT_MS = 60_000;
const STEP = 20; // the distance between candidate port ranges
const workspaces = new Set();

/** Stops all servers. Daemonized servers would otherwise outlive the runner. */
export async function stopWorkspaces() {
  await Promise.all([...workspaces].map((workspace) => workspace.clear()));
}

/** Runs `work` in a new workspace for a tutorial that uses these ports, and stops its servers afterwards. */
export function withWorkspace(kind, ports, work) {
  return withTempDir(async (folder) => {
    const workspace = new Workspace(kind, folder, await distanceFor(ports), await serverCommand(kind));
    workspaces.add(workspace);
    try {
      await work(workspace);
    } finally {
      await workspace.clear();
      workspaces.delete(workspace);
    }
  });
}

/** Finds an offset at which all ports are free, and reserves them against the tutorials of any process. */
async function distanceFor(ports) {
  for (let distance = 0; distance < 3_000; distance += STEP) {
    const wanted = ports.flatMap((port) => [port + distance, port + distance + 10_000]);
    const reservations = await Promise.all(wanted.map(reserve));
    if (reservations.every(Boolean) && (await Promise.all(wanted.map(isPortFree))).every(Boolean)) return distance;
    for (const reservation of reservations) reservation?.close();
  }
  throw new Error(`no free range for the ports ${ports}`);
}

class Workspace {
  password = '';
  started = new Map(); // port → process id

  constructor(kind, folder, distance, [program, ...args]) {
    this.kind = kind;
    this.folder = folder;
    this.distance = distance;
    const programs = join(folder, '.programs');
    mkdirSync(programs);
    const call = [isAbsolute(program) ? program : pathOf(program), ...args].map((word) => `'${word}'`);
    this.server = join(programs, 'redis-server');
    writeFileSync(this.server, `#!/bin/sh\nexec ${call.join(' ')} "$@"\n`);
    chmodSync(this.server, 0o755);
    this.env = { ...process.env, PATH: `${programs}${delimiter}${process.env.PATH}` };
  }

  /** Maps a port of the tutorial to the actual port. */
  port(number) {
    return number + this.distance;
  }

  /** Maps the ports in a line of the tutorial, such as `127.0.0.1:6379` or `{6379,6380}`. */
  here(text) {
    return this.distance === 0 ? text : text.replace(/\b[67]\d{3}\b/g, (digits) => String(this.port(Number(digits))));
  }

  file(path, lines) {
    const full = join(this.folder, this.here(path));
    mkdirSync(dirname(full), { recursive: true });
    writeFileSync(full, `${this.here(lines.join('\n'))}\nbind 127.0.0.1\n`);
  }

  read(path) {
    const full = join(this.folder, this.here(path));
    return existsSync(full) ? readFileSync(full, 'utf8') : '';
  }

  /** Runs a shell command and returns its output and exit code. */
  type(line, { input = '', cwd = '.' } = {}) {
    const options = { input: this.here(input), cwd: join(this.folder, cwd), env: this.env, limitMs: 120_000 };
    return run('bash', ['-c', this.here(line)], options);
  }

  /** Starts a long-running command, as in a separate terminal. Returns its live output and a promise of its exit. */
  terminal(line, cwd = '.') {
    const options = { cwd: join(this.folder, cwd), env: this.env, stdio: ['ignore', 'pipe', 'pipe'] };
    const child = spawn('bash', ['-c', `exec ${this.here(line)}`], options);
    const shown = { text: '', code: null, ended: null };
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (bytes) => (shown.text += bytes));
    shown.ended = new Promise((resolve) => child.once('close', (code) => resolve((shown.code = code))));
    return shown;
  }

  /** Runs one of the tutorial's commands with redis-cli, and returns its output. */
  async cli(number, command) {
    const login = this.password === '' ? '' : `-a ${this.password}`;
    return (await this.type(`redis-cli -p ${number} ${login} ${command}`)).out.trimEnd();
  }

  /** Returns a node's reply or error as text. Polls use this, because a shim would start Node.js for each. */
  async ask(number, ...words) {
    const client = new Client(this.port(number));
    try {
      if (this.password !== '') await client.call('AUTH', this.password);
      return String(await client.call(...words)).trimEnd();
    } catch (error) {
      return error.message;
    } finally {
      client.close();
    }
  }

  nodes(number) {
    return clusterNodes(this.port(number), (port, ...words) => this.ask(port - this.distance, ...words));
  }

  async node(number, about) {
    const rows = await this.nodes(number);
    return rows.find(({ address }) => address.includes(`:${this.port(about)}@`));
  }

  /** Maps a row of CLUSTER NODES to the tutorial's port. */
  numberOf({ address }) {
    return Number(/:(\d+)@/.exec(address)[1]) - this.distance;
  }

  async id(number) {
    return (await this.node(number, number)).id;
  }

  /** Waits until the server replies to PING, and records its pid for cleanup. */
  async answers(number) {
    await until(async () => (await this.ask(number, 'ping')) === 'PONG', { timeoutMs: WAIT_MS });
    const pid = /process_id:(\d+)/.exec(await this.ask(number, 'info', 'server'))?.[1];
    this.started.set(number, Number(pid));
  }

  async allAnswer(numbers) {
    for (const number of numbers) await this.answers(number);
  }

  /** Waits until CLUSTER INFO matches the pattern on all these nodes. */
  async info(numbers, pattern) {
    for (const number of numbers)
      await until(async () => pattern.test(await this.ask(number, 'cluster', 'info')), {
        timeoutMs: WAIT_MS,
        describe: async () =>
          `${await this.ask(number, 'cluster', 'info')}\n${await this.ask(number, 'cluster', 'nodes')}`,
      });
  }

  /** Waits until CLUSTER NODES satisfies `holds` on all these nodes. */
  views(numbers, holds) {
    return until(async () => (await Promise.all(numbers.map((number) => this.nodes(number)))).every(holds), {
      timeoutMs: WAIT_MS,
      describe: () => this.ask(numbers[0], 'cluster', 'nodes'),
    });
  }

  /** Sends a signal to a server and waits for its exit. */
  async end(number, signal = 'SIGTERM') {
    const pid = this.started.get(number);
    this.started.delete(number);
    if (pid === undefined || !isAlive(pid)) return;
    process.kill(pid, signal);
    await until(() => !isAlive(pid), { timeoutMs: WAIT_MS }).catch(() => process.kill(pid, 'SIGKILL'));
  }

  async clear() {
    await Promise.all([...this.started.keys()].map((number) => this.end(number)));
  }
}

function isAlive(pid) {
  try {
    process.kill(pid, 0);
    return !readFileSync(`/proc/${pid}/stat`, 'latin1').includes(') Z ');
  } catch {
    return false;
  }
}

/** Pipes lines into `redis-cli` and returns its non-empty output lines. */
export async function typed(workspace, call, lines) {
  const { out, err } = await workspace.type(call, { input: `${lines.join('\n')}\n` });
  const text = out
    .split('\n')
    .map((line) => line.trimEnd())
    .filter((line) => line !== '');
  return { text, err };
}

/** Runs `redis-cli --cluster create`, accepts its plan, and asserts that three primaries cover all slots. */
export async function createCluster(workspace, ports) {
  const places = ports.map((port) => `127.0.0.1:${workspace.port(port)}`);
  const replicas = ports.length > 3 ? ['--cluster-replicas', '1'] : [];
  const login = workspace.password === '' ? [] : ['-a', workspace.password];
  const answers = [["Can I set the above configuration? (type 'yes' to accept): ", 'yes']];
  const { code, all } = await manageInteractively(['create', ...places, ...replicas, ...login], answers);
  expectSame(code, 0, all);
  for (const range of ['0 - 5460', '5461 - 10922', '10923 - 16383'])
    expectMatch(all, new RegExp(`Slots ${range}`), 'plan');
  const added = all.match(/^Adding replica \S+ to \S+$/gm) ?? [];
  expectSame(added.length, ports.length - 3, `lines "Adding replica … to …" in\n${all}`);
  expectMatch(all, /\[OK\] All nodes agree about slots configuration\./, 'agreement');
  expectMatch(all, /\[OK\] All 16384 slots covered\./, 'coverage');
  await workspace.info(ports, /cluster_state:ok/);
}

/** Kills the primary of the key `foo`, and asserts that its replica serves the key. Returns the remaining ports. */
export async function killPrimary(workspace, ports) {
  const rows = await workspace.nodes(ports[0]);
  const owner = rows.find(({ slots }) => slots.some((range) => range.endsWith('-16383')));
  const [primary, replica] = [owner, rows.find(isReplicaOf(owner.id))].map((row) => workspace.numberOf(row));
  expectSame(await workspace.ask(primary, 'set', '{foo}last', 'kept'), 'OK', 'the last write');
  await until(async () => (await workspace.ask(replica, 'keys', '{foo}last')) === '{foo}last');
  await workspace.end(primary, 'SIGKILL');
  const rest = ports.filter((port) => port !== primary);
  await workspace.views(rest, (view) => view.find(({ id }) => id === owner.id).slots.length === 0);
  await workspace.info(rest, /cluster_state:ok/);
  expectSame(await workspace.cli(rest[0], '-c getset {foo}last new'), 'kept', 'the key after the failover');
  return rest;
}

export const isReplicaOf = (id) => (row) => row?.flags.includes('slave') === true && row.primary === id;
