/** Runs `sextet lab` against real sextet and Redis processes, and observes and controls them as the page does. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { chromium } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { serverCommand } from '../../../src/deploy/spawn.js';
import { startCluster, type RunningCluster } from '../../../src/deploy/up/cluster.js';
import { Connection } from '../../../src/client/connection.js';
import { ClusterDirectory } from '../../../src/deploy/directory/cluster-directory.js';
import { until } from '../../../src/system/wait.js';
import { marksUntil, openLive } from '../../learn/lab-server/live-client.js';
import { browserPath } from './lab/browser.js';
import { freePort } from '../../support/launcher.mjs';
import { ROOT } from '../six-processes.js';
import { installedRedis, needProgram } from '../../support/programs.mjs';

/** Windows cannot deliver a signal to a child process and kills it instead. */
const EXIT_CODE_AFTER_SIGINT = process.platform === 'win32' ? null : 0;
const PASSWORD = 'open-sesame';
const REDIS = installedRedis();
const POLLING = { everyMs: 50, atMostMs: 60_000 };

let tempDir: string;

beforeAll(() => {
  tempDir = mkdtempSync(join(tmpdir(), 'sextet-lab-'));
});

afterAll(() => rmSync(tempDir, { recursive: true, force: true }));

interface Lab {
  /** The URL of the live API. */
  readonly live: string;
  readonly output: string;
  /** Sends SIGINT and resolves to the exit code. */
  end(): Promise<number | null>;
}

async function startLab(...args: readonly string[]): Promise<Lab> {
  const lab = spawn(process.execPath, [join(ROOT, 'bin', 'sextet.js'), 'lab', '--no-open', ...args]);
  let output = '';
  await new Promise<void>((resolve, reject) => {
    lab.stderr.on('data', (bytes) => reject(new Error(String(bytes))));
    lab.stdout.on('data', (bytes) => {
      output += String(bytes);
      if (output.includes('Ctrl-C')) resolve();
    });
  });
  const [, address, key] = /(http:\S+)#live=(\w+)/.exec(output) ?? [];
  return { live: `${address}live?key=${key}`, output, end: () => endOf(lab, 'SIGINT') };
}

async function endOf(process: ChildProcess, signal: NodeJS.Signals): Promise<number | null> {
  const ended = once(process, 'exit');
  process.kill(signal);
  return (await ended)[0];
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer().on('error', () => resolve(false));
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
  });
}

async function startThree(name: string): Promise<RunningCluster> {
  const dir = new ClusterDirectory(join(tempDir, name));
  const settings = [['requirepass', PASSWORD] as const, ['masterauth', PASSWORD] as const];
  const options = { nodes: 3, replicas: 0, port: 0, settings, server: serverCommand(ROOT, {}) };
  return startCluster(dir, options, { step: () => {}, note: () => {} }, new AbortController().signal);
}

test('the lab prefers one port, where the browser keeps the progress, and a second lab says that it takes another', async () => {
  const wasFree = await isFree(8379);
  const labs = [await startLab(), await startLab()];
  await Promise.all(labs.map((lab) => lab.end()));
  expect(labs.map(({ output }) => output.includes(':8379/'))).toEqual([wasFree, false]);
  expect(labs.map(({ output }) => output.includes('Port 8379 is in use by'))).toEqual([!wasFree, true]);
});

test('--page-port chooses the port of the page', async () => {
  const port = await freePort();
  const lab = await startLab('--page-port', String(port));
  const isListening = !(await isFree(port));
  await lab.end();
  expect(isListening).toBe(true);
});

test('the lab moves slots with their keys and kills a node in a sextet cluster', async () => {
  const cluster = await startThree('orders');
  try {
    const [first = '', second = '', third = ''] = cluster.processes.map(({ member }) => String(member.port));
    const lab = await startLab('--port', first, '--password', PASSWORD);
    const { playback, received, close } = await openLive(lab.live, () => true);
    expect((await playback.view()).picture.nodes).toMatchObject(Array(3).fill({ life: 'runs', state: 'ok' }));
    await playback.act(0, { kind: 'visit', node: third, line: 'SET {06S} here' }); // slot 0
    const idOf = async (port: string) => {
      const client = await Connection.open(
        { host: '127.0.0.1', port: Number(port) },
        { password: PASSWORD, tls: null },
      );
      return client.call('CLUSTER', 'MYID').finally(() => client.close());
    };
    await playback.act(0, { kind: 'type', node: first, line: `CLUSTER SETSLOT 2 MIGRATING ${await idOf(second)}` });
    await playback.act(0, { kind: 'move', from: second, to: third, slots: [0, 3] });
    await playback.act(0, { kind: 'move', from: first, to: second, slots: [0, 3] });
    await playback.act(0, { kind: 'visit', node: second, line: 'GET {06S}' });
    await playback.act(0, { kind: 'kill', node: third });
    const marks = await marksUntil(playback, ({ text }) => text === 'is unreachable');
    expect(marks).toContain(`answer ${third}: -> Redirected to slot [0] located at 127.0.0.1:${first}`);
    expect(marks).toContainEqual(expect.stringContaining(`${second} does not own slot 0`));
    expect(marks).toContain(`answer ${second}: "here"`);
    expect(marks).toContain(`turn ${third}: is unreachable`);
    const { nodes } = (await playback.view()).picture;
    expect(nodes.find(({ name }) => name === second)?.slots[0]).toEqual([0, 3]);
    expect(await playback.ask(0, { about: 'slot', node: first, slot: 0 })).toMatchObject({
      facts: expect.arrayContaining([{ name: 'owner', value: second }]),
    });
    close();
    expect(await lab.end()).toBe(EXIT_CODE_AFTER_SIGINT);
    expect(lab.output + received.join()).not.toContain(PASSWORD);
  } finally {
    await cluster.stop();
  }
});

/** Sets twenty keys in slot 0 once the lab has subscribed to the node's keyspace events. */
async function writeOnceWatched(port: number): Promise<void> {
  const client = await Connection.open({ host: '127.0.0.1', port }, { password: PASSWORD, tls: null });
  await client.call('CONFIG', 'SET', 'notify-keyspace-events', 'EA');
  await expect.poll(() => client.call('PUBSUB', 'NUMPAT'), { timeout: 60_000 }).toBe(1);
  await client.call('MSET', ...Array.from({ length: 20 }, (_, i) => [`{06S}${i}`, 'x']).flat());
  client.close();
}

test.skipIf(browserPath === undefined)(
  'the page in a browser is labelled Live, shows keyspace events and asks for confirmation before it kills a node',
  async () => {
    const cluster = await startThree('page');
    const browser = await chromium.launch({ executablePath: browserPath ?? '', args: ['--no-sandbox'] });
    try {
      const [first = '', second = ''] = cluster.processes.map(({ member }) => String(member.port));
      const lab = await startLab('--port', first, '--password', PASSWORD);
      const page = await browser.newPage();
      page.setDefaultTimeout(60_000);
      const received: string[] = [];
      page.on('console', (message) => received.push(message.text()));
      page.on('dialog', (dialog) => {
        received.push(dialog.message());
        void dialog.accept();
      });
      await page.goto(/http:\S+/.exec(lab.output)?.[0] ?? '');
      await page.getByRole('heading', { name: 'sextet lab Live', exact: true }).waitFor();
      expect(await page.getByRole('button', { name: /lesson|exercise|tour/i }).count()).toBe(0);
      await page.getByLabel('include keyspace events').check();
      await writeOnceWatched(Number(first));
      await page.getByText(`${first} set {06S}9`).waitFor();
      await page.getByText(`${first} has more events than are shown`).waitFor();
      await page.getByRole('button', { name: new RegExp(`^Node ${second}: primary`) }).click();
      await page.getByRole('button', { name: 'Kill', exact: true }).click();
      await page.getByRole('button', { name: new RegExp(`^Node ${second}: unreachable`) }).waitFor();
      expect(received).toEqual([`Kill the process of ${second}? Unsaved data will be lost.`]);
      expect(await lab.end()).toBe(EXIT_CODE_AFTER_SIGINT);
    } finally {
      await browser.close();
      await cluster.stop();
    }
  },
);

test('the lab observes a redis-server node and sends commands to it', async (context) => {
  needProgram(context, 'redis-server');
  const port = await freePort();
  const bus = await freePort();
  const settings = ['--port', port, '--cluster-port', bus, '--cluster-enabled', 'yes', '--dir', tempDir, '--save', ''];
  const redis = spawn(REDIS, ['--bind', '127.0.0.1', ...settings.map(String)], { stdio: 'ignore' });
  try {
    const address = { host: '127.0.0.1', port };
    const connection = await until(() => Connection.open(address, null).catch(() => null), POLLING);
    await connection?.call('CLUSTER', 'ADDSLOTSRANGE', 0, 16_383);
    const lab = await startLab(`127.0.0.1:${port}`);
    const { playback, close } = await openLive(lab.live, () => true);
    await expect.poll(async () => (await playback.view()).picture.report?.state).toBe('ok');
    await playback.act(0, { kind: 'type', node: String(port), line: 'SET a 1' });
    expect(await marksUntil(playback, ({ kind }) => kind === 'answer')).toContain(`answer ${port}: OK`);
    close();
    connection?.close();
    expect(await lab.end()).toBe(EXIT_CODE_AFTER_SIGINT);
  } finally {
    await endOf(redis, 'SIGKILL');
  }
});
