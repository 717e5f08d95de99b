/**
 * Runs the probes on Valkey 9.1 and Redis 8.8, and writes their results to recorded.json.
 *
 *   node test/golden/probes/record.mjs
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { withServer } from '../../support/launcher.mjs';
import { REFERENCE_OF } from '../../support/programs.mjs';
import { until } from '../../support/until.mjs';
import { CONFIG, PROBES, probedServer } from './probes.mjs';

function connectionOf(client) {
  return {
    write: (text) => client.write(text),
    readUntil: async (text) => (await client.readUntil(text)).toString('latin1'),
    async request(text) {
      client.write(text);
      return (await client.readFrame()).toString('latin1');
    },
  };
}

function record(kind, probe, config) {
  const dir = mkdtempSync(join(tmpdir(), 'sextet-probe-'));
  writeFileSync(join(dir, CONFIG.aclfile), '');
  return withServer({ kind, dir, config: { ...CONFIG, ...config } }, async (server, first) => {
    const unused = [first];
    return probe(await probedServer(async () => connectionOf(unused.pop() ?? (await server.connect())), until));
  }).finally(() => rmSync(dir, { recursive: true }));
}

const recorded = { 'valkey-9': {}, 'redis-8': {} };
for (const [profile, results] of Object.entries(recorded))
  for (const [title, probe, config] of PROBES) results[title] = await record(REFERENCE_OF[profile], probe, config);
writeFileSync(new URL('recorded.json', import.meta.url), `${JSON.stringify(recorded, null, 2)}\n`);
