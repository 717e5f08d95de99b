/** Tests `up`, `status` and `remove-node` after the user has changed the membership with other tools. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { expect, test } from 'vitest';
import { callOnce } from '../../support/client.mjs';
import { freePort } from '../../support/ports.mjs';
import { CliRunner, isWindows } from '../cli/cli-runner.js';

const cli = new CliRunner();
const POLLING = { timeout: 20_000 };
const UNREACHABLE = {
  code: 1,
  out: expect.stringContaining('unreachable'),
  err: expect.stringContaining('which is unreachable'),
};
const ask = async (port: number, command: string) => String(await callOnce(port, ...command.split(' ')));

/** A server that stays down for a while needs a reserved port, or another test's `--port 0` may take its place. */
function create(name: string, shape: string, port = 0) {
  cli.dir = cli.newDir(name);
  expect(cli.run('up', '--detach', '--port', String(port), ...shape.split(' '))).toMatchObject({ code: 0 });
  return cli.status().nodes;
}

function restart() {
  expect(cli.run('down').code).toBe(0);
  return cli.run('up', '--detach');
}

test('a removed replica stays out of the cluster, and remove-node deletes it', async () => {
  const [primary, replica] = create('removed', '--nodes 2 --replicas 1');
  await ask(primary!.port, 'SET key old');
  await expect.poll(() => ask(replica!.port, 'DBSIZE'), POLLING).toBe('1');
  await ask(primary!.port, `CLUSTER FORGET ${replica!.id}`);
  await ask(replica!.port, 'CLUSTER RESET SOFT');
  await ask(primary!.port, 'SET key new');
  expect(restart()).toMatchObject({ code: 0, err: expect.stringContaining('node-2 is not in the cluster') });
  expect(await ask(primary!.port, 'GET key')).toBe('new');
  expect(await ask(replica!.port, 'DBSIZE')).toBe('0');
  expect(cli.status()).toMatchObject({
    state: 'ok',
    nodes: [{ role: 'primary' }, { running: true, inCluster: false }],
  });
  await ask(replica!.port, 'CLUSTER ADDSLOTSRANGE 0 16383');
  await ask(replica!.port, 'CLUSTER DELSLOTS 0');
  await ask(replica!.port, 'CONFIG SET cluster-require-full-coverage no');
  await expect.poll(() => ask(replica!.port, 'SET key own'), POLLING).toBe('OK');
  expect(cli.run('remove-node', 'node-2')).toMatchObject({ code: 1, err: expect.stringContaining('has keys') });
  await ask(replica!.port, 'FLUSHALL');
  expect(cli.run('remove-node', 'node-2')).toMatchObject({ code: 0 });
  expect(cli.status()).toMatchObject({ state: 'ok', nodes: [{ keys: 1 }] });
});

test('replicas keep running while their primary from elsewhere is down', async () => {
  const [outside] = create('primary', '--standalone', await freePort());
  const outsideDir = cli.dir;
  const [own] = create('replicas', '--standalone --replicas 1');
  await ask(own!.port, `REPLICAOF 127.0.0.1 ${outside!.port}`);
  await ask(own!.port, 'CONFIG REWRITE');
  cli.run('down', '--dir', outsideDir);
  expect(restart()).toMatchObject({ code: 1, err: expect.stringContaining('node-1 has no link to its primary') });
  await ask(own!.port, 'REPLICAOF NO ONE');
  await expect.poll(() => cli.status().state, POLLING).toBe('ok');
});

async function shareSlots(ownPort: number, outsidePort: number) {
  await ask(outsidePort, 'CLUSTER DELSLOTSRANGE 100 16383');
  await ask(ownPort, 'CLUSTER DELSLOTSRANGE 0 99');
  await ask(ownPort, `CLUSTER MEET 127.0.0.1 ${outsidePort}`);
  await expect.poll(() => cli.status().state, POLLING).toBe('ok');
}

test('a server from elsewhere keeps its slots, whether or not it runs', async () => {
  const [outside] = create('outside', '--nodes 1 --replicas 0', await freePort());
  const outsideDir = cli.dir;
  const [own] = create('own', '--nodes 1 --replicas 0', await freePort());
  await shareSlots(own!.port, outside!.port);
  cli.run('down', '--dir', outsideDir);
  expect(restart()).toMatchObject({
    code: 1,
    err: expect.stringContaining(`0-99 belong to 127.0.0.1:${outside!.port}`),
  });
  expect(cli.run('up', '--detach', '--dir', outsideDir)).toMatchObject({ code: 0 });
  await expect.poll(() => cli.status(), POLLING).toMatchObject({ state: 'ok', nodes: [{}, { slots: [[0, 99]] }] });
});

test.skipIf(isWindows)('a frozen server from elsewhere is unreachable, although it accepts connections', async () => {
  const [outside] = create('frozen', '--nodes 1 --replicas 0');
  const [own] = create('beside', '--nodes 1 --replicas 0');
  await shareSlots(own!.port, outside!.port);
  process.kill(outside!.pid!, 'SIGSTOP');
  try {
    expect(restart()).toMatchObject(UNREACHABLE);
  } finally {
    process.kill(outside!.pid!, 'SIGCONT');
  }
});

// Linux drops connection attempts beyond the backlog, as a firewall does. A primary's startup delay would hide this.
test.runIf(process.platform === 'linux')('a server from elsewhere is unreachable if connecting hangs', async () => {
  const [outside] = create('hanging', '--nodes 1 --replicas 0');
  const [own] = create('follower', '--nodes 1 --replicas 0', await freePort());
  await ask(own!.port, 'CLUSTER FLUSHSLOTS');
  await ask(own!.port, `CLUSTER MEET 127.0.0.1 ${outside!.port}`);
  await expect.poll(() => ask(own!.port, `CLUSTER REPLICATE ${outside!.id}`), POLLING).toBe('OK');
  await expect.poll(() => cli.status().state, POLLING).toBe('ok');
  expect(restart()).toMatchObject({ code: 0 });
  process.kill(outside!.pid!, 'SIGSTOP');
  const backlog = Array.from({ length: 600 }, () => connect(outside!.port + 10_000, '127.0.0.1').on('error', () => {}));
  try {
    await once(backlog[0]!, 'connect');
    expect(restart()).toMatchObject(UNREACHABLE);
  } finally {
    for (const socket of backlog) socket.destroy();
    process.kill(outside!.pid!, 'SIGCONT');
  }
});
