/**
 * Does to the directory and processes of `sextet up` what people do, and checks the keys after each start.
 *
 *    node test/conformance/up/run.mjs [--shape cluster,sentinel] [--seed 1] [--rounds 12] [--macos] [--verbose]
 *    node test/conformance/up/run.mjs --story all|kill,copy
 *    node test/conformance/up/run.mjs --oracle all|cluster [--seed 1] [--rounds 12 | --actions del-node,down]
 *
 * The first two compare with a model, and `--oracle` with redis-server. `--jobs` cases run at a time.
 * The seed fixes the actions, but not the timing of the processes. `--program` names another bin/sextet.js.
 */
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { seeded } from '../../golden/seeded.mjs';
import { Checks, expect } from '../../support/checks.mjs';
import { killAll } from '../../support/launcher.mjs';
import { reservePorts } from '../../support/ports.mjs';
import { endOn } from '../../support/suites.mjs';
import { Deployment } from './deployment.mjs';
import { compareWithRedis, ORACLE_SHAPES } from './oracle/rounds.mjs';
import { randomProgress, STARTS } from './starts.mjs';
import { STORIES } from './stories.mjs';
import { withWorkspace } from './workspace.mjs';

const ROOT = join(import.meta.dirname, '../../..');
const SHAPES = {
  cluster: '',
  rdb: '--nodes 4 --replicas 1 --config appendonly=no', // like the directories of earlier releases
  primaries: '--nodes 3 --replicas 0 --proxy --proxy-port 0',
  tls: '--nodes 3 --replicas 2 --tls --password secret --compat valkey-9',
  quorum: '--nodes 3 --replicas 2 --durability quorum',
  standalone: '--standalone',
  replicated: '--standalone --replicas 2 --compat redis-8',
  sentinel: '--sentinel',
};
const FILES = [
  '',
  'nodes.conf',
  'redis.conf',
  'dump.rdb',
  'node.log',
  'last-run.json',
  'appendonlydir',
  'appendonlydir/appendonly.aof.manifest',
];

const { values: options } = parseArgs({
  options: {
    shape: { type: 'string', default: 'all' },
    story: { type: 'string' },
    oracle: { type: 'string' },
    actions: { type: 'string' },
    jobs: { type: 'string', default: '1' },
    seed: { type: 'string', default: '1' },
    rounds: { type: 'string', default: '12' },
    program: { type: 'string', default: join(ROOT, 'bin/sextet.js') },
    macos: { type: 'boolean' },
    verbose: { type: 'boolean' },
  },
});

async function randomRound(it, random) {
  const pick = (list) => list[Math.floor(random() * list.length)];
  const isQuorum = it.shape.includes('quorum');
  if (random() < 0.15) await it.copy();
  const canFailOver = [SHAPES.cluster, SHAPES.sentinel].includes(it.shape) && !it.output.includes('was moved while');
  if (canFailOver && random() < 0.3) await it.failOver();
  if (random() < 0.2) await it.flush();
  const victim = pick([it.primary, pick(it.nodes)]);
  const stop = pick(['kill', 'kill', 'kill all', 'down', 'kill, down', 'freeze, down']);
  if (stop.startsWith('kill')) await it.kill(...(stop === 'kill all' ? it.nodes : [victim]));
  if (stop.startsWith('freeze')) it.freeze(victim);
  if (stop.endsWith('down')) await it.down();
  const file = random() < 0.5 ? pick(FILES) : null;
  if (file !== null) {
    it.remove(victim, file);
    if (it.nodes.length === 1 && ['', 'redis.conf'].includes(file)) {
      it.hasAof = true; // the settings are lost
      return it.up();
    }
  }
  // The model expects the report of a loss from the start that finishes.
  if (file === null && it.withoutCopy.size === 0 && it.stoppedServers.length > 0)
    await pick(Object.values(STARTS))(it, randomProgress(it, pick));
  if (random() < 0.2) it.move();
  if (stop !== 'kill') {
    if (random() < 0.3) it.options.push('--port', await reservePorts());
    // Only last-run.json tells whether a killed node was writing the AOF.
    if (random() < 0.3 && !isQuorum && file !== 'last-run.json') it.toggleAof(pick(['option', 'editor']));
    if (random() < 0.2) it.options.push('--config', pick(['maxmemory=1gb', 'loglevel=warning', 'loglevel=notice']));
  }
  await it.up();
}

/** Their nodes are detached, so a signal for this process does not reach them. */
const deployments = new Set();

function withDeployment(shape, act) {
  return withWorkspace(options.verbose, async (parent, log) => {
    const it = new Deployment(options.program, join(parent, 'data'), shape, log);
    deployments.add(it);
    await act(it)
      .finally(() => it.destroy())
      .finally(() => deployments.delete(it));
  });
}

function tell(shape, story) {
  return withDeployment(shape, async (it) => {
    await it.create();
    await story(it);
  });
}

function chosen(table, names) {
  const list = names === 'all' ? Object.keys(table) : names.split(',');
  for (const name of list) expect(name in table, `${name} is not one of ${Object.keys(table)}`);
  return list;
}

function seededCases(option, table, run) {
  return chosen(table, options[option]).map((name) => [
    `--${option} ${name} --seed ${options.seed}`,
    () => run(table[name], seeded(Number(options.seed) * 100 + Object.keys(table).indexOf(name))),
  ]);
}

function chosenCases() {
  if (options.story) return chosen(STORIES, options.story).map((name) => [name, () => tell(...STORIES[name])]);
  if (options.oracle)
    return seededCases('oracle', ORACLE_SHAPES, (shape, random) =>
      withDeployment('', (it) => compareWithRedis(it, shape, random, options)),
    );
  return seededCases('shape', SHAPES, (shape, random) =>
    tell(shape, async (it) => {
      for (let round = 0; round < Number(options.rounds); round++) await randomRound(it, random);
    }),
  );
}

expect(options.oracle || !options.actions, '--actions needs --oracle');
if (options.macos) process.env.NODE_OPTIONS = `--require "${join(ROOT, 'test/platforms/like-macos.cjs')}"`;
const [checks, cases] = [new Checks(), chosenCases()];
endOn(['SIGINT', 'SIGTERM'], () => {
  cases.length = 0;
  return Promise.allSettled([killAll(), ...[...deployments].map((it) => it.destroy())]);
});
const work = async () => {
  while (cases.length > 0) await checks.check(...cases.shift());
};
await Promise.all(Array.from({ length: Number(options.jobs) }, work));
checks.printSummary();
