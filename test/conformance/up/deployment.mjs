/**
 * A directory of `sextet up`, the things that people do to it, and a model of its keys.
 *
 * Keys may be missing only if every node of their shard has lost its copy, and `up` must then say so. A node loses its
 * copy when its data is removed, or when it is killed without an AOF.
 */
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, expectMatch, expectSame } from '../../support/checks.mjs';
import { Client } from '../../support/client.mjs';
import { reservePorts } from '../../support/ports.mjs';
import { until } from '../../support/until.mjs';
import { run } from '../cluster/nodes.mjs';

const KEYS_PER_ROUND = 60;
const PASSWORD = 'secret';

/** Makes an AOF long enough to interrupt its load after the FLUSHALL. The other commands change no key. */
export const LONG_FLUSH = [['FLUSHALL'], ...Array(1500).fill(['FUNCTION', 'FLUSH'])];

/** A zombie is not alive. `ps` is slow, so it runs only if the process exists. */
export function isAlive(pid) {
  try {
    process.kill(pid, 0);
  } catch {
    return false;
  }
  return /^\s*[^Z\s]/.test(spawnSync('ps', ['-o', 'state=', '-p', String(pid)], { encoding: 'utf8' }).stdout);
}

export class Deployment {
  /** The acknowledged keys, each with the names of the nodes that had it at the last check. */
  keys = new Map();
  withoutCopy = new Set();
  /** Options for the next `up`. */
  options = [];
  /** What the next `up` must print. */
  expected = [];
  env = {};
  output = '';
  nodes = [];
  counter = 0;
  /** The name of a node that is known to be down. */
  absent = null;

  constructor(program, dir, shape, log) {
    Object.assign(this, { program, dir, shape, log, hasAof: !shape.includes('appendonly=no') });
  }

  async sextet(...args) {
    const options = { limitMs: 180_000, env: { ...process.env, ...this.env } };
    const { code, out, err } = await run(process.execPath, [this.program, ...args, '--dir', this.dir], options);
    this.log(`sextet ${args.join(' ')}\n${err}`);
    return { status: code, text: err + out };
  }

  readJson(name) {
    return existsSync(join(this.dir, name)) ? JSON.parse(readFileSync(join(this.dir, name), 'utf8')) : {};
  }

  pathOf({ name }, file) {
    return join(this.dir, name, file);
  }

  get primary() {
    return this.nodes.find(({ isPrimary }) => isPrimary);
  }

  get replica() {
    return this.nodes.find(({ primaryPort }) => primaryPort === this.primary.port);
  }

  get stoppedServers() {
    const { pids = {} } = this.readJson('running.json');
    return this.readJson('cluster.json').members.filter(({ name, isSentinel }) => !isSentinel && !isAlive(pids[name]));
  }

  async create() {
    this.options = ['--port', await reservePorts(), ...this.shape.split(' ').filter(Boolean)];
    await this.up();
  }

  /** Starts what is stopped, compares the keys with the model, and writes new ones. */
  async up() {
    const { status, text } = await this.sextet('up', '--detach', ...this.options.splice(0));
    this.output = text;
    expect(status === 0, `up exited with ${status}:\n${text}`);
    await this.verify();
    for (const pattern of this.expected.splice(0)) expectMatch(text, pattern, 'the output of up');
    await this.write();
  }

  async ask({ port }, commands) {
    const client = new Client({
      port,
      ...(this.shape.includes('--tls') && { tls: { ca: readFileSync(join(this.dir, 'tls/ca.crt')) } }),
    });
    try {
      if (this.shape.includes('--password')) await client.call('AUTH', PASSWORD);
      return await Promise.all(commands.map((command) => client.tryCall(...command)));
    } finally {
      client.close();
    }
  }

  /** Waits until each replica has the keys of its primary, also in its AOF. */
  async settle() {
    const { pids } = this.readJson('running.json');
    const read = async (member) => {
      if (member.isSentinel) return { ...member, pid: pids[member.name], keys: [], isReady: true };
      // The sentinels disconnect the clients of a node whose role they change.
      const [info, keys, state] = await this.ask(member, [['INFO'], ['KEYS', '*'], ['CLUSTER', 'INFO']]).catch(
        () => [],
      );
      const primaryPort = Number(/master_port:(\d+)/.exec(info)?.[1] ?? 0);
      const isReady =
        Array.isArray(keys) &&
        !/cluster_state:fail/.test(state) &&
        !/master_link_status:down|aof_rewrite_(in_progress|scheduled):1/.test(info);
      return { ...member, pid: pids[member.name], keys, isReady, primaryPort, isPrimary: primaryPort === 0 };
    };
    const isSettled = async () => {
      this.nodes = await Promise.all(
        this.readJson('cluster.json')
          .members.filter(({ name }) => name !== this.absent)
          .map(read),
      );
      const sizeAt = (port) => this.nodes.find((node) => node.port === port)?.keys?.length;
      return this.nodes.every(
        ({ isReady, primaryPort, keys }) => isReady && (!primaryPort || keys.length === sizeAt(primaryPort)),
      );
    };
    await until(isSettled, { intervalMs: 100, describe: async () => (await this.sextet('status')).text });
    const found = new Map();
    for (const { name, keys } of this.nodes) for (const key of keys) found.set(key, [...(found.get(key) ?? []), name]);
    return found;
  }

  async verify() {
    const found = await this.settle();
    const primaries = this.nodes.filter(({ isPrimary }) => isPrimary).length;
    expectSame(primaries, (this.primaries ??= primaries), 'the number of primaries');
    expectSame(
      [...found.keys()].filter((key) => !this.keys.has(key)),
      [],
      'keys that do not belong here',
    );
    const missing = [...this.keys].filter(([key]) => !found.has(key));
    const needless = missing.filter(([, names]) => !names.every((name) => this.withoutCopy.has(name)));
    expect(needless.length === 0, `${needless.length} keys are lost although a node had them:\n${this.output}`);
    if (missing.length > 0) expectMatch(this.output, /are lost/, `${missing.length} keys are lost`);
    this.keys = found;
    this.withoutCopy.clear();
  }

  /** Offers each key to every primary. Exactly one must accept it. */
  async write(prefix = 'key') {
    const keys = Array.from({ length: KEYS_PER_ROUND }, () => `${prefix}:${this.counter++}`);
    const commands = keys.map((key) => ['SET', key, 'value']);
    const replies = await Promise.all(
      this.nodes.filter(({ isPrimary }) => isPrimary).map((node) => this.ask(node, commands)),
    );
    expectSame(replies.flat().filter((reply) => reply === 'OK').length, keys.length, 'accepted writes');
    this.keys = await this.settle();
  }

  /** Replaces all keys with new ones. */
  async flush() {
    this.log('flush');
    await Promise.all(this.nodes.filter(({ isPrimary }) => isPrimary).map((node) => this.ask(node, LONG_FLUSH)));
    await until(async () => (await this.settle()).size === 0);
    await this.write();
  }

  async down() {
    const { status, text } = await this.sextet('down');
    expect(status === 0 && !this.nodes.some(({ pid }) => isAlive(pid)), `down failed or left a node:\n${text}`);
    return text;
  }

  /** Suspends all nodes first, so that none reacts to the death of another. */
  async kill(...nodes) {
    const alive = nodes.filter(({ pid }) => isAlive(pid));
    this.log(`kill ${alive.map(({ name }) => name)}`);
    for (const signal of ['SIGSTOP', 'SIGKILL']) for (const { pid } of alive) process.kill(pid, signal);
    await until(() => !alive.some(({ pid }) => isAlive(pid)), { intervalMs: 50 });
    if (!this.hasAof) for (const { name } of alive) this.withoutCopy.add(name);
  }

  /** Kills a primary, and writes to the replica that takes over. The killed node stays down. */
  async failOver() {
    const { primary } = this;
    await this.kill(primary);
    this.absent = primary.name;
    await this.settle();
    await this.write();
    this.absent = null;
  }

  freeze({ name, pid }) {
    this.log(`freeze ${name}`);
    if (isAlive(pid)) process.kill(pid, 'SIGSTOP');
  }

  remove(node, file) {
    this.log(`remove ${node.name}/${file}`);
    rmSync(this.pathOf(node, file), { recursive: true, force: true });
    if (file === '' || file.startsWith(this.hasAof ? 'appendonlydir' : 'dump.rdb')) this.withoutCopy.add(node.name);
  }

  move() {
    this.log('move');
    renameSync(this.dir, `${this.dir}é`);
    this.dir += 'é';
  }

  /** The nodes must be stopped. */
  toggleAof(how) {
    this.hasAof = !this.hasAof;
    const value = this.hasAof ? 'yes' : 'no';
    this.log(`appendonly ${value} by ${how}`);
    if (how === 'option') return void this.options.push('--config', `appendonly=${value}`);
    for (const path of this.nodes
      .filter(({ isSentinel }) => !isSentinel)
      .map((node) => this.pathOf(node, 'redis.conf')))
      if (existsSync(path)) writeFileSync(path, `appendonly ${value}\r\n`, { flag: 'a' });
  }

  /** Copies the running directory, and runs both. Neither may see the writes of the other. */
  async copy() {
    this.log('copy');
    const copy = new Deployment(this.program, `${this.dir}-copy${this.counter}`, this.shape, this.log);
    for (const { pid } of this.nodes) process.kill(pid, 'SIGSTOP'); // a file that vanishes would fail the copy
    cpSync(this.dir, copy.dir, { recursive: true });
    for (const { pid } of this.nodes) process.kill(pid, 'SIGCONT');
    const withoutCopy = new Set(this.hasAof ? [] : this.nodes.map(({ name }) => name));
    Object.assign(copy, { keys: this.keys, counter: this.counter, withoutCopy, options: ['--port', '0'] });
    try {
      await copy.up();
      await this.verify();
      await this.write('original');
      await copy.verify();
      const [[ours], [theirs]] = await Promise.all(
        [this, copy].map((one) => one.ask(one.nodes[0], [['CLUSTER', 'MYID']])),
      );
      expect(ours !== theirs, 'the copy has the node IDs of the original');
    } finally {
      await copy.sextet('down');
    }
    await this.verify();
  }

  async destroy() {
    await this.kill(...this.nodes);
    await this.sextet('down');
  }
}
