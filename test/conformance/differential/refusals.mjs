/**
 * Runs every kind of script in every error state on Redis and sextet, and compares the replies.
 *
 *   node test/conformance/differential/refusals.mjs [--only stale] [--cases 12] [--seed 1]
 *
 *   server state × script flags × command × EVAL, FCALL and their _RO forms × alone or in MULTI
 *
 * Ends with `N passed, N failed`, where N counts states.
 */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Checks } from '../../support/checks.mjs';
import { freePort, startServer, stopAll } from '../../support/launcher.mjs';
import { decodeTagged } from '../../support/resp.mjs';
import { until } from '../../support/until.mjs';
import { SLICE_OPTIONS, sliceOf } from '../../support/slice.mjs';

const ORPHAN = `REPLICAOF 127.0.0.1 ${await freePort()}`;
const FULL = 'CONFIG SET maxmemory 1';
/** Covers the slots of the keys b and c, but not that of a. */
const SOME_SLOTS = 'CLUSTER ADDSLOTSRANGE 0 10000';

/** The commands that set up each state. A command with an arrow is repeated until its reply contains that text. */
const STATES = {
  sound: [],
  replica: [ORPHAN],
  'writable replica': [ORPHAN, 'CONFIG SET replica-read-only no'],
  'stale replica': [ORPHAN, 'CONFIG SET replica-serve-stale-data no'],
  'full memory': [FULL],
  'too few replicas': ['CONFIG SET min-replicas-to-write 1'],
  'too few replicas, full memory': ['CONFIG SET min-replicas-to-write 1', FULL],
  'failed save': ['BGSAVE', 'INFO -> rdb_last_bgsave_status:err'],
  'limited user': ['ACL SETUSER default -set resetkeys ~b resetchannels'],
  'cluster with gaps': ['CONFIG SET cluster-require-full-coverage no', SOME_SLOTS, 'CLUSTER INFO -> state:ok'],
  'cluster down': [SOME_SLOTS],
  'cluster down, with reads': [SOME_SLOTS, 'CONFIG SET cluster-allow-reads-when-down yes'],
};

const FLAGS = [
  '',
  'no-writes',
  'allow-oom',
  'allow-stale',
  'no-writes,allow-stale',
  'no-cluster',
  'allow-cross-slot-keys',
];
const COMMANDS = ['echo x', 'get b', 'set b 1', 'del b', 'get c', 'get a', 'mget b c', 'publish c m', 'pfcount {b}p'];
const quoted = (words) => words.filter(Boolean).map((word) => `'${word}'`);
const BODIES = COMMANDS.map((command) => `return redis.call(${quoted(command.split(' '))})`);
const PROGRAMS = FLAGS.flatMap((flags) => BODIES.map((body) => ({ flags, body })));
const LIBRARY = PROGRAMS.map(({ flags, body }, i) => {
  const head = `function_name='f${i}', flags={${quoted(flags.split(','))}}`;
  return `redis.register_function{${head}, callback=function() ${body} end}`;
});
const CALLS = [
  ...BODIES.map((body) => ['EVAL', body]),
  ...PROGRAMS.map(({ flags, body }) => ['EVAL', `#!lua flags=${flags}\n${body}`]),
  ...PROGRAMS.map((_, i) => ['FCALL', `f${i}`]),
]
  .flatMap(([name, program]) => [name, `${name}_RO`].map((form) => [form, program]))
  .flatMap((call) => [['0'], ['1', 'b']].map((keys) => [...call, ...keys]));

const { values: options } = parseArgs({ options: { ...SLICE_OPTIONS, only: { type: 'string', default: '' } } });

async function repliesOf(kind, state) {
  const config = { save: '9999 1', 'cluster-enabled': state.startsWith('cluster') ? 'yes' : 'no' };
  const server = await startServer({ kind, config });
  mkdirSync(join(server.dir, 'dump.rdb')); // makes every save fail
  const client = await server.connect();
  await client.call('FUNCTION', 'LOAD', ['#!lua name=all', ...LIBRARY].join('\n'));
  for (const [line, awaited = ''] of STATES[state].map((step) => step.split(' -> ')))
    await until(async () => (await client.call(...line.split(' '))).includes(awaited));
  const replies = [];
  for (const call of CALLS) {
    const frames = await client.pipeline([call, ['MULTI'], call, ['EXEC']]);
    replies.push(frames.map(decodeTagged).join(' | '));
  }
  await server.stop('SIGKILL');
  return replies;
}

const states = Object.keys(STATES).filter((name) => name.includes(options.only));
const checks = new Checks();
try {
  for (const state of sliceOf(states, options)) {
    const [theirs, ours] = await Promise.all(['real', 'ours'].map((kind) => repliesOf(kind, state)));
    const wrong = [...CALLS.keys()].filter((i) => theirs[i] !== ours[i]);
    checks.count(wrong.length === 0);
    console.log(
      `${wrong.length === 0 ? 'ok    ' : 'failed'} ${state}: ${wrong.length} of ${CALLS.length} calls differ`,
    );
    const oneOfEach = new Map(wrong.toReversed().map((i) => [theirs[i].slice(0, 40) + ours[i].slice(0, 40), i]));
    for (const i of oneOfEach.values())
      console.log(`  ${JSON.stringify(CALLS[i].join(' '))}\n    redis ${theirs[i]}\n    ours  ${ours[i]}`);
  }
} finally {
  await stopAll();
}
checks.printSummary();
