/** Runs the connection examples that `sextet up --tls --password` prints, unchanged, with real clients. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { Redis } from 'ioredis';
import { createCluster } from 'redis';
import { expect, test } from 'vitest';
import { isWindows, CliRunner } from '../cli/cli-runner.js';
import { mayUse, PYTHON } from '../../support/programs.mjs';

const PASSWORD = 'a "quoted" \\ word';
const KEYS = ['a', 'b', 'c', 'd'];

const cli = new CliRunner();

/** Returns a function that finds the output line containing a given text. */
function linesIn(output: string): (part: string) => string {
  return (part) => {
    const line = output.split('\n').find((one) => one.includes(part)) ?? '';
    expect(line).toContain(part);
    return line.trim();
  };
}

/** Evaluates a JavaScript connection example with the variables that it refers to. */
function run(line: string, caLine: string, names: Record<string, unknown>): unknown {
  const all = { readFileSync, password: PASSWORD, ...names };
  return new Function(...Object.keys(all), `${caLine}\nreturn ${line}`)(...Object.values(all));
}

function inPython(call: string): string {
  const lines = ['import os', 'from redis.cluster import RedisCluster', "password = os.environ['PASSWORD']"];
  const code = [...lines, `cluster = ${call}`, `print([cluster.get(key) for key in 'abcd'])`].join('\n');
  return execFileSync(PYTHON, ['-c', code], { env: { ...process.env, PASSWORD }, encoding: 'utf8' });
}

test.skipIf(isWindows)(
  'the printed examples connect with TLS and a password, and status and doctor need no options',
  async () => {
    const started = cli.run('up', '--port', '0', '--tls', '--password', PASSWORD, '--detach');
    expect(started.code).toBe(0);
    const line = linesIn(started.out);

    const ioredis = run(line('// ioredis'), line('const ca'), { Redis }) as Redis;
    for (const key of KEYS) expect(await ioredis.set(key, key)).toBe('OK');
    ioredis.disconnect();

    const nodeRedis = run(line('// node-redis'), line('const ca'), { createCluster }) as ReturnType<
      typeof createCluster
    >;
    await nodeRedis.connect();
    for (const key of KEYS) expect(await nodeRedis.get(key)).toBe(key);
    await nodeRedis.close();

    if (mayUse('redis-cli')) {
      const command = `${line('redis-cli').replace(' --askpass', '')} get a`;
      const environment = { ...process.env, REDISCLI_AUTH: PASSWORD };
      expect(execFileSync('sh', ['-c', command], { env: environment, encoding: 'utf8' })).toMatch(/a\n$/);
    }
    if (mayUse('redis-py')) expect(inPython(line('# redis-py'))).toBe("[b'a', b'b', b'c', b'd']\n");

    expect(cli.status()).toMatchObject({ state: 'ok', slotsCovered: 16_384 });
    expect(cli.run('doctor', '--dir', cli.dir).out).toContain('6 servers checked');
  },
);
