/**
 * Runs endless scripts on Redis and sextet, and checks what other clients see and how each script ends.
 *
 *   node test/conformance/differential/endless.mjs [--only sort] [--cases 13] [--seed 1]
 *
 *   killed    other clients get BUSY, and SCRIPT KILL or FUNCTION KILL stops the script
 *   shutdown  the script has written, so only SHUTDOWN NOSAVE stops it
 *   ended     the server is unresponsive until it aborts the script after ten seconds
 *   hangs     the server is unresponsive for minutes or forever, and needs SIGKILL
 *
 * Each row uses new servers, and fails if an outcome differs from the table.
 */
import { parseArgs } from 'node:util';
import { Checks } from '../../support/checks.mjs';
import { startServer, stopAll } from '../../support/launcher.mjs';
import { until } from '../../support/until.mjs';
import { SLICE_OPTIONS, sliceOf } from '../../support/slice.mjs';

const CONFIG = { 'busy-reply-threshold': '100' };
/** A server that is expected to hang must stay silent this long. All other waits end with a reply. */
const SILENCE_MS = 2500;
const LETTERS = "local s = ('a'):rep(200000) ";

// biome-ignore format: a table
const KINDS = [
  // name                          redis       sextet      script
  ['a loop',                       'killed',   'killed',   'while true do end'],
  ['pcall',                        'killed',   'killed',   'while true do pcall(function() while true do end end) end'],
  ['a coroutine',                  'killed',   'killed',   'coroutine.wrap(function() while true do end end)()'],
  ['a function of a library',      'killed',   'killed',   null],
  ['commands',                     'killed',   'killed',   "while true do redis.call('get', 'x') end"],
  ['long strings',                 'hangs',    'killed',   "while true do local s = ('x'):rep(1e7) end"],
  ['a loop after a write',        'shutdown', 'shutdown', "redis.call('set', 'k', 'v') while true do end"],
  ['gsub with a function, often',  'killed',   'killed',   "while true do ('x'):gsub('.', function() for i = 1, 999 do end end) end"],
  ['gsub with a function',         'killed',   'ended',    "('x'):gsub('.', function() while true do end end)"],
  ['sort with a function',         'killed',   'ended',    'table.sort({3, 1, 2}, function() while true do end end)'],
  ['a metamethod',                 'killed',   'ended',    'return setmetatable({}, {__index = function() while true do end end}).x'],
  ['a backtracking pattern',      'hangs',    'ended',    `${LETTERS} return s:find(('a*'):rep(20) .. 'b')`],
  ['a plain text',                 'hangs',    'ended',    "local s = ('a'):rep(5e7) return s:find(('a'):rep(2e7) .. 'b', 1, true)"],
];
const LIBRARY = "#!lua name=lib\nredis.register_function('f', function() while true do end end)";

const { values: options } = parseArgs({ options: { ...SLICE_OPTIONS, only: { type: 'string', default: '' } } });

async function outcome(kind, script, expected) {
  const server = await startServer({ kind, config: CONFIG });
  const runner = await server.connect();
  const other = await server.connect(expected === 'hangs' ? { timeoutMs: SILENCE_MS } : {});
  if (script === null) await runner.call('FUNCTION', 'LOAD', LIBRARY);
  let result = null;
  const finished = runner.tryCall(...(script === null ? ['FCALL', 'f', 0] : ['EVAL', script, 0])).then(
    (reply) => (result = String(reply)),
    () => (result = 'disconnected'),
  );
  // PING succeeds before the script starts and after it ends.
  let reply;
  await until(async () => {
    reply = await other.tryCall('PING').catch(() => null);
    // On a busy machine, the script can yield while it builds its strings, before it reaches the C function.
    if (expected === 'ended' && reply?.message?.startsWith('BUSY')) return false;
    return reply !== 'PONG' || result !== null;
  });
  let how = 'hangs';
  if (reply === 'PONG') how = /C function for too long/.test(result) ? 'ended' : result;
  else if (reply !== null) how = await interrupt(reply.message, server, other, finished);
  else if (server.hasExited()) how = 'crashed';
  await server.stop('SIGKILL');
  return how;
}

async function interrupt(error, server, other, finished) {
  if (!error.startsWith('BUSY')) return `others get ${error}`;
  const reply = await other.tryCall(.../only call (\w+ KILL)/.exec(error)[1].split(' '));
  if (reply === 'OK') return /ERR .*killed by user with SCRIPT KILL\.{3}/.test(await finished) ? 'killed' : 'no error';
  if (!reply.message.startsWith('UNKILLABLE')) return reply.message;
  other.send('SHUTDOWN', 'NOSAVE');
  return until(() => server.hasExited()).then(
    () => 'shutdown',
    () => 'goes on',
  );
}

const kinds = KINDS.filter(([name]) => name.includes(options.only));
const checks = new Checks();
try {
  for (const [name, ...row] of sliceOf(kinds, options)) {
    const [theirs, ours] = await Promise.all(['real', 'ours'].map((kind, i) => outcome(kind, row[2], row[i])));
    const isRight = theirs === row[0] && ours === row[1];
    checks.count(isRight);
    console.log(`${isRight ? 'ok    ' : 'FAILED'} ${name.padEnd(30)} redis ${theirs.padEnd(10)} ours ${ours}`);
  }
} finally {
  await stopAll();
}
checks.printSummary();
