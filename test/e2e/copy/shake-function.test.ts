/** Tests what the Lua function of a redis-shake file can use, in the temporary server that runs it. */
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { Report } from '../../../src/copy/job.js';
import { ShakeFunction } from '../../../src/copy/shake/rules.js';
import { withTemporaryServer } from '../../../src/copy/temporary-server.js';
import { withDeployment } from '../../../src/client/deployment.js';

const ROOT = join(import.meta.dirname, '..', '..', '..');
const COMMAND = { database: 0, args: ['SET', 'k', 'v'].map((arg) => Buffer.from(arg)), value: null };
const INFO = { name: 'SET', group: 'STRING', keyIndexes: [1] };

test('a function has the clock and the environment, and the rest of the system libraries fail by name', () =>
  withTemporaryServer(ROOT, null, (location) =>
    withDeployment(location, async (server) => {
      const evaluate = async (expressions: string) => {
        const loaded = await ShakeFunction.load(server, `shake.call(DB, { ${expressions} })`);
        const [{ args }] = await loaded.apply([[COMMAND, INFO]], new Report({ note() {}, problem() {} }));
        return args.map(String);
      };
      const before = Math.floor(Date.now() / 1000);
      const time = Number(await evaluate('os.time()'));
      expect([time >= before, time <= Date.now() / 1000]).toEqual([true, true]);
      vi.stubEnv('SHAKE_REGION', 'é"\\1');
      expect(await evaluate('os.getenv("SHAKE_REGION"), tostring(os.getenv("SHAKE_UNSET"))')).toEqual(['é"\\1', 'nil']);
      vi.unstubAllEnvs();
      expect(await evaluate('os.difftime(5, 2), type(os.clock()), _G.KEYS[1]')).toEqual(['3', 'number', 'k']);
      expect(await evaluate('1700000000123456, 0.5, "io.open"')).toEqual(['1700000000123456', '0.5', 'io.open']);
      for (const [code, name] of [
        ['"" .. os.date("%Y")', 'os.date'],
        ['os.time({ year = 2020 })', 'os.time with a date'],
        ['io.open("x")', 'io.open'],
      ])
        await expect(ShakeFunction.load(server, `x = ${code}`)).rejects.toThrow(`${name} is not available`);
      for (const [code, name] of [
        ['os["date"]()', 'os.date'],
        ['os.time(KEYS)', 'os.time with a date'],
        ['debug.traceback()', 'debug.traceback'],
        ['require("json")', 'require'],
      ])
        await expect(evaluate(code)).rejects.toThrow(`${name} is not available`);
    }),
  ));
