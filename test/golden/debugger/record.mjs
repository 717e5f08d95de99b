/**
 * Records the sessions from Redis 7.0 and 8.8, which must agree: node test/golden/debugger/record.mjs
 *
 * Valkey 9.1.0 is left out, because `print` and `eval` crash it.
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { startServer } from '../../support/launcher.mjs';
import { until } from '../../support/until.mjs';
import { requestsOf, SESSIONS } from './sessions.mjs';
import { maskDebuggerAdvice } from '../../support/prose.mjs';

/** Sends one request at a time, because the debugger discards input that follows a command. */
async function play(port, requests) {
  const socket = connect(port, '127.0.0.1').setEncoding('latin1');
  const replies = [];
  let text = '';
  socket.on('data', (data) => (text += data));
  for (const args of requests) {
    socket.write(`*${args.length}\r\n${args.map((arg) => `$${arg.length}\r\n${arg}\r\n`).join('')}`);
    await until(() => (text.includes('<endsession>') ? socket.closed : text.endsWith('\r\n')), { intervalMs: 5 });
    replies.push(`> ${args[0] === 'EVAL' ? 'EVAL' : args.join(' ')}`, ...text.split('\r\n').slice(0, -1));
    if (socket.closed) break;
    text = '';
  }
  socket.destroy();
  return replies;
}

async function record(kind) {
  const server = await startServer({ kind });
  const lines = [];
  for (const name of Object.keys(SESSIONS))
    lines.push(`# ${name}`, ...(await play(server.port, requestsOf(name, 'SYNC'))).slice(6), '');
  await server.stop();
  return maskDebuggerAdvice(lines.join('\n'));
}

const text = await record('real');
assert.equal(await record('redis8'), text);
writeFileSync(new URL('sessions.txt', import.meta.url), text);
