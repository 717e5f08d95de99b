/**
 * Scripts without an end, in a redis-server and in ours: what do others hear meanwhile, and how does it end?
 *
 *   node test/conformance/differential/endless.mjs [--only sort]
 *
 *   killed    others hear BUSY, and SCRIPT KILL (FUNCTION KILL) ends it
 *   shutdown  the same, but it has written: only SHUTDOWN NOSAVE ends it, and the server
 *   ended     nobody hears anything, until the server ends it after ten seconds
 *   hangs     nobody hears anything for minutes, or ever again: only SIGKILL helps
 *
 * Each kind gets servers of its own. Ends with `N passed, N failed`, where a row fails if it is not as the table says.
 */
import { parseArgs } from 'node:util';
import { pause, startServer, stopAll } from '../../../bench/servers.mjs';
import { Client } from './side.mjs';

const CONFIG = { 'busy-reply-threshold': '100' };
const SILENCE_MS = 2500;
const PATIENCE_MS = 16_000;
const LETTERS = "local s = ('a'):rep(200000) ";

// biome-ignore format: a table
const KINDS = [
  // what runs                     redis       ours        script
  ['a loop',                       'killed',   'killed',   'while true do end'],
  ['pcall',                        'killed',   'killed',   'while true do pcall(function() while true do end end) end'],
  ['a coroutine',                  'killed',   'killed',   'coroutine.wrap(function() while true do end end)()'],
  ['a function of a library',      'killed',   'killed',   null],
  ['commands',                     'killed',   'killed',   "while true do redis.call('get', 'x') end"],
  ['long strings',                 'hangs',    'killed',   "while true do local s = ('x'):rep(1e7) end"],
  ['a loop behind a write',        'shutdown', 'shutdown', "redis.call('set', 'k', 'v') while true do end"],
  ['gsub with a function, often',  'killed',   'killed',   "while true do ('x'):gsub('.', function() for i = 1, 999 do end end) end"],
  ['gsub with a function',         'killed',   'ended',    "('x'):gsub('.', function() while true do end end)"],
  ['sort with a function',         'killed',   'ended',    'table.sort({3, 1, 2}, function() while true do end end)'],
  ['a metamethod',                 'killed',   'ended',    'return setmetatable({}, {__index = function() while true do end end}).x'],
  ['a pattern that explodes',      'hangs',    'ended',    `${LETTERS} return s:find(('a*'):rep(20) .. 'b')`],
  ['a plain text',                 'hangs',    'ended',    "local s = ('a'):rep(5e7) return s:find(('a'):rep(2e7) .. 'b', 1, true)"],
];
const LIBRARY = "#!lua name=lib\nredis.register_function('f', function() while true do end end)";

const { values: options } = parseArgs({ options: { only: { type: 'string', default: '' } } });

/** The first reply within so long, or null. */
async function within(limitMs, client) {
  for (const end = performance.now() + limitMs; performance.now() < end; await pause(10)) {
    const [reply] = client.take();
    if (reply !== undefined) return String(reply);
  }
  return null;
}

async function outcome(kind, script) {
  const server = await startServer({ kind, config: CONFIG });
  const [runner, other] = await Promise.all([Client.open(server.port), Client.open(server.port)]);
  if (script === null) await runner.ask('FUNCTION', 'LOAD', LIBRARY);
  runner.send(...(script === null ? ['FCALL', 'f', '0'] : ['EVAL', script, '0']));
  await pause(300);
  other.send('GET', 'k');
  const heard = await within(SILENCE_MS, other);
  const how = heard === null ? await untilEnded(server, runner) : await end(heard, server, runner, other);
  await server.stop();
  return how;
}

async function untilEnded(server, runner) {
  const reply = server.kind === 'real' ? null : await within(PATIENCE_MS, runner);
  if (reply === null) process.kill(server.pid, 'SIGKILL');
  return reply === null ? 'hangs' : /C function for too long/.test(reply) ? 'ended' : reply;
}

async function end(heard, server, runner, other) {
  if (!heard.startsWith('-BUSY')) return `others hear ${heard}`;
  const killer = /only call (\w+ KILL)/.exec(heard)[1].split(' ');
  const reply = await other.ask(...killer);
  if (reply === '+OK')
    return /^-ERR .*killed by user with SCRIPT KILL\.{3}/.test(await within(SILENCE_MS, runner))
      ? 'killed'
      : 'no error';
  if (!reply.startsWith('-UNKILLABLE')) return reply;
  other.send('SHUTDOWN', 'NOSAVE');
  await within(SILENCE_MS, other);
  return server.hasEnded() ? 'shutdown' : 'goes on';
}

const counts = { passed: 0, failed: 0 };
try {
  for (const [name, ...row] of KINDS.filter(([name]) => name.includes(options.only))) {
    const [theirs, ours] = await Promise.all(['real', 'ours'].map((kind) => outcome(kind, row[2])));
    const isRight = theirs === row[0] && ours === row[1];
    counts[isRight ? 'passed' : 'failed']++;
    console.log(`${isRight ? 'ok    ' : 'FAILED'} ${name.padEnd(30)} redis ${theirs.padEnd(10)} ours ${ours}`);
  }
} finally {
  await stopAll();
}
console.log(`${counts.passed} passed, ${counts.failed} failed`);
process.exit(counts.failed === 0 ? 0 : 1);
