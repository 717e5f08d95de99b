/**
 * Measures how long a client waits while a million hash fields are expired, in one hash and in 10,000.
 *
 * The fields are loaded with active expiry turned off. After it is turned on, one client sends one DBSIZE after another
 * until the last field is gone, and the slowest reply is the longest stall. The same client is first measured on the
 * idle server, which shows the stalls that the machine causes.
 */
import { fixed } from '../numbers.mjs';

const FIELDS = 1_000_000;
const FIELDS_PER_COMMAND = 100;
const HASH_COUNTS = [1, 10_000];
/** The TTL of the fields, and the duration of the idle measurement during which it runs out. */
const IDLE_MS = 1000;

export async function measureFieldExpiry({ scale, start }, verdicts) {
  const figures = [];
  console.log();
  for (const hashes of HASH_COUNTS) {
    const server = await start('ours', { compat: 'redis-8', 'enable-debug-command': 'yes' });
    const client = await server.connect();
    const fields = FIELDS * scale;
    await client.call('DEBUG', 'SET-ACTIVE-EXPIRE', 0);
    await load(client, fields, hashes);
    const idleUntil = Date.now() + IDLE_MS;
    const idle = await probe(client, () => Date.now() < idleUntil);
    await client.call('DEBUG', 'SET-ACTIVE-EXPIRE', 1);
    const startedAt = Date.now();
    const busy = await probe(client, (keys) => keys > 0);
    const seconds = (Date.now() - startedAt) / 1000;
    const subject = `${fields} fields in ${hashes === 1 ? 'one hash' : `hashes of ${FIELDS_PER_COMMAND}`}`;
    const verdict = verdicts.judge('field expiry stall', subject, busy.longestMs);
    console.log(
      `${subject}: gone after ${fixed(seconds, 1)} s, p99.9 ${fixed(busy.p999Ms, 1)} ms, ` +
        `longest stall ${fixed(busy.longestMs, 1)} ms (idle: ${fixed(idle.longestMs, 1)} ms) ${verdict}`,
    );
    figures.push({ hashes, fields, seconds, ...busy, idleLongestMs: idle.longestMs });
    client.close();
    await server.stop();
  }
  return figures;
}

async function load(client, fields, hashes) {
  for (let n = 0; n < fields / FIELDS_PER_COMMAND; n++) {
    const pairs = Array.from({ length: FIELDS_PER_COMMAND }, (_, i) => [`field:${n}:${i}`, 'value']).flat();
    await client.call('HSETEX', `hash:${n % hashes}`, 'PX', IDLE_MS, 'FIELDS', FIELDS_PER_COMMAND, ...pairs);
  }
}

/** Sends DBSIZE until `goesOn` returns false for its reply. */
async function probe(client, goesOn) {
  const times = [];
  for (let more = true; more; ) {
    const began = performance.now();
    const keys = await client.call('DBSIZE');
    times.push(performance.now() - began);
    more = goesOn(keys);
  }
  const sorted = Float64Array.from(times).sort();
  return { p999Ms: sorted[Math.floor(sorted.length * 0.999)], longestMs: sorted.at(-1) };
}
