/**
 * Sends random commands for vector sets, arrays, time series, VECTOR and GEOSHAPE fields to sextet and to Redis 8.8
 * with the real modules. After a case of a value type, each server restores the other's dumps and uses them.
 *
 *   --families a,b   sets, arrays, series, vectors or shapes. Default: all
 *   --cases N        the cases of each family, of 200 commands. Default: 300
 *   --seed N         the first seed. Default: 1
 *   --record         records test/golden/modules/vectors-*.txt instead
 */
import { writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { Checks } from '../../support/checks.mjs';
import { Client } from '../../support/client.mjs';
import { stopAll } from '../../support/launcher.mjs';
import { finish } from '../../support/harness.mjs';
import { startWithModules } from '../modules/real-modules.mjs';
import { agree, FAMILIES, goldenFile, profileOf, RECORDED } from './cases.mjs';
import { KEYS } from './set-cases.mjs';

const { values: options } = parseArgs({
  options: {
    families: { type: 'string', default: Object.keys(FAMILIES).join() },
    cases: { type: 'string', default: '300' },
    seed: { type: 'string', default: '1' },
    record: { type: 'boolean' },
  },
});

const show = (frame) => JSON.stringify(frame.toString('latin1'));

/** Returns a description of the first difference, or null. */
async function compare(clients, commands) {
  const [ours, real] = await Promise.all(clients.map((client) => client.pipeline(commands)));
  const i = commands.findIndex((command, at) => !agree(command, ours[at], real[at]));
  if (i < 0) return null;
  const words = commands[i].map((arg) => (Buffer.isBuffer(arg) ? `<${arg.length} bytes>` : JSON.stringify(arg)));
  return `${words.join(' ')}\n  sextet ${show(ours[i])}\n  real   ${show(real[i])}`;
}

async function runCase(clients, family, seed) {
  const commands = FAMILIES[family].commands(seed, 200);
  const difference = await compare(clients, [['FLUSHALL'], ...commands]);
  if (difference !== null || FAMILIES[family].modules.includes('search')) return difference;
  // The real module drops the rules of a restored series.
  if (commands.some(([name, , key]) => name === 'TS.CREATERULE' && key === 'd1')) return null;
  for (const key of KEYS) {
    if ((await clients[1].call('EXISTS', key)) === 0) continue;
    const frames = await Promise.all(clients.map((client) => client.callRaw('DUMP', key)));
    for (const [i, frame] of frames.entries())
      await clients[1 - i].call('RESTORE', key, 0, frame.subarray(frame.indexOf(10) + 1, -2), 'REPLACE');
  }
  return compare(clients, commands.slice(-30));
}

async function record(real, family) {
  const lines = ['# The replies to the cases of `node test/conformance/vectors/differential.mjs --record`.'];
  for (let seed = 1; seed <= RECORDED.cases; seed++) {
    await real.call('FLUSHALL');
    lines.push(...(await real.pipeline(FAMILIES[family].commands(seed, RECORDED.length))).map(show));
  }
  writeFileSync(goldenFile(family), `${lines.join('\n')}\n`);
}

async function connect(kind, family) {
  const config = { 'enable-debug-command': 'yes', ...(kind === 'ours' ? { compat: profileOf(family) } : {}) };
  return Client.connect((await startWithModules(FAMILIES[family].modules, { kind, config })).port);
}

await finish(async () => {
  const checks = new Checks();
  for (const family of options.families.split(',')) {
    const clients = await Promise.all(['ours', 'redis8'].map((kind) => connect(kind, family)));
    if (options.record) await record(clients[1], family);
    for (let i = 0, seed = Number(options.seed); i < Number(options.cases) && !options.record; i++, seed++) {
      const difference = await runCase(clients, family, seed);
      checks.count(difference === null);
      if (difference !== null && checks.failed <= 20) console.log(`${family}, seed ${seed}: ${difference}`);
    }
    for (const client of clients) client.close();
  }
  if (!options.record) checks.printSummary();
}, stopAll);
