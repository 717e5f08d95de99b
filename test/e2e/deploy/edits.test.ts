/** `up` applies the edits of sextet.toml to servers that exist. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { freePort, reservePorts } from '../../support/ports.mjs';
import { CLI_PATH, isWindows, RunningProcess } from '../cli/cli-runner.js';
import { Project } from './project.js';

const server = (keys: string) => `[cache]\nstandalone = true\n${keys}\n`;
const pidsOf = (project: Project) => project.status().nodes.map(({ pid }) => pid);
const get = (project: Project, name: string) => project.ok(`cli config get ${name}`).split('\n')[1];

test('status and doctor name the edits, and up keeps the keys, the flags and the runtime settings', async () => {
  const project = new Project();
  const noFiles = 'appendonly = false, save = ""';
  project.write(server(`port = ${await freePort()}\nconfig = { ${noFiles} }`));
  project.ok('up --detach --port 0 --config timeout=77');
  project.ok('cli set a 1');
  project.ok('cli config set hz 33');
  const [{ port }] = project.status().nodes;
  const text = readFileSync(join(project.path, 'sextet.toml'), 'utf8');
  project.write(`${text.replace('{', '{ maxmemory = "64mb",')}password = "secret"\n`);
  const edits = ['maxmemory is now 64mb', 'password was added'];
  expect(project.status()).toMatchObject({ state: 'degraded', edits, flags: ['--port 0', '--config timeout=77'] });
  expect(project.run('doctor').out).toContain(edits.join('; '));
  expect(project.ok('up --detach')).toContain(`Applying sextet.toml: ${edits.join('; ')}.`);
  expect(project.status()).toMatchObject({ state: 'ok', edits: [], nodes: [{ port, keys: 1 }] });
  expect(['maxmemory', 'timeout', 'hz'].map((name) => get(project, name))).toEqual(['67108864', '77', '33']);
  expect(readFileSync(join(project.path, 'sextet-data/cache/cluster.json'), 'utf8')).not.toContain('secret');
  expect(existsSync(join(project.path, 'sextet-data/cache/node-1/dump.rdb'))).toBe(false);
  const pids = pidsOf(project);
  project.ok('up --detach');
  expect(pidsOf(project)).toEqual(pids);
});

test('an edit that would lose keys or cannot start is refused before anything stops', async () => {
  const project = new Project();
  project.write('hz 20\n', 'redis.conf');
  const usual = 'port = 0\nconf = "redis.conf"';
  project.write(server(usual));
  project.ok('up --detach');
  project.ok('cli -n 5 setrange large 9000000 x');
  const pids = pidsOf(project);
  for (const [keys, reason] of [
    [`${usual}\nconfig = { databases = 2 }`, 'it would not start'],
    [`${usual}\nconfig = { maxmemory = "4mb", maxmemory-policy = "allkeys-lru" }`, 'would be evicted'],
    [`${usual}\nconfig = { appendfilename = "app.aof" }`, 'under another appendfilename'],
  ]) {
    project.write(server(keys));
    expect(project.run('up --detach')).toMatchObject({ code: 1, err: expect.stringContaining(reason) });
  }
  project.write(server(`${usual}\ndir = "data"`));
  expect(project.run('up --detach').err).toContain('the data is in sextet-data');
  project.write('[cache]\nport = 0\n');
  expect(project.run('up --detach').err).toContain('Keep that mode');
  project.write(server(usual));
  project.write('maxmemroy 4mb\n', 'redis.conf');
  expect(project.run('up --detach').err).toContain('nothing has changed. maxmemroy');
  expect([pidsOf(project), project.ok('cli -n 5 dbsize')]).toEqual([pids, '1']);

  // Only the start finds this mistake.
  project.write('aclfile missing.acl\n', 'redis.conf');
  expect(project.run('up --detach')).toMatchObject({ code: 1, err: expect.stringContaining('earlier settings') });
  expect([get(project, 'hz'), project.ok('cli -n 5 dbsize')]).toEqual(['20', '1']);
});

test("up adds and removes nodes, also in a stopped cluster, and leaves the user's replica", () => {
  const project = new Project();
  const roles = () =>
    project
      .status()
      .nodes.map(({ name, role }) => `${name} ${role}`)
      .sort();
  project.write('[main]\nprimaries = 1\nport = 0\n');
  project.ok('up --detach');
  for (const key of 'abc') project.ok(`cli -c set ${key} 1`);
  project.ok('add-node --replica');
  project.write('[main]\nprimaries = 2\nport = 0\n');
  project.ok('up');
  expect(roles()).toEqual(['node-1 primary', 'node-2 replica', 'node-3 primary']);
  project.ok('down');
  project.write('[main]\nprimaries = 1\nport = 0\n');
  project.ok('up --detach');
  expect([roles(), project.ok('cli dbsize')]).toEqual([['node-1 primary', 'node-2 replica'], '3']);
});

test('a directory of 0.9.0, which has no record of the values, gets only the real edits', () => {
  const project = new Project();
  project.write(server('port = 0\nlike = "redis:8"\npassword = "a"\nconfig = { hz = 20, timeout = 5 }'));
  project.ok('up --detach');
  const { applied, ...description } = JSON.parse(readFileSync(join(project.path, 'sextet-data/cache/cluster.json')));
  project.write(
    JSON.stringify({ ...description, fileKeys: Object.keys(applied.file) }),
    'sextet-data/cache/cluster.json',
  );
  expect(project.status().edits).toEqual([]);
  project.write(server('port = 0\nlike = "redis:8"\nconfig = { hz = 30, timeout = 5 }'));
  expect(project.status().edits).toEqual(['password was removed', 'hz is now 30']);
  project.ok('up --detach');
  expect([get(project, 'hz'), get(project, 'requirepass')]).toEqual(['30', undefined]);
});

test.skipIf(isWindows)('two up at once apply an edit once, and take the nodes over from the foreground', async () => {
  const project = new Project();
  const up = (...args: string[]) =>
    new RunningProcess(process.execPath, [CLI_PATH, 'up', ...args], { cwd: project.path });
  project.write(server('port = 0'));
  const foreground = up();
  await foreground.waitForOutput('stops all nodes');
  project.ok('cli set a 1');
  project.write(server('port = 0\nconfig = { hz = 20 }'));
  const both = [up('--detach'), up('--detach')];
  expect(await Promise.all([foreground, ...both].map(({ ended }) => ended))).toEqual([0, 0, 0]);
  expect(both.filter(({ out }) => out.includes('Restarting'))).toHaveLength(1);
  expect([get(project, 'hz'), project.ok('cli get a')]).toEqual(['20', '1']);
});

test('fewer primaries are refused if their keys do not fit the new maxmemory', () => {
  const project = new Project();
  project.write('[main]\nprimaries = 2\nport = 0\n');
  project.ok('up --detach');
  for (const key of ['a', 'b']) project.ok(`cli -c setrange ${key} 6000000 x`);
  project.write('[main]\nprimaries = 1\nport = 0\nconfig = { maxmemory = "11mb", maxmemory-policy = "allkeys-lru" }\n');
  expect(project.run('up --detach')).toMatchObject({ code: 1, err: expect.stringContaining('has room for') });
  expect([project.status().nodes.map(({ keys }) => keys), get(project, 'maxmemory')]).toEqual([[1, 1], '0']);
});

test('up applies an edited ACL file, and sextet logs in meanwhile', () => {
  const project = new Project();
  const users = (rule: string) => project.write(`user default on ${rule} ~* &* +@all\n`, 'users.acl');
  users('>one');
  project.write(server('port = 0\nconfig = { aclfile = "users.acl" }'));
  project.ok('up --detach');
  project.ok('cli set a 1');
  for (const [rule, login] of [
    ['>two', 'default:two@'],
    ['nopass', '//127'],
  ]) {
    users(rule);
    expect(project.status()).toMatchObject({ edits: ['the ACL file has changed'], nodes: [{ keys: 1 }] });
    project.ok('up --detach');
    expect([project.ok('env'), project.ok('cli get a')]).toEqual([expect.stringContaining(login), '1']);
  }
});

test('a deployment leaves a service with a fixed shape before its nodes change', () => {
  const project = new Project();
  project.write('[main]\nport = 0\nlike = "elasticache-serverless"\n');
  project.ok('up --detach');
  project.ok('cli -c set a 1');
  project.write('[main]\nport = 0\nlike = "redis:8"\nprimaries = 1\n');
  project.ok('up --detach');
  expect(project.status()).toMatchObject({ state: 'ok', nodes: [{ keys: 1 }] });
});

test('a stopped server keeps its port when it gets a replica', async () => {
  const [project, port] = [new Project(), await reservePorts()];
  project.write(server(''));
  project.ok(`up --detach --port ${port}`);
  project.ok('down');
  project.write(server('replicas = 1'));
  project.ok('up --detach');
  expect(project.status().nodes).toMatchObject([{ port }, { role: 'replica' }]);
});
