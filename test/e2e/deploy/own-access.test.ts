/** sextet reaches its servers whatever the user's redis.conf does to other clients. */
import { expect, test } from 'vitest';
import { CLI_PATH } from '../cli/cli-runner.js';
import { Project } from './project.js';

const SLOW = { timeout: 120_000 };
const EXEC_CLI = `exec -- node ${CLI_PATH} cli`;

function projectWith(conf: string): Project {
  const project = new Project();
  project.write('[main]\nstandalone = true\nreplicas = 1\nport = 0\nconf = "redis.conf"\n');
  project.write(Buffer.from(conf, 'latin1'), 'redis.conf');
  return project;
}

test("renamed commands bind the user's clients, and not sextet", SLOW, () => {
  const names = ['CONFIG', 'FLUSHALL', 'FLUSHDB', 'INFO', 'SAVE', 'SHUTDOWN'];
  const project = projectWith(names.map((name) => `rename-command ${name} ""\n`).join(''));
  const outputOf = (line: string) => Object.values(project.run(line)).join();
  expect(outputOf(`${EXEC_CLI} CONFIG GET port`)).toContain("unknown command 'CONFIG'");
  project.ok('up --detach');
  expect(outputOf('cli FLUSHALL')).toContain("unknown command 'FLUSHALL'");
  project.ok('cli SET key value');
  // The replica and the AOF get the command that empties the primary.
  for (const line of ['reset', 'status', 'down', 'up --detach']) project.ok(line);
  expect(project.ok('cli DBSIZE')).toMatch(/\b0$/);
});

test('a password in Latin-1 keeps its bytes', SLOW, () => {
  const project = projectWith('# mot de passe d\xe9fini\nrequirepass caf\xe9\n');
  expect(project.ok('exec -- node -p process.env.REDIS_URL')).toContain('default:caf%E9@');
  const hash = 'dafd66c0b98965e688be1fc12942c09f0350e6be0685017c3f234e97d0adc92e';
  expect(project.ok(`${EXEC_CLI} ACL LIST`)).toContain(hash);
  project.ok('up --detach');
  expect(project.ok('cli ACL LIST')).toContain(hash);
  project.ok('add-node --replica');
});
