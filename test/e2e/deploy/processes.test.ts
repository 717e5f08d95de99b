/** Tests that a running deployment is known by its processes, and that a project keeps to its own. */
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { parseEnv } from 'node:util';
import { describe, expect, test } from 'vitest';
import { parseCommandLine } from '../../../src/cli/command-line.js';
import { resolveServer } from '../../../src/cli/servers.js';
import { isAlive } from '../../../src/deploy/up/launch.js';
import { CLI_PATH, isWindows, ROOT } from '../cli/cli-runner.js';
import { Project } from './project.js';

const table = (name: string, more = 'port = 0') => `[${name}]\nstandalone = true\n${more}\n`;
const listed = (project: Project) =>
  JSON.parse(project.ok('ls --json')).filter(({ dir }) => dir.startsWith(project.path));
const remove = (project: Project, ...names: string[]) => {
  for (const name of names) rmSync(join(project.path, name), { recursive: true });
};

describe.skipIf(isWindows)('a running deployment', () => {
  test.runIf(process.platform === 'linux')('is found on a branch without the file, also in its own dir', () => {
    const project = new Project();
    mkdirSync(join(project.path, 'api'));
    project.write(table('cache') + table('queue', 'port = 0\ndir = "var/data"'));
    project.ok('up --detach');
    remove(project, 'sextet.toml');
    const rows = listed(project);
    expect(rows).toMatchObject(['cache', 'queue'].map((name) => ({ name, folder: project.path, state: 'running' })));
    expect(JSON.parse(project.ok('status --json', 'api'))).toMatchObject({
      cache: { state: 'ok' },
      queue: { state: 'ok' },
    });
    expect(project.run('node kill').err).toContain('several deployments');
    remove(project, 'sextet-data', 'var');
    expect(JSON.parse(project.run('status --json', 'api').out).queue.nodes).toMatchObject([
      { port: rows[1].ports[0], running: true },
    ]);
    project.ok('down', 'api');
    expect(rows.flatMap(({ pids }) => pids).filter(isAlive)).toEqual([]);
  });

  test('has the variables of exec, and stops with its proxy after its directory was removed', () => {
    const project = new Project();
    project.write(`[main]\ncluster = true\nprimaries = 1\nport = 0\nproxy-port = 0\npassword = "it's #1"\n`);
    project.ok('up --detach');
    const [{ ports, proxyPort }] = listed(project);
    const { proxy } = project.status();
    const urlOf = (port: number) => `redis://default:it's%20%231@127.0.0.1:${port}`;
    expect(parseEnv(project.ok('env --format dotenv'))).toEqual({
      ...{ REDIS_URL: urlOf(ports[0]), REDIS_HOST: '127.0.0.1', REDIS_PORT: `${ports[0]}`, REDIS_PASSWORD: "it's #1" },
      ...{ REDIS_CLUSTER_URL: urlOf(ports[0]), REDIS_CLUSTER_NODES: `127.0.0.1:${ports[0]}` },
      REDIS_PROXY_URL: urlOf(proxyPort),
    });
    remove(project, 'sextet-data');
    expect(project.run('status')).toMatchObject({ code: 1, out: expect.stringContaining('1 node is still running') });
    expect(listed(project)).toMatchObject([{ name: 'main', mode: 'cluster', state: 'removed', ports }]);
    expect(project.ok('down')).toContain('Stopped 1 node whose directory was removed');
    expect(isAlive(proxy.pid)).toBe(false);
    expect(project.run('env')).toMatchObject({ code: 1, out: '' });
  });

  test('is named in a port conflict, and never gets the commands of another project', async () => {
    const [a, b] = [new Project(), new Project()];
    b.ok('up --detach --standalone --port 0');
    const [{ dir, ports }] = listed(b);
    // The default address is B's, so that the test leaves the machine's port 6379 alone.
    const serverFor = ({ path }: Project) => {
      const { options } = parseCommandLine(['cli'], {}, () => ({ folder: path, text: null }));
      return resolveServer(null, options, ROOT, { defaultAddress: { host: '127.0.0.1', port: ports[0] } });
    };
    await expect(serverFor(a)).rejects.toThrow(`belongs to ${dir}`);
    a.ok('up --detach --standalone --port 0');
    expect((await serverFor(a)).addresses).toMatchObject([{ port: listed(a)[0].ports[0] }]);
    a.ok('down');
    await expect(serverFor(a)).rejects.toThrow('No primary is running');

    a.write(table('cache', `port = ${ports[0]}`));
    remove(b, 'sextet-data');
    expect(a.run('up --detach').err).toContain(`"sextet down --dir ${dir}" stops it`);
    a.ok(`down --dir ${dir}`);
    expect(listed(b)).toEqual([]);
  });

  test('of development mode is listed', () => {
    const project = new Project();
    const rows = JSON.parse(project.ok(`exec --dir .sextet -- ${process.execPath} ${CLI_PATH} ls --json`));
    expect(rows.filter(({ folder }) => folder === project.path)).toMatchObject([
      { mode: 'development', state: 'running', ports: [expect.any(Number)] },
    ]);
  });
});
