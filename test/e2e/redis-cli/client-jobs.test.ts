/** The long jobs of `sextet cli` save round trips and connections, and the user sees no difference. */
import { expect, onTestFinished, test } from 'vitest';
import { slotOfText } from '../../../src/slots/key-slot.js';
import { moveKeys, startCluster } from '../../support/cluster.mjs';
import { startServer } from '../../support/launcher.mjs';
import { closeServers, serve } from '../../support/mock-server.js';
import { CLI_PATH, RunningProcess } from '../cli/cli-runner.js';

const start = (...args: (string | number)[]) =>
  new RunningProcess(process.execPath, [CLI_PATH, 'cli', ...args.map(String)]);

async function run(script: string, ...args: (string | number)[]) {
  const running = start(...args);
  running.child.stdin?.on('error', () => {}).end(script);
  return { code: await running.ended, out: running.out, err: running.err };
}

test('reads are sent ahead, but no write follows an error or a lost connection', async () => {
  const chunks: string[][] = [];
  const { port } = await serve((request) => {
    const keys = [...request.matchAll(/\$1\r\n(.)\r\n/g)].map(([, key]) => key!);
    chunks.push(keys);
    return keys.includes('x') ? null : keys.map((key) => (key === 'e' ? '-ERR e\r\n' : `+${key}\r\n`)).join('');
  });
  onTestFinished(closeServers);
  const reads = 'get a\n'.repeat(500);
  const out = 'a\n'.repeat(500);
  expect(await run(`${reads}get e\nget b\nincr w\n`, '-e', '-p', port)).toEqual({ code: 1, out, err: 'ERR e\n' });
  expect(chunks.length).toBeLessThan(250);
  expect(await run(`${reads}incr x\nincr w\n`, '-p', port)).toMatchObject({ code: 1, out });
  expect(chunks.flat()).not.toContain('w');
  const producer = start('-p', port);
  producer.child.stdin?.write(`${reads}get z\n`);
  await expect.poll(() => producer.out).toBe(`${out}z\n`);
  producer.child.stdin?.end();
  expect(await producer.ended).toBe(0);
});

test('a scan takes large pages, unless --count or -i sets its pace', async () => {
  const server = await startServer();
  const client = await server.connect();
  onTestFinished(() => server.stop());
  await client.call('EVAL', "for i = 1, 3000 do redis.call('SET', i, i) end", 0);
  const callsOf = async (...args: (string | number)[]) => {
    await client.call('CONFIG', 'RESETSTAT');
    expect((await run('', '-p', server.port, ...args)).out).toMatch(/^3000$|^3000 strings with 10893 bytes/m);
    return Number(/cmdstat_scan:calls=(\d+)/.exec(await client.call('INFO', 'commandstats'))?.[1]);
  };
  for (const mode of ['--scan', '--bigkeys']) expect(await callsOf(mode)).toBeLessThan(15);
  expect(await callsOf('--scan', '--count', 10)).toBeGreaterThan(100);
  expect(await callsOf('--bigkeys', '-i', 0.001)).toBeGreaterThan(100);
  client.close();
});

test('-c prints every redirection of a long script, also for a moving slot, but meets few', async () => {
  const { nodes } = await startCluster();
  onTestFinished(async () => void (await Promise.all(nodes.map(({ server }) => server.stop()))));
  const ownerOf = (slot: number) => nodes[slot < 5461 ? 0 : slot < 10_923 ? 1 : 2];
  const moving = slotOfText('k299');
  const [source, target] = [ownerOf(moving), nodes.find((node) => node !== ownerOf(moving))];
  await target.call('CLUSTER', 'SETSLOT', moving, 'IMPORTING', source.id);
  await source.call('CLUSTER', 'SETSLOT', moving, 'MIGRATING', target.id);
  await moveKeys(moving, source, target);
  let [script, expected, current] = ['', '', nodes[0]];
  for (let i = 0; i < 400; i++) {
    const slot = slotOfText(`k${i}`);
    for (const node of slot === moving ? [source, target] : [ownerOf(slot)]) {
      if (node !== current) expected += `-> Redirected to slot [${slot}] located at 127.0.0.1:${node.port}\n`;
      current = node;
    }
    script += `INCRBY k${i} ${i}\nGET other too-many\n`;
    expected += `${i}\nERR wrong number of arguments for 'get' command\n\n`;
  }
  expect(await run(script, '-c', '-p', nodes[0].port)).toEqual({ code: 0, out: expected, err: '' });
  expect(Number(await nodes[1].field('stats', 'total_connections_received'))).toBeLessThan(20);
  expect(await nodes[1].field('errorstats', 'errorstat_MOVED')).toMatch(/^count=1?\d$/);
});
