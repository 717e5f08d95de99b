/**
 * Compares the cluster check with real clusters in each profile. A case must have errors exactly if the cluster sends
 * an error reply that the standalone server does not send.
 *
 * A node with all slots lets plain scripts and WATCH cross slots, which fails once there is a second shard. Those cases
 * run on a node that has only the slot of {a}.
 */
import sextet from '../../../lib/sextet.cjs';
import { expectSame } from '../../support/checks.mjs';
import { Client } from '../../support/client.mjs';
import { stopAll } from '../../support/launcher.mjs';
import { REFERENCE_OF } from '../../support/programs.mjs';
import { startOneShard } from './one-shard.mjs';

const SLOT_OF_A = 15_495;
const SETUPS = [...Object.keys(REFERENCE_OF).map((compat) => [compat, {}]), ['valkey-9', { 'cluster-databases': 2 }]];

/** A is a key with the tag {a}. Each case runs with B in the same slot, and in another one. */
const COMMANDS = `MGET A B, MSET A 1 B 2, MSET A B, MSETNX A 1 B 2, DEL A B, UNLINK A B, EXISTS A B,
  TOUCH A B, RENAME A B, RENAMENX A B, COPY A B, LCS A B, BITOP AND A B, PFCOUNT A B, PFMERGE A B, RPOPLPUSH A B,
  LMOVE A B LEFT LEFT, LMPOP 2 A B LEFT, SMOVE A B x, SINTER A B, SUNIONSTORE A B, SDIFF A B, SINTERCARD 2 A B,
  ZUNION 2 A B, ZINTERSTORE A 1 B, ZDIFFSTORE A 1 B, ZRANGESTORE A B 0 1, ZMPOP 2 A B MIN, XREAD STREAMS A B 0 0,
  GEORADIUS A 0 0 1 m STORE B, GEOSEARCHSTORE A B FROMLONLAT 0 0 BYRADIUS 1 m, SORT A STORE B, SORT A BY B*,
  SORT A BY B, SORT A GET B*, SORT A GET B, SORT A GET #, SORT_RO A BY w*, SELECT 0, SELECT 1, SELECT 2, MOVE A 1,
  MOVE A 2, COPY A B DB 0, COPY A B DB 1, COPY A B DB 2, COPY A B DB 1 DB 0, COPY A B DB 1 DB 2,
  COPY A B DB 2 DB 1, SWAPDB 0 1, KEYS *, SCAN 0, PUBLISH A B`.split(/,\s+/);

const call = (command) => `redis.call('${command.replaceAll(' ', "','")}')`;
const ON_ALL_SLOTS = [
  ...COMMANDS.flatMap((each) => [each, `MULTI; ${each}; EXEC`]),
  'BLPOP A B 0.01',
  'SSUBSCRIBE A B',
  'WATCH A B',
  'WATCH B; UNWATCH; MULTI; GET A; EXEC',
  'WATCH B; MULTI; GET B; EXEC; MULTI; GET A; EXEC',
  'MULTI; GET A; GET B; EXEC',
  'MULTI; GET A; SPUBLISH B x; EXEC',
  'MULTI; GET B; DISCARD; MULTI; GET A; EXEC',
  'MULTI; EVAL return 1 A; EVAL return 1 B; EXEC',
  'REPLICAOF NO ONE',
  'EVAL return 2 A B',
  'EVAL return 1 A B',
  'EVAL #!lua~flags=no-cluster\nreturn 0',
  `EVAL #!lua\n${call('GET B')} 1 A`,
  `FUNCTION LOAD REPLACE #!lua~name=l\nredis.register_function('f',function()${call('GET B')}end); FCALL f 1 A`,
];

/** Returns the cases for a node with all slots, without those in which the real server has a bug. */
function casesFor(compat) {
  const isValkey = compat === 'valkey-9';
  // Valkey 9.1.0 does not check the slots of MSETEX, and Redis 8.8.0 does not check them in a script.
  const msetex = isValkey ? [] : ['MSETEX 2 A 1 B 2'];
  // Once Valkey 9.1.0 has refused a cross-slot command of a script, it also refuses valid commands of later scripts.
  const commands = COMMANDS.map((each) => (isValkey ? each.replace(/\bB\b/, '{a}2') : each));
  const scripts = [...commands, 'MGET A B'].map((each) => `EVAL #!lua\n${call(each)} 1 A`);
  return [...ON_ALL_SLOTS, ...msetex, ...scripts];
}

const ON_ONE_SLOT = [
  'WATCH B; MULTI; GET A; EXEC',
  'WATCH A; WATCH B; MULTI; UNWATCH; EXEC',
  `EVAL ${call('GET B')} 1 A`,
  `EVAL ${call('GET {b}')} 0`,
  `EVAL #!lua~flags=allow-cross-slot-keys\n${call('GET B')} 1 A`,
];

/** Runs commands that are separated by semicolons. A tilde is a space inside an argument. */
async function errorsOf(port, text) {
  const client = await Client.connect(port);
  const replies = [];
  for (const command of `FLUSHALL; ${text}`.split('; '))
    replies.push(await client.callRaw(...command.split(' ').map((arg) => arg.replaceAll('~', ' '))));
  client.close();
  return replies.join('').match(/^-.*/gm) ?? [];
}

async function compare(ours, real, templates) {
  const withKeys = (text, b) => text.replace(/\bA\b/g, '{a}1').replace(/\bB\b/g, b);
  const cases = new Set(templates.flatMap((text) => [withKeys(text, '{a}2'), withKeys(text, '{b}2')]));
  const differences = [];
  let refusedCount = 0;
  for (const text of cases) {
    const standalone = await errorsOf(ours.port, text);
    const refusal = (await errorsOf(real.port, text)).find((error) => !standalone.includes(error));
    const [finding] = ours.findings.takeReport().errors;
    if (refusal) refusedCount++;
    if (Boolean(refusal) !== Boolean(finding)) differences.push({ text, refusal, finding: finding?.id });
  }
  expectSame(differences, [], 'cases with different verdicts');
  return `${cases.size} cases, ${refusedCount} refused`;
}

async function checkSetup(checks, compat, config) {
  const [ours, allSlots, oneSlot] = await Promise.all([
    sextet.startServer({ compat, config, checkCluster: true }),
    startOneShard(REFERENCE_OF[compat], config),
    startOneShard(REFERENCE_OF[compat], config, [SLOT_OF_A, SLOT_OF_A]),
  ]);
  const name = [compat, ...Object.entries(config).flat()].join(' ');
  await checks.check(`${name}: a node with all slots`, () => compare(ours, allSlots, casesFor(compat)));
  await checks.check(`${name}: a node with one slot`, () => compare(ours, oneSlot, ON_ONE_SLOT));
  await ours.close();
}

export async function checkCommands(checks) {
  checks.heading('the cluster check beside real clusters: commands');
  await Promise.all(SETUPS.map((setup) => checkSetup(checks, ...setup))).finally(stopAll);
}
