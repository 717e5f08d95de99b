/** What `sextet fault` adds to the stories: its output, its refusals, and how the other commands treat a fault. */
import { spawnSync } from 'node:child_process';
import { chownSync, readdirSync, readFileSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { listeningPortsOf } from '../../../src/deploy/running/listeners.js';
import { callOnce } from '../../support/client.mjs';
import { mayUse } from '../../support/programs.mjs';
import { CLI_PATH, ENVIRONMENT } from '../cli/cli-runner.js';
import { Project } from '../deploy/project.js';

const onLinux = test.skipIf(process.platform !== 'linux');
const faultsOf = (project: Project) => JSON.parse(project.ok('fault --json'));

onLinux('status and doctor name each fault, and heal, reset and down end them', async () => {
  const project = new Project();
  project.ok('up --detach --port 0 --standalone --replicas 1');
  const [primary] = project.status().nodes;
  expect(project.ok('fault')).toBe('No faults are in force.');
  project.ok('fault cut node-2 node-1');
  project.ok('fault disturb GET --node node-1 --error BUSY\x1b[31m');
  project.ok(`fault unreachable ${project.status().nodes[1].port}`);
  const lines = ['cut: from node-2 to node-1', 'disturb GET error "BUSY\\u001b[31m": node-1', 'unreachable: node-2'];
  expect(project.status()).toMatchObject({ state: 'degraded', faults: lines });
  expect(JSON.parse(project.run(`status --json ${primary.port}`).out).faults).toEqual(lines);
  const doctor = project.run('doctor');
  for (const line of lines) expect(doctor.out).toContain(line);
  expect([doctor.code, doctor.out.includes('remove-node')]).toEqual([1, false]);
  expect([...new Set(listeningPortsOf([primary.pid]).get(primary.pid))]).toEqual([primary.port]);
  await expect(callOnce(primary.port, 'SEXTET', 'HEAL')).rejects.toThrow('unknown command');

  await expect(callOnce(primary.port, 'GET', 'key')).rejects.toThrow('BUSY');
  expect(faultsOf(project)).toEqual([lines[0], lines[2]]);
  project.ok('fault startoutage node-1');
  expect(project.ok('fault heal')).toMatch(/heal all":\n {2}outage: node-1$/);
  expect(project.ok('reset')).toContain('Ended all faults.');
  expect(project.status().state).toBe('ok');

  project.ok('fault slow 60000');
  project.ok('down');
  expect(project.run('fault drop')).toMatchObject({ code: 1, err: expect.stringContaining('are down') });
  project.ok('up --detach');
  expect(faultsOf(project)).toEqual([]);
});

onLinux('in a split brain, the commands use the new primary, or refuse at once', async () => {
  const project = new Project();
  project.ok('up --detach --port 0 --config cluster-node-timeout=120000');
  const [former, second, third, successor] = project.status().nodes;
  project.ok('fault partition node-1');
  await callOnce(successor.port, 'CLUSTER', 'FAILOVER', 'TAKEOVER');
  for (const { port } of [second, third])
    await expect
      .poll(async () => String(await callOnce(port, 'GET', 'b').catch(String)))
      .toContain(`:${successor.port}`);
  await callOnce(successor.port, 'SET', 'b', 'new');
  expect(project.ok('cli -c GET b')).toBe('new');
  expect(project.ok('env')).not.toMatch(new RegExp(`REDIS_URL=.*:${former.port}`));
  expect(project.ok('backup first')).toContain('Saved 1 key');
  expect(project.ok(`backup ${former.port} second`)).toContain('Saved 1 key');
  for (const line of ['failover node-5', 'rebalance', 'add-node', 'remove-node node-6'])
    expect(project.run(line)).toMatchObject({ code: 1, err: expect.stringContaining('Run "sextet fault heal" first') });
  expect(project.status().nodes).toHaveLength(6);
});

onLinux('in a Sentinel group with two primaries, the newest configuration counts', async () => {
  const project = new Project();
  project.ok('up --detach --port 0 --sentinel --replicas 1');
  const { nodes, sentinels } = project.status();
  const last = Number(sentinels[2].address.split(':')[1]);
  project.ok('fault partition node-1,sentinel-1');
  await expect
    .poll(() => callOnce(last, 'SENTINEL', 'FAILOVER', 'mymaster').catch(String), { timeout: 30_000 })
    .toBe('OK');
  await expect.poll(() => project.ok('env'), { timeout: 30_000 }).toMatch(new RegExp(`REDIS_URL=.*:${nodes[1].port}`));
  project.ok('cli SET key new');
  expect(await callOnce(nodes[1].port, 'EXISTS', 'key')).toBe(1);
  expect(project.run('status').out).toContain('The sentinels keep the one that they name');
});

onLinux('inside exec, the commands find a deployment whose first node has moved or is unreachable', () => {
  const project = new Project();
  project.write('[cache]\nstandalone = true\n[main]\ncluster = true\n');
  const script = `
    s() { "${process.execPath}" "${CLI_PATH}" "$@" 2>&1; }
    s node restart cache node-1 --port 0 > /dev/null
    s cli cache PING
    s fault main unreachable node-1 > /dev/null
    s status main`;
  project.write(script, 'story.sh');
  const { out } = project.run('exec -- sh story.sh');
  expect(out).toMatch(/^PONG\n.*10923 of 16384 slots.*Ports: node-1 \d+, node-2 \d+/s);
});

onLinux('a reboot ends a partition, and a node ignores the file of another user', async () => {
  const project = new Project();
  project.ok('up --detach --port 0 --standalone --replicas 1');
  project.ok('fault partition node-1');
  project.ok('node kill node-1 node-2');
  expect(faultsOf(project)).toEqual(['partition: node-1 | node-2']);
  const files = ['node-1', 'node-2'].map((name) => join(project.path, 'sextet-data', name, 'faults.json'));
  for (const file of files) utimesSync(file, 0, 0);
  project.ok('node start node-1 node-2');
  expect(project.status()).toMatchObject({ state: 'ok' });

  if (process.geteuid?.() !== 0) return;
  const request = JSON.parse(readFileSync(files[0], 'utf8'));
  const slowLinks = [{ node: 'node-1', peer: null, delayMs: 3_600_000, jitterMs: 0 }];
  project.ok('node kill node-1');
  writeFileSync(
    files[0],
    JSON.stringify({ ...request, view: { ...request.view, faults: { ...request.view.faults, slowLinks } } }),
  );
  chownSync(files[0], 12_345, 12_345);
  expect(faultsOf(project)).toEqual([]);
});

test.each([
  ['partiton node-1', 'Did you mean partition?'],
  ['slow', 'Usage: sextet fault slow <milliseconds>'],
  ['slow 200ms', '"200ms" is not an integer'],
  ['disturb GET times 2', 'name an effect'],
  ['slow 10 jitter 20', 'must not exceed'],
  ['slow 10 peer node-1', 'PEER needs NODE'],
  ['disturb GET times 0', 'out of range'],
  ['disturb GET reset error x', "cannot combine 'reset' with 'error'"],
  ['heal everything', 'syntax error'],
])('fault %s is a usage error', (line, message) => {
  expect(new Project().run(`fault ${line}`)).toMatchObject({ code: 2, err: expect.stringContaining(message) });
});

onLinux('a deployment of other servers refuses faults, and nothing changes', () => {
  if (!mayUse('redis-server')) return;
  const project = new Project();
  const env = { ...ENVIRONMENT, SEXTET_SERVER_BIN: 'redis-server' };
  spawnSync(process.execPath, [CLI_PATH, 'up', '--detach', '--port', '0', '--standalone'], { cwd: project.path, env });
  expect(project.run('fault slow 100')).toMatchObject({ code: 1, err: expect.stringContaining('cannot take faults') });
  expect(project.ok('fault heal all')).toBe('No faults are in force.');
});

onLinux('inside exec --dir, reset leaves the nodes of up alone', async () => {
  const project = new Project();
  project.ok('up --detach --port 0 --standalone');
  const [{ port }] = project.status().nodes;
  await callOnce(port, 'SET', 'key', 'kept');
  const { code, err } = project.run(`exec --dir .sextet -- ${process.execPath} ${CLI_PATH} reset`);
  expect([code, err.includes('development server'), await callOnce(port, 'GET', 'key')]).toEqual([1, true, 'kept']);
  await expect.poll(() => project.run('down --dir .sextet').code).toBe(0);
});

onLinux('inside exec, the commands reach a server that is down, and choose among several deployments', () => {
  const project = new Project();
  project.write('[cache]\nstandalone = true\n[queue]\nstandalone = true\nreplicas = 1\n');
  const script = `
    s() { "${process.execPath}" "${CLI_PATH}" "$@" 2>&1; }
    s fault unreachable node-1
    s fault cache unreachable
    s status cache | grep unreachable:
    s node kill node-2
    s fault queue cut node-2 node-1
    s reset
    s fault
    s cli cache PING`;
  project.write(script, 'story.sh');
  const lines = project
    .ok('exec -- sh story.sh')
    .replace(/until ".*fault|port \d+/g, '…')
    .split('\n');
  expect(lines).toEqual([
    'sextet: Several deployments have node-1. Give the port instead, or name a deployment: cache, queue',
    'Faults in force, … heal all":',
    '  unreachable: node-1',
    '    unreachable: node-1',
    'Killed node-2 on ….',
    'Faults in force, … heal all":',
    '  cut: from node-2 to node-1',
    'No faults are in force.',
    'PONG',
  ]);
  expect(readdirSync(project.path).sort()).toEqual(['sextet.toml', 'story.sh']);
});
