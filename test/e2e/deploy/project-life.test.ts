/**
 * Lives with a project for a while: edits its file, changes the folder, switches to a branch without the file, cleans
 * the tree, kills nodes and runs the commands. The truth comes from the ports and from the servers' own replies.
 */
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Random } from '../../../src/sim/random.js';
import { Client } from '../../support/client.mjs';
import { freePort, isPortFree } from '../../support/ports.mjs';
import { seeds, tries } from '../../support/tries.js';
import { until } from '../../support/until.mjs';
import { isWindows } from '../cli/cli-runner.js';
import { Project } from './project.js';

const FOLDERS = ['.', 'apps', 'apps/api'];
const USER_FILES = ['tls/ca.crt', 'proxy.conf', 'apps/api/index.js'];
const VERSIONS = { 'redis:7.0': 'redis_version:7.0', 'redis:8': 'redis_version:8' };
const CHOICES = {
  primaries: [1, 2],
  replicas: [0, 1],
  range: [0, 1],
  password: [null, 'a b', 'c'],
  like: Object.keys(VERSIONS),
  hz: [10, 20, 30],
};
/** The ports after the file's are for the nodes that `up` adds before it moves them. */
const RANGE_SIZE = 9;

class Life {
  readonly project = new Project();
  readonly log: string[] = [];
  file = { primaries: 1, replicas: 0, range: 0, password: null, like: 'redis:7.0', hz: 10 };
  /** What the last successful `up` has applied, or null without a data directory. */
  applied = null;
  hasFile = true;
  folder = '.';
  keys = new Map<string, string>();

  constructor(
    readonly random: Random,
    readonly ranges: number[][],
  ) {
    for (const folder of ['.git', 'tls', 'apps/api']) mkdirSync(join(this.project.path, folder), { recursive: true });
    for (const name of USER_FILES) this.project.write(name, name);
    this.project.write('SET seeded 1\n', 'seed.redis');
    this.save();
  }

  portsOf({ primaries, replicas, range }): number[] {
    return this.ranges[range].slice(0, primaries * (1 + replicas));
  }

  save(more = ''): void {
    const { replicas, password, like, hz } = this.file;
    const keys = [`ports = [${this.portsOf(this.file)}]`, `replicas = ${replicas}`, `like = "${like}"`];
    if (password !== null) keys.push(`password = "${password}"`);
    this.project.write(['[main]', ...keys, `config = { hz = ${hz} }`, 'seed = "seed.redis"', more].join('\n'));
    this.hasFile = true;
  }

  async listening(): Promise<number[]> {
    const free = await Promise.all(this.ranges.flat().map(isPortFree));
    return this.ranges.flat().filter((_, i) => !free[i]);
  }

  async call(port: number, ...args: string[]) {
    const client = new Client(port);
    try {
      if (this.applied.password !== null) await client.call('AUTH', this.applied.password);
      return await client.call(...args);
    } catch (error) {
      const moved = /^MOVED \d+ .*:(\d+)/.exec(error.message);
      if (!moved) throw error;
      return await this.call(Number(moved[1]), ...args);
    } finally {
      client.close();
    }
  }

  async isWhole(): Promise<boolean> {
    return this.applied !== null && (await this.listening()).length === this.portsOf(this.applied).length;
  }

  async checkReports(): Promise<void> {
    const ports = await this.listening();
    const isWhole = await this.isWhole();
    const rows = JSON.parse(this.project.ok('ls --json', this.folder)).filter(({ dir }) =>
      dir.startsWith(`${this.project.path}/`),
    );
    const state = this.applied === null ? 'removed' : isWhole ? 'running' : 'degraded';
    expect(rows).toMatchObject(ports.length === 0 ? [] : [{ ports: ports.toSorted((a, b) => a - b), state }]);
    const { code, out, err } = this.project.run('status', this.folder);
    const isEdited = this.hasFile && JSON.stringify(this.applied) !== JSON.stringify(this.file);
    expect(code, out + err).toBe(isWhole && !isEdited ? 0 : 1);
    if (ports.length === 0) return;
    if (this.applied === null) expect(out + err).toContain('still running');
    else expect(out.includes('sextet.toml has changed'), out).toBe(isEdited);
  }

  async checkServers(): Promise<void> {
    const ports = this.portsOf(this.file);
    expect(await this.listening()).toEqual(ports);
    const infos = await Promise.all(ports.map((port) => this.call(port, 'INFO')));
    expect(infos.filter((info) => info.includes('role:master'))).toHaveLength(this.file.primaries);
    for (const info of infos)
      for (const field of [VERSIONS[this.file.like], `configured_hz:${this.file.hz}\r`]) expect(info).toContain(field);
    const sizes = await Promise.all(
      ports.map((port, i) => infos[i].includes('role:master') && this.call(port, 'DBSIZE')),
    );
    expect(sizes.reduce((sum, size) => sum + Number(size), 0)).toBe(this.keys.size);
    for (const [key, value] of this.keys) expect(await this.call(ports[0], 'GET', key)).toBe(value);
  }
}

/** A step returns false if it is not possible now. */
const STEPS: Record<string, (life: Life) => Promise<boolean> | boolean> = {
  edit(life) {
    for (const key of life.random.shuffle(Object.keys(CHOICES)).slice(0, 2))
      life.file = { ...life.file, [key]: life.random.pick(CHOICES[key].filter((one) => one !== life.file[key])) };
    life.log.push(JSON.stringify(life.file));
    life.save();
    return true;
  },
  async up(life) {
    life.save();
    life.project.ok('up --detach', life.folder);
    if (life.applied === null) life.keys = new Map([['seeded', '1']]);
    life.applied = life.file;
    await life.checkServers();
    for (const key of [`a${life.log.length}`, `b${life.log.length}`]) {
      await life.call(life.portsOf(life.file)[0], 'SET', key, key);
      life.keys.set(key, key);
    }
    return true;
  },
  async 'refused edit'(life) {
    if (life.applied === null) return false;
    const read = async () => [
      await life.listening(),
      readFileSync(join(life.project.path, 'sextet-data/main/cluster.json')),
    ];
    const before = await read();
    life.save(life.random.pick(['durability = "quorum"', 'primaris = 3', 'conf = "missing.conf"']));
    expect(life.project.run('up --detach', life.folder).code).not.toBe(0);
    expect(await read()).toEqual(before);
    life.save();
    return true;
  },
  'change the folder'(life) {
    life.folder = life.random.pick(FOLDERS.filter((one) => one !== life.folder));
    return true;
  },
  'remove the file'(life) {
    rmSync(join(life.project.path, 'sextet.toml'), { force: true });
    life.hasFile = false;
    return true;
  },
  'clean the tree'(life) {
    rmSync(join(life.project.path, 'sextet-data'), { recursive: true, force: true, maxRetries: 9 });
    life.applied = null;
    return true;
  },
  async 'kill a node'(life) {
    if (!(await life.isWhole())) return false;
    const port = life.random.pick(life.portsOf(life.applied));
    process.kill(Number(/process_id:(\d+)/.exec(await life.call(port, 'INFO', 'server'))[1]), 'SIGKILL');
    await until(() => isPortFree(port));
    return true;
  },
  async reset(life) {
    if (!life.hasFile || life.applied !== life.file || !(await life.isWhole())) return false;
    life.project.ok('reset', life.folder);
    life.keys = new Map([['seeded', '1']]);
    await life.checkServers();
    return true;
  },
  async down(life) {
    life.project.ok('down', life.folder);
    expect(await life.listening()).toEqual([]);
    return true;
  },
};

const offset = Number(process.env.SEXTET_SEED ?? 0);

test.skipIf(isWindows).each(seeds(12, 1).map((seed) => seed + offset))(
  "seed %i: the reports are true, the servers match the file, and others' things never change",
  async (seed) => {
    const other = new Project();
    other.ok('up --detach --standalone --port 0');
    other.ok('cli set own 1');
    const { pid } = other.status().nodes[0];
    const ranges = [[], []];
    for (const range of ranges) while (range.length < RANGE_SIZE) range.push(await freePort());
    const life = new Life(new Random(seed), ranges);
    // Each round has every kind of step, and an `up` after every second one.
    const kinds = [...Object.keys(STEPS).filter((name) => name !== 'up'), 'edit', 'edit'];
    const steps = Array.from({ length: tries(3, 1) }, () => life.random.shuffle(kinds)).flat();
    for (const name of ['up', ...steps.flatMap((one, i) => (i % 2 === 1 ? [one, 'up'] : one))]) {
      life.log.push(name);
      try {
        if (await STEPS[name](life)) await life.checkReports();
      } catch (error) {
        throw new Error(`After ${life.log.join(', ')}`, { cause: error });
      }
    }
    for (const name of USER_FILES) expect(readFileSync(join(life.project.path, name), 'utf8')).toBe(name);
    expect(other.status()).toMatchObject({ state: 'ok', nodes: [{ pid, keys: 1 }] });
  },
);
