/**
 * Kills primaries under writers, and counts the acknowledged writes that their replicas lack. No client talks to a
 * replica before the kill, so sextet's replica reads its stream in batches.
 *
 *    --rounds 30        the number of kills
 *    --build DIR        runs the build in this checkout instead
 *    --server valkey    runs a real server instead: real, valkey or redis8
 */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseCommandLine } from '../../../scripts/command-line.mjs';
import { printSummary } from '../../support/checks.mjs';
import { startServer } from '../../support/launcher.mjs';
import { until } from '../../support/until.mjs';

const { values: options } = parseCommandLine(import.meta.filename, {
  options: { rounds: { type: 'string', default: '30' }, build: { type: 'string' }, server: { type: 'string' } },
});
const command = options.build && [process.execPath, join(options.build, 'bin/sextet-server.js'), '{conf}'];
const start = (config) => startServer({ kind: options.server, command, config: { appendonly: 'yes', ...config } });

async function countLostWrites(round) {
  const primary = await start({ 'repl-diskless-sync-delay': 0 });
  const replica = await start({ replicaof: `127.0.0.1 ${primary.port}` });
  const [writer, reader] = await Promise.all([primary.connect(), replica.connect()]);
  await until(async () => (await writer.call('INFO', 'replication')).includes('state=online'));
  await writer.call('SET', 'n', 0);
  await until(async () => (await reader.tryCall('GET', 'n')) === '0');
  let acknowledged = 0;
  const write = async () => {
    for (;;) acknowledged = await writer.call('INCR', 'n');
  };
  const writers = Promise.allSettled(Array.from({ length: 1 + (round % 8) }, write));
  // The kills fall on different moments between two of the replica's acknowledgements.
  await sleep(500 + ((round * 617) % 1000));
  await primary.stop('SIGKILL');
  await writers;
  await until(async () => (await reader.call('INFO', 'replication')).includes('master_link_status:down'));
  const kept = Number(await reader.call('GET', 'n'));
  await replica.stop('SIGKILL');
  console.log(`round ${round}: ${acknowledged} acknowledged, ${kept} on the replica`);
  if (acknowledged === 0) throw new Error('The primary acknowledged no write.');
  return Math.max(0, acknowledged - kept);
}

const rounds = Number(options.rounds);
let failed = 0;
for (let round = 0; round < rounds; round++) if ((await countLostWrites(round)) > 0) failed++;
printSummary(rounds - failed, failed);
