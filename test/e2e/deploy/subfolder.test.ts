/** Tests that the commands find their project from a folder inside it. */
import { existsSync, mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Project } from './project.js';

const API = join('apps', 'api');

function repository(): Project {
  const project = new Project();
  mkdirSync(join(project.path, API), { recursive: true });
  project.write('gitdir: elsewhere\n', '.git');
  return project;
}

test("up, exec and down use the root's sextet.toml, and another folder is no edit", () => {
  const project = repository();
  project.write('maxmemory 77mb\n', 'redis.conf');
  project.write('[cache]\nstandalone = true\nport = 0\nconf = "redis.conf"\nconfig = { logfile = "cache.log" }\n');
  project.ok('up --detach', API);
  expect(existsSync(join(project.path, 'cache.log'))).toBe(true);
  const { pid } = project.status().nodes[0];
  expect(project.ok('up --detach')).not.toContain('Applying');
  expect(JSON.parse(project.ok('status --json', API))).toMatchObject({ edits: [], nodes: [{ pid }] });
  expect(project.ok('cli config get maxmemory', API)).toContain(String(77 * 2 ** 20));
  const print = 'process.cwd()+process.env.SEXTET_EXEC_NAMES';
  expect(project.ok(`exec --no-warm-up -- ${process.execPath} -p ${print}`, API)).toBe(
    `${join(project.path, API)}cache`,
  );
  expect(project.ok('down', API)).toContain('Stopped 1 node');
  expect(readdirSync(join(project.path, API))).toEqual([]);
});

test("without a file, the commands use the root's data directory", () => {
  const project = repository();
  project.ok('up --detach --standalone --port 0');
  expect(project.run('up --detach', API).err).toContain('already running');
  expect(project.ok('down', API)).toContain('Stopped 1 node');
});
