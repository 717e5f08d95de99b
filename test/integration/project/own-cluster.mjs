/** Stage 10 imitates redis-cli, ioredis and redis-py. These checks run the real programs. */
import { appendFileSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Cluster } from 'ioredis';
import { expect, expectMatch, expectSame } from '../../support/checks.mjs';
import { callOnce } from '../../support/client.mjs';
import { PROJECT, serverCommand, startServer } from '../../support/launcher.mjs';
import { until } from '../../support/until.mjs';
import { run, withTempDir } from '../../conformance/cluster/nodes.mjs';
import { pinnedWheels } from '../installed.mjs';

const REFERENCE = [process.execPath, join(PROJECT, 'project/solution/node.mjs')];
const LONE_PRIMARY = ['python3', '-B', join(import.meta.dirname, 'lone_primary.py')];
const KEYS = Array.from({ length: 200 }, (_, i) => `é\r\n${i}`);
/** With the keys of client.py. */
const KEY_COUNT = KEYS.length + 30;

const addressOf = ({ port }) => `127.0.0.1:${port}`;

async function succeed(program, args, env) {
  const { code, all } = await run(program, args, { limitMs: 300_000, env });
  expect(code === 0, `exit code ${code}:\n${all}`);
  return all;
}

function start(program, { dir, port }) {
  const command = [...program, '--port', '{port}', '--dir', '{dir}', '--cluster-node-timeout', '3000'];
  return startServer({ command, dir, port, env: { PYTHONPATH: join(PROJECT, 'project/starter/python') } });
}

function awaitReply(node, args, pattern) {
  const describe = () => `${args.join(' ')} does not match ${pattern}:\n${node.log()}`;
  return until(async () => pattern.test(await callOnce(node.port, ...args)), { intervalMs: 100, describe });
}

const awaitConfirmed = (primary) => awaitReply(primary, ['WAIT', 1, 200], /^1$/);

function useRedisPy({ port }) {
  const wheels = pinnedWheels();
  const wheel = readdirSync(wheels).find((name) => name.startsWith('redis-'));
  const env = { ...process.env, PYTHONPATH: join(wheels, wheel) };
  return succeed('python3', [join(import.meta.dirname, 'client.py'), String(port)], env);
}

/** Writes with both clients. `use` gets a function that reads the keys back with the same ioredis client. */
async function withKeys(node, use) {
  const client = new Cluster([{ host: '127.0.0.1', port: node.port }]).on('error', () => {});
  try {
    await useRedisPy(node);
    await Promise.all(KEYS.map((key) => client.set(key, key)));
    await use(async () => expectSame(await Promise.all(KEYS.map((key) => client.get(key))), KEYS, 'the values'));
    await client.quit();
  } finally {
    client.disconnect();
  }
}

/** @param {string} [kind] a server of the launcher. Default: the reference solution */
export function passesLastStage(checks, kind) {
  return checks.check(`${kind ?? 'the reference solution'} passes stage 10`, async () => {
    const command = kind ? await serverCommand(kind) : REFERENCE;
    const args = [join(PROJECT, 'bin/sextet.js'), 'project', 'test', '--stage', '10', '--', ...command];
    const out = await succeed(process.execPath, args);
    expectMatch(out, /^passed {2}10\./, 'the verdict');
    return out.trim();
  });
}

export function withRealClients(checks, kind) {
  return checks.check(`the ${kind} CLI forms a cluster of the reference solution, for ioredis and redis-py`, () =>
    withTempDir(async (dir) => {
      const cli = join(dirname((await serverCommand(kind))[0]), kind === 'valkey' ? 'valkey-cli' : 'redis-cli');
      const nodes = [];
      for (let i = 0; i < 6; i++) nodes.push(await start(REFERENCE, { dir: join(dir, String(i)) }));
      await succeed(cli, ['--cluster', 'create', ...nodes.map(addressOf), '--cluster-replicas', '1', '--cluster-yes']);
      const [first, witness] = nodes;
      const id = await callOnce(first.port, 'CLUSTER', 'MYID');
      const replicaLine = new RegExp(`:(\\d+)@\\d+ slave ${id}`);
      await awaitReply(witness, ['CLUSTER', 'NODES'], replicaLine);
      const replicaPort = Number(replicaLine.exec(await callOnce(witness.port, 'CLUSTER', 'NODES'))[1]);

      await withKeys(witness, async (verify) => {
        for (const port of [first.port, replicaPort]) {
          const victim = nodes.find((node) => node.port === port);
          await awaitConfirmed(victim);
          await victim.stop('SIGKILL');
          await awaitReply(witness, ['CLUSTER', 'NODES'], new RegExp(`:${port}@.*connected$`, 'm'));
          await verify();
          nodes.push(await start(REFERENCE, victim));
          await awaitReply(witness, ['CLUSTER', 'NODES'], new RegExp(`:${port}@\\d+ slave `));
        }
      });
      const report = await succeed(cli, ['--cluster', 'check', addressOf(witness)]);
      expectMatch(report, new RegExp(`${KEY_COUNT} keys in 3 `), 'the report');
      await Promise.all(nodes.map((node) => node.stop()));
    }),
  );
}

export async function starterParts(checks) {
  for (const [program, file] of [
    [process.execPath, 'copy-keys.mjs'],
    ['python3', 'copy_keys.py'],
  ])
    await checks.check(`${file}: a replica has synchronized only after the last key`, async () => {
      const env = { ...process.env, PYTHONPATH: join(PROJECT, 'project/starter/python'), PYTHONDONTWRITEBYTECODE: '1' };
      const out = await succeed(program, [join(import.meta.dirname, file)], env);
      expectMatch(out, /^a false\nb false\nsynchronized$/im, 'the output');
    });
  for (const [language, program] of Object.entries({ js: REFERENCE, python: LONE_PRIMARY }))
    await checks.check(`the ${language} starter serves both clients and a Redis replica, and keeps its keys`, () =>
      withTempDir(async (dir) => {
        let node = await start(program, { dir });
        if (program === REFERENCE) await callOnce(node.port, 'CLUSTER', 'ADDSLOTS', ...Array(16384).keys());
        await withKeys(node, (verify) => verify());
        for (const value of ['first', 'second']) {
          await callOnce(node.port, 'SET', 'key', value);
          await node.stop('SIGKILL');
          appendFileSync(join(dir, 'keys.jsonl'), '["cut sh');
          node = await start(program, node);
        }
        expectSame(await callOnce(node.port, 'WAIT', 1, 10), 0, 'WAIT without a replica');
        const replica = await startServer({ kind: 'real', config: { replicaof: `127.0.0.1 ${node.port}` } });
        await awaitConfirmed(node);
        await callOnce(node.port, 'SET', 'later', 'é');
        await awaitConfirmed(node);
        const keys = KEYS.map((key) => Buffer.from(key).toString('latin1')); // `callOnce` uses latin1
        const values = await callOnce(replica.port, 'MGET', 'key', 'later', ...keys);
        expectSame(values, ['second', 'é', ...keys], "the replica's values");
        await Promise.all([node.stop(), replica.stop()]);
      }),
    );
}
