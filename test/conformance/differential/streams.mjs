/**
 * Sends random byte streams to Redis and sextet, and compares the replies and whether the connection is closed.
 *
 *   node test/conformance/differential/streams.mjs [--count 2000] [--seed 1]
 *
 * The streams mix valid requests, malformed requests and single characters, so most contain a protocol error. The known
 * differences in docs/reference/DIFFERENCES.md are avoided.
 */
import { parseArgs } from 'node:util';
import { seeded } from '../../golden/seeded.mjs';
import { printSummary } from '../../support/checks.mjs';
import { startServer, stopAll } from '../../support/launcher.mjs';
import { until } from '../../support/until.mjs';

const SHOWN = 10;

// biome-ignore format: a list
const PARTS = [
  '*1\r\n$4\r\nPING\r\n', '*2\r\n$4\r\nECHO\r\n$3\r\nabc\r\n', 'PING\r\n', 'PING 1\r\n', 'ECHO "a b"\r\n',
  'ECHO ', "ECHO 'x\\'y'\r\n", 'ECHO "\\x41\\n"\r\n', 'SET k v\r\n', 'GET k\r\n', 'QUIT\r\n', 'MULTI\r\n',
  'EXEC\r\n', 'RESET\r\n', 'DISCARD\r\n', 'POST /\r\n', '\r\n', '\n', '\r', '*0\r\n', '*-1\r\n', '*-5\r\n',
  '*00\r\n', '*1\r\n', '*2\r\n', '*3\r\n', '*9999999999\r\n', '$4\r\n', '$3\r\n', '$0\r\n\r\n', '$-1\r\n',
  '$99999999999\r\n', '*', '$', '1', '2', '3', '0', '-', '+', ' ', '\t', '\x0b', '\x0c', '"', "'", '\\', '\\x',
  'x41', 'a', 'PING', '\0', '\xff', '\x80', '\xe9',
];

const { values: options } = parseArgs({
  options: { count: { type: 'string', default: '2000' }, seed: { type: 'string', default: '1' } },
});

const chance = seeded(Number(options.seed));
const random = (end) => Math.floor(chance() * end);

function makeStream() {
  const parts = Array.from({ length: 1 + random(14) }, () => PARTS[random(PARTS.length)]);
  return Buffer.from(parts.join(''), 'latin1');
}

/** All that the server replies, and whether it leaves the connection open. */
async function converse({ server, control }, bytes) {
  // The server's input counter also includes the control connection.
  const bytesFromOthers = async () =>
    Number(/total_net_input_bytes:(\d+)/.exec(await control.call('INFO', 'stats'))[1]) - control.socket.bytesWritten;
  const before = await bytesFromOthers();
  const client = await server.connect();
  const address = ` addr=127.0.0.1:${client.socket.localPort} `;
  client.write(bytes);
  await until(async () => (await bytesFromOthers()) === before + bytes.length, { intervalMs: 1 });
  const entry = (await control.call('CLIENT', 'LIST')).split('\n').find((line) => line.includes(address));
  const isOpen = entry !== undefined && !/ flags=\w*[cA]/.test(entry);
  if (isOpen) client.socket.end();
  return `${(await client.readToEnd()).toString('latin1')} ${isOpen ? 'open' : 'closed'}`;
}

async function start(kind) {
  const server = await startServer({ kind });
  return { server, control: await server.connect() };
}

let failed = 0;

async function compare(real, ours, stream) {
  const [expected, given] = await Promise.all([converse(real, stream), converse(ours, stream)]);
  if (expected === given) return;
  failed++;
  if (failed > SHOWN) return;
  console.log(`${JSON.stringify(stream.toString('latin1'))}\n  redis ${JSON.stringify(expected)}`);
  console.log(`  ours  ${JSON.stringify(given)}`);
}

try {
  const [real, ours] = await Promise.all(['real', 'ours'].map(start));
  const streams = Array.from({ length: Number(options.count) }, makeStream);
  for (const stream of streams) await compare(real, ours, stream);
  printSummary(streams.length - failed, failed);
} finally {
  await stopAll();
}
