/**
 * Sends random BF, CF, CMS, TOPK and TDIGEST commands to sextet and to RedisBloom, and compares the replies. After each
 * case, each server restores the other's dumps.
 *
 *   --cases N    the number of cases, each of 200 commands. Default: 600
 *   --seed N     the first seed. Default: 1
 *   --record     records test/golden/modules/probabilistic.txt from RedisBloom instead
 */
import { writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { printSummary } from '../../support/checks.mjs';
import { Client } from '../../support/client.mjs';
import { commandsOfCase, KEYS, readsOf } from './probabilistic-cases.mjs';
import { startWithModules } from './real-modules.mjs';

const LENGTH = 200;
const GOLDEN = { path: new URL('../../golden/modules/probabilistic.txt', import.meta.url), cases: 20, length: 70 };

const { values: options } = parseArgs({
  options: {
    cases: { type: 'string', default: '600' },
    seed: { type: 'string', default: '1' },
    record: { type: 'boolean' },
  },
});

const show = (frame) => JSON.stringify(frame.toString('latin1'));
const payloadOf = (frame) => (frame[0] === 36 && frame[1] !== 45 ? frame.subarray(frame.indexOf(10) + 1, -2) : null);

async function begin(client, protocol) {
  await client.pipeline([['HELLO', protocol], ['FLUSHALL']]);
}

/** Returns a description of the first difference, or null. */
async function compare(clients, commands) {
  const [ours, real] = await Promise.all(clients.map((client) => client.pipeline(commands)));
  const i = ours.findIndex((reply, at) => !reply.equals(real[at]));
  return i < 0 ? null : `${commands[i].join(' ')}\n  sextet ${show(ours[i])}\n  real   ${show(real[i])}`;
}

async function runCase(clients, seed) {
  const { family, protocol, commands } = commandsOfCase(seed, LENGTH);
  await Promise.all(clients.map((client) => begin(client, protocol)));
  const reads = KEYS.flatMap((key) => readsOf(family, key));
  const difference = await compare(clients, [...commands, ...reads]);
  if (difference !== null) return difference;
  for (const key of KEYS) {
    const payloads = await Promise.all(clients.map(async (client) => payloadOf(await client.callRaw('DUMP', key))));
    if (payloads[0] === null) continue;
    await Promise.all(clients.map((client, i) => client.call('RESTORE', key, 0, payloads[1 - i], 'REPLACE')));
  }
  // RedisBloom stops decaying the counts of a top-k list that it has loaded.
  return compare(clients, family === 'topk' ? reads : [...reads, ...commands.slice(0, 20)]);
}

/** Each line is a command and its reply as JSON. A case ends by restoring RedisBloom's dumps and reading them. */
async function record(real) {
  const lines = ['# Recorded from RedisBloom 2.8.2 by `node test/conformance/modules/probabilistic.mjs --record`.'];
  const run = async (command) => {
    const reply = await real.callRaw(...command);
    lines.push(JSON.stringify([command.map((arg) => Buffer.from(arg).toString('latin1')), reply.toString('latin1')]));
  };
  for (let seed = 1; seed <= GOLDEN.cases; seed++) {
    const { family, protocol, commands } = commandsOfCase(seed, GOLDEN.length);
    await begin(real, protocol);
    lines.push(`== ${family}, seed ${seed}, RESP${protocol}`);
    for (const command of [...commands, ...readsOf(family, 'a')]) await run(command);
    const payload = payloadOf(await real.callRaw('DUMP', 'a'));
    if (payload === null) continue;
    for (const command of [['RESTORE', 'copy', '0', payload], ...readsOf(family, 'copy')]) await run(command);
  }
  writeFileSync(GOLDEN.path, `${lines.join('\n')}\n`);
}

const servers = await Promise.all(['ours', 'real'].map((kind) => startWithModules(['bloom'], { kind })));
const clients = await Promise.all(servers.map(({ port }) => Client.connect(port)));
try {
  if (options.record) await record(clients[1]);
  else {
    const cases = Number(options.cases);
    let failed = 0;
    for (let seed = Number(options.seed); seed < Number(options.seed) + cases; seed++) {
      const difference = await runCase(clients, seed);
      if (difference !== null && ++failed <= 20) console.log(`seed ${seed}: ${difference}`);
    }
    console.log(`${cases * LENGTH} commands`);
    printSummary(cases - failed, failed);
  }
} finally {
  for (const client of clients) client.close();
  await Promise.all(servers.map((server) => server.stop()));
}
