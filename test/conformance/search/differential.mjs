/**
 * Sends the same random schemas, writes and searches to sextet and to the real Search module, and compares the replies.
 *
 *   node test/conformance/search/differential.mjs [--rounds 1000] [--seed 1] [--show 10]
 *   node test/conformance/search/differential.mjs --record      rewrites the cases that Vitest replays
 */
import { writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { printSummary } from '../../support/checks.mjs';
import { stopAll } from '../../support/launcher.mjs';
import { until } from '../../support/until.mjs';
import { startWithModules } from '../modules/real-modules.mjs';
import { comparable, isUndefined, roundOf, withAllScores } from './rounds.mjs';

const RECORDING = new URL('../../golden/modules/search.jsonl', import.meta.url);
const { values: options } = parseArgs({
  options: {
    rounds: { type: 'string', default: '1000' },
    seed: { type: 'string', default: '1' },
    show: { type: 'string', default: '10' },
    record: { type: 'boolean' },
  },
});

async function connect(kind) {
  const server = await startWithModules(['search', 'json'], { kind, config: { 'crash-log-enabled': 'no' } });
  const client = await server.connect();
  await client.call('FT.CONFIG', 'SET', 'TIMEOUT', 0);
  return client;
}

async function play(client, { setup, commands }) {
  for (const args of setup) await client.call(...args);
  await until(async () => (await client.callRaw('FT.INFO', 'idx')).includes('+indexing\r\n:0'), { intervalMs: 1 });
  return (await client.pipeline(commands)).map((frame, i) => comparable(commands[i], frame));
}

/** Returns the real module's reply to each command, and whether sextet must give the same one. */
async function playReal(client, { setup, commands }) {
  const paired = commands.flatMap((args) => [args, withAllScores(args) ?? ['PING']]);
  const replies = await play(client, { setup, commands: paired });
  return commands.map((_, i) => ({
    reply: replies[2 * i],
    isDefined: !replies.slice(2 * i, 2 * i + 2).some(isUndefined),
  }));
}

function report(seed, { setup }, args, ours, real) {
  const from = Math.max(0, [...real].findIndex((character, i) => character !== ours[i]) - 100);
  const excerpt = (reply) => reply.slice(from, from + 400).replaceAll('"', '');
  console.log(`FAILED seed ${seed}: ${setup.slice(2).flat().join(' ')}\n  ${args.join(' ')}`);
  console.log(`  ours ${excerpt(ours)}\n  real ${excerpt(real)}`);
}

async function compare() {
  const ours = await connect('ours');
  let real = await connect('redis8');
  let [passed, failed, shown] = [0, 0, 0];
  for (let seed = Number(options.seed); seed < Number(options.seed) + Number(options.rounds); seed++) {
    const round = roundOf(seed, 100);
    const found = await play(ours, round);
    const expected = await playReal(real, round).catch((error) => (real.isClosed ? null : Promise.reject(error)));
    if (expected === null) {
      console.log(`seed ${seed}: the real module crashed`);
      real = await connect('redis8');
      continue;
    }
    const wrong = found.flatMap((reply, i) => (reply !== expected[i].reply && expected[i].isDefined ? [i] : []));
    passed += found.filter((reply, i) => reply === expected[i].reply).length;
    failed += wrong.length;
    const [shortest] = wrong.sort((a, b) => String(round.commands[a][2]).length - String(round.commands[b][2]).length);
    if (wrong.length > 0 && shown++ < Number(options.show)) {
      report(seed, round, round.commands[shortest], found[shortest], expected[shortest].reply);
    }
  }
  printSummary(passed, failed);
  process.exitCode = failed === 0 && passed > 0 ? 0 : 1;
}

async function record() {
  const real = await connect('redis8');
  const lines = [];
  for (let seed = 1; seed <= 8; seed++) {
    const round = roundOf(seed, 40);
    const expected = await playReal(real, round);
    lines.push(
      ...round.setup.map((args) => [args]),
      ...round.commands.flatMap((args, i) => (expected[i].isDefined ? [[args, expected[i].reply]] : [])),
    );
  }
  writeFileSync(RECORDING, lines.map((line) => `${JSON.stringify(line)}\n`).join(''));
}

try {
  await (options.record ? record() : compare());
} finally {
  await stopAll();
}
