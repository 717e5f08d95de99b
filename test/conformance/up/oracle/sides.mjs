/** The two sides of the comparison: a directory of `sextet up`, and redis-server processes with the same node names. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from '../../../support/checks.mjs';
import { Client, callOnce } from '../../../support/client.mjs';
import { startServer } from '../../../support/launcher.mjs';
import { reservePorts } from '../../../support/ports.mjs';
import { until } from '../../../support/until.mjs';
import { run } from '../../cluster/nodes.mjs';

const BUSY = /loading:1|master_link_status:down|(aof_rewrite|rdb_bgsave)_(in_progress|scheduled):1/;

/** An outsider is a server that the user runs. It is Redis on both sides, and `up` and `down` do not manage it. */
export const isManaged = (name) => name.startsWith('node-');

class Side {
  ports = new Map();
  /** The nodes that the user wants in the cluster. */
  members = new Set();
  servers = new Map();

  constructor(dir, { isCluster, config }) {
    Object.assign(this, { dir, isCluster, config });
  }

  address(name) {
    return `127.0.0.1:${this.ports.get(name)}`;
  }

  nameAt(port) {
    return [...this.ports].find(([, one]) => one === Number(port))?.[0] ?? `port ${port}`;
  }

  call(name, ...command) {
    return callOnce(this.ports.get(name), ...command.map(String));
  }

  id(name) {
    return this.call(name, 'CLUSTER', 'MYID');
  }

  async ask(name, commands) {
    const client = new Client(this.ports.get(name));
    return await Promise.all(commands.map((command) => client.tryCall(...command))).finally(() => client.close());
  }

  async manage(...args) {
    const { code, all } = await run('redis-cli', ['--cluster', ...args.map(String), '--cluster-yes']);
    expect(code === 0, `${this.title}: --cluster ${args.join(' ')} exited with ${code}:\n${all.slice(-1500)}`);
  }

  async startRedis(name, more) {
    const server = await startServer({
      kind: 'real',
      port: this.ports.get(name),
      dir: join(isManaged(name) ? this.dir : `${this.dir}-outside`, name),
      config: {
        'cluster-enabled': this.isCluster ? 'yes' : 'no',
        'repl-diskless-sync-delay': 0,
        save: '3600 1',
        logfile: 'node.log',
        loglevel: 'notice',
        ...this.config,
        ...more,
      },
    });
    this.servers.set(name, server);
    this.ports.set(name, server.port);
  }

  /** Makes the node meet every member, which is seconds faster than gossip. */
  async introduce(name) {
    this.members.add(name);
    for (const other of [...this.members].filter((one) => one !== name))
      await this.call(name, 'CLUSTER', 'MEET', '127.0.0.1', this.ports.get(other));
  }

  async replicate(name, primary) {
    const command = ['CLUSTER', 'REPLICATE', await this.id(primary)];
    await until(async () => (await this.ask(name, [command]))[0] === 'OK');
    await this.introduce(name);
  }

  /** Joins empty nodes in the layout of `up`: three primaries, whose replicas follow in turn. */
  async form(names) {
    const [primaries, replicas] = [names.slice(0, 3), names.slice(3)];
    await this.manage('create', ...primaries.map((name) => this.address(name)));
    for (const name of replicas) await this.introduce(name);
    await Promise.all(replicas.map((name, i) => this.replicate(name, primaries[i % 3])));
  }

  parseNodes(text) {
    const rows = text.match(/.+/g).map((line) => line.split(' '));
    const names = new Map(rows.map(([id, address]) => [id, this.nameAt(/:(\d+)@/.exec(address)[1])]));
    return rows
      .map(([id, , flags, primary, , , , , ...slots]) => ({
        name: names.get(id) + (/fail|handshake/.test(flags) ? ` (${flags})` : ''),
        primary: names.get(primary),
        slots: slots.filter((range) => !range.startsWith('[')),
      }))
      .sort((a, b) => a.name.localeCompare(b.name));
  }

  async stateOf(name) {
    const [info, nodes, cluster] = await this.ask(name, [['INFO'], ['CLUSTER', 'NODES'], ['CLUSTER', 'INFO']]);
    const field = (key) => new RegExp(`^${key}:(\\w+)`, 'm').exec(info)?.[1];
    return {
      name,
      primary: field('master_port') && this.nameAt(field('master_port')),
      position: `${field('master_replid')} ${field('master_repl_offset')}`,
      problem: (BUSY.exec(info) ?? /cluster_state:fail|LOADING/.exec(cluster))?.[0],
      view: typeof nodes === 'string' ? this.parseNodes(nodes) : null,
    };
  }

  /** Waits until the members agree and the replicas have every write. Sets `layout` to their roles and slots. */
  async settle() {
    let states;
    const problemOf = ({ primary, position, problem, view }) => {
      if (problem) return problem;
      if (primary && states.find(({ name }) => name === primary)?.position !== position) return `is behind ${primary}`;
      const text = JSON.stringify(view);
      return (text !== JSON.stringify(states[0].view) || /fail|handshake/.test(text)) && `sees ${text}`;
    };
    const isSettled = async () => {
      states = await Promise.all([...this.members].sort().map((name) => this.stateOf(name)));
      return !states.some(problemOf);
    };
    const describe = () => states.map((state) => `\n${this.title}: ${state.name} ${problemOf(state) || 'is ready'}`);
    await until(isSettled, { intervalMs: 100, describe });
    this.layout = states[0].view ?? states.map(({ name, primary }) => ({ name, primary, slots: ['0-16383'] }));
  }

  /** Offers a command for each key to every primary, and returns the keys for which one gave that reply. */
  async keysWithReply(keys, commandOf, reply) {
    const primaries = this.layout.filter(({ primary }) => !primary);
    const replies = await Promise.all(primaries.map(({ name }) => this.ask(name, keys.map(commandOf))));
    return keys.filter((_, i) => replies.some((list) => list[i] === reply));
  }

  async destroy() {
    await Promise.all([...this.servers.values()].map((server) => server.stop('SIGKILL')));
  }
}

export class Redis extends Side {
  title = 'Redis';

  async create(names) {
    this.members = new Set(names);
    for (const name of names) await this.startNode(name);
    if (this.isCluster) await this.form(names);
  }

  startNode(name) {
    const follows = !this.isCluster && name !== 'node-1';
    return this.startRedis(name, follows && { replicaof: `127.0.0.1 ${this.ports.get('node-1')}` });
  }

  /** A node that refuses its AOF has kept nothing, and starts again without it. */
  async up() {
    const start = (name) =>
      this.startNode(name).catch((error) => {
        if (!/Bad file format|AOF manifest/.test(error.message)) throw error;
        rmSync(join(this.dir, name, 'appendonlydir'), { recursive: true });
        return this.startNode(name);
      });
    await Promise.all([...this.servers].filter(([, server]) => server.hasExited()).map(([name]) => start(name)));
  }

  /** The replicas are in sync, so no primary needs to wait for them. */
  async down() {
    const running = [...this.servers].filter(([name, server]) => isManaged(name) && !server.hasExited());
    await Promise.allSettled(running.map(([name]) => this.call(name, 'SHUTDOWN', 'NOW')));
    await until(() => running.every(([, server]) => server.hasExited()));
  }

  async kill(names) {
    await Promise.all(names.map((name) => this.servers.get(name).stop('SIGKILL')));
  }

  async addReplica(name, primary) {
    await this.startNode(name);
    await this.introduce(name);
    await this.replicate(name, primary);
  }

  async discard(name) {
    await this.kill([name]);
    rmSync(join(this.dir, name), { recursive: true });
    this.servers.delete(name);
    this.ports.delete(name);
  }
}

export class Sextet extends Side {
  title = 'sextet';

  constructor(deployment, shape) {
    super(deployment.dir, shape);
    this.deployment = deployment;
  }

  async create(names) {
    this.members = new Set(names);
    const kind = this.isCluster ? [] : ['--standalone', '--replicas', names.length - 1];
    const config = Object.entries(this.config).flatMap((entry) => ['--config', entry.join('=')]);
    await this.sextet('up', '--detach', '--port', await reservePorts(), ...kind, ...config);
  }

  /** Runs a command that must succeed. */
  async sextet(...args) {
    const { status, text } = await this.deployment.sextet(...args);
    expect(status === 0, `sextet ${args.join(' ')} exited with ${status}:\n${text}`);
    for (const { name, port } of this.deployment.readJson('cluster.json').members) this.ports.set(name, port);
    return text;
  }

  async down() {
    await this.sextet('down');
  }

  async kill(names) {
    const { pids } = this.deployment.readJson('running.json');
    await this.deployment.kill(...names.map((name) => ({ name, pid: pids[name] })));
  }
}
