import { describe, expect, test } from 'vitest';
import type { Server } from '../../../src/embed/public.js';
import { fillUp, startTestServer } from '../../embed/scenarios/helpers.js';

async function run(server: Server, ...commands: string[]): Promise<void> {
  for (const command of commands) await server.command(...command.split(' '));
}

describe.for(['none', 'process'] as const)('with isolation %s', (isolation) => {
  const config = { 'enable-debug-command': true };

  test.for(['allkeys-lru', 'noeviction'])('a server that is full under %s comes back whole', async (policy) => {
    const server = await startTestServer({ isolation, config: { maxmemory: '3mb', 'maxmemory-policy': policy } });
    await fillUp(server);
    const { keyCount } = await server.snapshot();
    for (const change of ['PING', 'DEL k1999', 'FLUSHALL']) {
      await run(server, change);
      await server.restore();
      expect(await server.command('DBSIZE'), change).toBe(keyCount);
    }
    expect(await server.command('CONFIG', 'GET', 'maxmemory')).toEqual(['maxmemory', String(3 << 20)]);
  });

  test('the rules of the default user do not apply to restore()', async () => {
    const server = await startTestServer({ isolation, data: { 'app:k': 'v' } });
    await run(server, 'ACL SETUSER default resetkeys ~app:* -restore -flushall');
    const users = await server.command('ACL', 'LIST');
    await server.snapshot();
    await server.command('DEL', 'app:k');
    await server.restore();
    expect([await server.command('GET', 'app:k'), await server.command('ACL', 'LIST')]).toEqual(['v', users]);
  });

  test('restore() resets the variables of libraries, Lua settings, HOTKEYS and DEBUG switches', async () => {
    const server = await startTestServer({ isolation, config, compat: 'redis-8' });
    const counter = "#!lua name=c\nlocal n = 0\nredis.register_function('next', function() n = n + 1 return n end)";
    const precision = 'return cjson.encode_number_precision(tonumber(ARGV[1]))';
    await server.command('FUNCTION', 'LOAD', counter);
    await server.command('SCRIPT', 'LOAD', precision);
    await run(server, 'DEBUG DICT-RESIZING 0');
    await server.snapshot();
    for (let round = 0; round < 3; round++) {
      expect(await server.command('FCALL', 'next', 0)).toBe(1);
      expect(await server.command('EVAL', precision, 0)).toBe(14);
      expect(await server.command('HOTKEYS', 'GET')).toBeNull();
      await server.command('EVAL', precision, 0, 3);
      await run(server, 'HOTKEYS START METRICS 1 CPU', 'DEBUG SET-ACTIVE-EXPIRE 0', 'DEBUG DICT-RESIZING 1');
      await server.restore();
    }
    expect(String(await server.command('DEBUG', 'SWITCHES'))).toMatch(/^DICT-RESIZING,0,/);
    await run(server, 'SET k v PX 1');
    await expect.poll(() => server.command('INFO', 'stats')).toContain('expired_keys:1');
  });
});
