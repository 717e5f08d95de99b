/** A data directory that also has the user's files, some of them with names like ours. */
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { Project } from './project.js';

const SLOW = { timeout: 120_000 };
const UP = 'up --dir . --port 0 --detach';

function projectWith(files: Readonly<Record<string, string>>): Project {
  const project = new Project();
  project.write('[main]\ndir = "."\n');
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(project.path, name)), { recursive: true });
    project.write(text, name);
  }
  return project;
}

function contentOf({ path }: Project): Record<string, string> {
  const read = (name: string) => (statSync(join(path, name)).isFile() ? readFileSync(join(path, name), 'latin1') : '');
  return Object.fromEntries(readdirSync(path, { recursive: true, encoding: 'utf8' }).map((name) => [name, read(name)]));
}

// biome-ignore format: a table
test.each([
  ['tls/ca.crt',          'tls',                 '--standalone --tls'],
  ['node-1/notes.txt',    'node-1',              '--standalone'],
  ['node-1/redis.conf',   'node-1',              '--standalone'],
  ['sentinel-2/notes',    'sentinel-2',          '--sentinel'],
  ['running.json',        'running.json',        '--standalone'],
  ['pending-change.json', 'pending-change.json', '--standalone'],
  ['rest.env',            'rest.env',            '--standalone --rest-port 0'],
  ['proxy.conf',          'proxy.conf',          '--nodes 1 --proxy-port 0'],
  ['proxy.log',           'proxy.log',           '--nodes 1 --rest-port 0'],
])("up refuses the user's %s, and changes nothing", SLOW, (file, name, options) => {
  const project = projectWith({ [file]: '# mine\n' });
  const before = contentOf(project);
  const { code, err } = project.run(`${UP} ${options}`);
  expect([code !== 0, err]).toEqual([true, expect.stringContaining(`Cannot create ${name}: it exists`)]);
  project.run('down --delete');
  expect(contentOf(project)).toEqual(before);
});

test("a cluster runs beside the user's files, and later options do not take them", SLOW, () => {
  const project = projectWith({
    '.gitignore': '*\n',
    'proxy.conf': 'server {}\n',
    'proxy.log': 'GET /\n',
    'proxy.pid': `${process.pid}\n`,
    'rest.env': 'UPSTASH_REDIS_REST_URL=https://example.invalid\n',
    'tls/node.key': 'mine\n',
  });
  const before = contentOf(project);
  project.ok(`${UP} --nodes 1`);
  expect(project.run(`${UP} --proxy-port 0`).err).toContain('Cannot create proxy.conf');
  project.ok('down');
  expect(project.run(`${UP} --tls`).err).toContain('Cannot create tls');
  project.ok('down --delete');
  expect(contentOf(project)).toEqual(before);
});

test("a node loads the user's RDB file, also after a failed start, and Git still sees the user's files", SLOW, () => {
  const [source, project] = [projectWith({}), projectWith({ 'proxy.conf': 'server {}\n' })];
  source.ok(`${UP} --standalone`);
  for (const command of ['SET key value', 'SAVE']) source.ok(`cli ${command}`);
  cpSync(join(source.path, 'node-1/dump.rdb'), join(project.path, 'node-1/dump.rdb'));
  expect(project.run(`${UP} --standalone --config aclfile=missing.acl`).code).toBe(1);
  project.ok(`${UP} --standalone`);
  expect(project.ok('cli GET key')).toContain('value');
  expect(contentOf(project)['.gitignore']).toContain('\n!/proxy.conf\n');
  project.ok('down --delete');
  expect(existsSync(join(project.path, '.gitignore'))).toBe(false);
});
