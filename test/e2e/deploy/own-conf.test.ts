/** The user's redis.conf and `config` table, under `up` and `exec`. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { CLI_PATH } from '../cli/cli-runner.js';
import { Project } from './project.js';

const SLOW = { timeout: 120_000 };
const TABLE = '[main]\nstandalone = true\nport = 0\n';
const EXEC_CLI = `exec -- node ${CLI_PATH} cli`;

function projectWith(keys: string, files: Readonly<Record<string, string>> = {}): Project {
  const project = new Project();
  mkdirSync(join(project.path, 'conf'));
  project.write(`${TABLE}${keys}\n`);
  for (const [name, text] of Object.entries(files)) project.write(Buffer.from(text, 'latin1'), name);
  return project;
}

/** Returns the output of a command under `exec` and under `up`. */
function repliesTo(command: string, project: Project): string[] {
  const first = project.ok(`${EXEC_CLI} ${command}`);
  project.ok('up --detach');
  return [first, project.ok(`cli ${command}`)];
}

const twice = (text: string) => [expect.stringContaining(text), expect.stringContaining(text)];

test('a list in config is one directive', SLOW, () => {
  const project = projectWith('config = { bind = ["127.0.0.1", "-::1"] }');
  expect(repliesTo('CONFIG GET bind', project)).toEqual(twice('127.0.0.1 -::1'));
});

test("an include starts at the project's folder or beside the file, and newer directives are named", SLOW, () => {
  const project = projectWith('conf = "conf/redis.conf"\nlike = "redis:8.10"\nmodules = []', {
    'conf/redis.conf': 'include conf/common.conf\nbackupdirname "backupdir"\n',
    'conf/common.conf': 'include limits.conf\n',
    'conf/limits.conf': 'maxmemory 7777777\n',
  });
  expect(project.run('exec -- node -v').err).toContain('Ignoring backupdirname, which redis:8.10 may have');
  expect(repliesTo('CONFIG GET maxmemory', project)).toEqual(twice('7777777'));
});

test("replicas and REDIS_URL have the default user's password from an ACL file", SLOW, () => {
  const project = projectWith('replicas = 1\nconf = "conf/redis.conf"', {
    'conf/redis.conf': 'aclfile conf/users.acl\n',
    'conf/users.acl': 'user default on >a"b" ~* &* +@all\n',
  });
  expect(repliesTo('INFO replication', project)).toEqual(twice('connected_slaves:1'));
});

test.each([
  ['config = { bind = "-192.0.2.1", unixsocket = "s.sock" }', 'The directive bind must include 127.0.0.1'],
  [`config = { user = "default on #${'a'.repeat(64)} +@all" }`, "Give the default user's password with --password"],
])('exec runs nothing if REDIS_URL would not work: %s', SLOW, (keys, advice) => {
  expect(projectWith(keys).run('exec -- node -v')).toEqual({ code: 1, out: '', err: expect.stringContaining(advice) });
});
