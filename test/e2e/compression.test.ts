/** An RDB file that is large enough for the LZF kernel, beside redis-server and a runtime without WebAssembly. */
import { expect, test } from 'vitest';
import { jsonDocument } from '../support/json-document.mjs';
import { SEXTET_SERVER, withServer } from '../support/launcher.mjs';
import { needProgram } from '../support/programs.mjs';

const KEYS = Array.from({ length: 1000 }, (_, i) => `order:${i}`);
const VALUES = KEYS.map((_, i) => jsonDocument(i));
const WITHOUT_WASM = [process.execPath, '--jitless', SEXTET_SERVER, '{conf}'];

test.for([
  ['redis-server', { kind: 'real' }],
  ['a server without WebAssembly', { command: WITHOUT_WASM }],
] as const)('a file of JSON strings passes through %s, and DUMP has the same bytes', async ([name, other], context) => {
  if (name === 'redis-server') needProgram(context, name);
  await withServer({}, async ({ dir }, first) => {
    await first.call('MSET', ...KEYS.flatMap((key, i) => [key, VALUES[i]]));
    await first.call('SAVE');
    const dumps = await Promise.all(KEYS.map((key) => first.callRaw('DUMP', key)));
    for (const options of [other, {}])
      await withServer({ ...options, dir }, async (_, client) => {
        expect(await client.call('MGET', ...KEYS)).toEqual(VALUES);
        expect(await client.callRaw('DUMP', KEYS.at(-1))).toEqual(dumps.at(-1));
        expect(await client.call('SAVE')).toBe('OK');
      });
  });
});
