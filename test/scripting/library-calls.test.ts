/** Random calls of Lua's standard library have the results and the errors that they have in Redis. */
import { afterAll, expect, test } from 'vitest';
import { Random } from '../conformance/differential/grammar.mjs';
import { CALL_SCRIPT, LUA_CALLS } from '../conformance/differential/lua-calls.mjs';
import { type Server, startServer } from '../support/launcher.mjs';
import { needProgram } from '../support/programs.mjs';
import { TestNode } from '../support/test-node.js';
import { tries } from '../support/tries.js';

const SEED = Number(process.env.SEXTET_SEED ?? 1);
const ours = new TestNode().connect();
let redis: Promise<Server> | undefined;

afterAll(async () => void (await (await redis)?.stop()));

test.for(Object.entries(LUA_CALLS))('%s', async ([, draw], context) => {
  needProgram(context, 'redis-server');
  const theirs = await (await (redis ??= startServer({ kind: 'real' }))).connect();
  const random = new Random(SEED);
  const calls = Array.from({ length: tries(5000, 200) }, () => draw(random));
  const replies = await Promise.all(calls.map((call) => theirs.callRaw('EVAL', CALL_SCRIPT, 0, call)));
  for (const [i, call] of calls.entries())
    expect(ours.run('EVAL', CALL_SCRIPT, '0', call), call).toBe(replies[i].toString('latin1'));
});
