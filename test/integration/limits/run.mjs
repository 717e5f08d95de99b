/**
 * A seeded fuzzer that looks for client input that crashes the server.
 *
 *   node test/integration/limits/run.mjs [--seed 1] [--rounds 4] [--requests 4000] [--heap 96] [--room 1600]
 *
 * Each round starts a server with little memory (`--heap` MiB for V8, `--room` MiB of address space) and sends random
 * commands with many or huge arguments over several connections. One connection monitors, one subscribes and one never
 * reads. Error replies and closed connections are acceptable, but the process must still reply to PING afterwards.
 */
import { parseArgs } from 'node:util';
import { printSummary } from '../../support/checks.mjs';
import { Client } from '../../support/client.mjs';
import { SEXTET_SERVER, startServer, stopAll } from '../../support/launcher.mjs';
import { residentKiB } from '../../support/process-stats.mjs';
import { commandParts } from '../../support/resp.mjs';
import { makeRequest, parseLine, Random } from '../../conformance/differential/grammar.mjs';
import { HUGE_LINES, POOLS } from './pools.mjs';

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: '1' },
    rounds: { type: 'string', default: '4' },
    requests: { type: 'string', default: '4000' },
    heap: { type: 'string', default: '96' },
    room: { type: 'string', default: '1600' },
  },
});

const TIMEOUT_MS = 30_000;
/** The maximum pipeline length. */
const AT_ONCE = 8;
const WRITERS = ['writer 1', 'writer 2', 'writer 3'];
const TREES = HUGE_LINES.map(parseLine);

function commandOf({ heap, room }) {
  const limits = process.platform === 'linux' ? `ulimit -v ${room * 1024}; ` : '';
  return [
    'sh',
    '-c',
    `${limits}exec "$@"`,
    'sh',
    process.execPath,
    `--max-old-space-size=${heap}`,
    SEXTET_SERVER,
    '{conf}',
  ];
}

async function round(seed, { requests, heap, room }) {
  const begunAt = performance.now();
  const random = new Random(seed);
  const config = { 'enable-debug-command': 'yes', 'client-output-buffer-limit': '"normal 64mb 0 0"' };
  const server = await startServer({ kind: 'ours', command: commandOf({ heap, room }), config });
  const clients = new Map();
  /** The connection with this role. One that the server has closed is replaced. */
  const clientFor = (role) => {
    if (clients.get(role)?.isClosed === false) return clients.get(role);
    const client = new Client({ port: server.port, timeoutMs: WRITERS.includes(role) ? TIMEOUT_MS : 0 });
    if (role === 'stalled') client.socket.pause();
    else if (!WRITERS.includes(role)) discardAll(client);
    clients.set(role, client);
    return client;
  };
  const last = [];
  for (let sent = 0; sent < requests && !server.hasExited(); ) {
    if (sent % 400 === 0) {
      clientFor('monitor').send('MONITOR');
      clientFor('subscriber').send('PSUBSCRIBE', '*');
    }
    const role = random.below(20) === 0 ? 'stalled' : random.pick(WRITERS);
    const client = clientFor(role);
    const replies = [];
    for (let n = 1 + random.below(AT_ONCE); n > 0; n--, sent++) {
      const request = makeRequest(random.pick(TREES), random, POOLS);
      last.push(describe(request));
      if (last.length > 30) last.shift();
      for (const part of commandParts(request)) client.socket.write(part);
      if (role !== 'stalled') replies.push(client.skipFrame());
    }
    await Promise.all(replies).catch(({ message }) => {
      if (message.startsWith('No reply')) console.log(`slow: ${last.slice(-AT_ONCE).join(' ; ')}`);
    });
  }
  const memory = server.hasExited() ? 0 : residentKiB(server.pid) >> 10;
  const probe = new Client({ port: server.port, timeoutMs: TIMEOUT_MS });
  const lives = (await probe.callRaw('PING').catch(() => null)) !== null && !server.hasExited();
  for (const client of [...clients.values(), probe]) client.close();
  if (!lives)
    console.log(`seed ${seed}: the server crashed or hangs\n${server.logTail()}\nafter\n  ${last.join('\n  ')}`);
  else console.log(`seed ${seed}: ${Math.round((performance.now() - begunAt) / 1000)} s, ${memory} MiB`);
  await server.stop();
  return lives;
}

/** Messages may amount to gigabytes, so none is kept. */
async function discardAll(client) {
  while (!client.isClosed) await client.skipFrame().catch(() => {});
}

function describe(request) {
  const words = request.slice(0, 8).map((word) => {
    const text = JSON.stringify(word.toString('latin1', 0, 24));
    return word.length > 24 ? `${text}…${word.length}` : text;
  });
  return words.join(' ') + (request.length > 8 ? ` … ${request.length} words` : '');
}

let failed = 0;
try {
  const limits = { requests: Number(values.requests), heap: Number(values.heap), room: Number(values.room) };
  for (let i = 0; i < Number(values.rounds); i++) {
    const seed = Number(values.seed) + i;
    if (!(await round(seed, limits))) failed++;
  }
} finally {
  await stopAll();
}
printSummary(Number(values.rounds) - failed, failed);
