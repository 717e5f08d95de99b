/** An RDB file that is large enough for the LZF kernel, beside redis-server and a runtime without WebAssembly. */
import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { jsonDocument } from '../support/json-document.mjs';
import { SEXTET_SERVER, withServer } from '../support/launcher.mjs';

const KEYS = Array.from({ length: 1000 }, (_, i) => `order:${i}`);
const VALUES = KEYS.map((_, i) => jsonDocument(i));
const REAL = spawnSync('redis-server', ['--version']).status === 0 ? [{ kind: 'real' as const }] : [];
const WITHOUT_WASM = [process.execPath, '--jitless', SEXTET_SERVER, '{conf}'];

test('a file of JSON strings passes from server to server, and DUMP has the bytes of redis-server', () =>
  withServer({}, async ({ dir }, first) => {
    await first.call('MSET', ...KEYS.flatMap((key, i) => [key, VALUES[i]]));
    await first.call('SAVE');
    const dumps = await Promise.all(KEYS.map((key) => first.callRaw('DUMP', key)));
    for (const options of [...REAL, {}, { command: WITHOUT_WASM }, {}])
      await withServer({ ...options, dir }, async (_, client) => {
        expect(await client.call('MGET', ...KEYS)).toEqual(VALUES);
        expect(await client.callRaw('DUMP', KEYS.at(-1))).toEqual(dumps.at(-1));
        expect(await client.call('SAVE')).toBe('OK');
      });
  }));
