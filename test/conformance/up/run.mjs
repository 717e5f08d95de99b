/**
 * Does to the directory and processes of `sextet up` what people do, and checks the keys after each start.
 *
 *    node test/conformance/up/run.mjs [--shape cluster,sentinel] [--seed 1] [--rounds 12] [--macos] [--verbose]
 *    node test/conformance/up/run.mjs --story all|kill,copy
 *
 * The seed fixes the actions, but not the timing of the processes. `--program` names another bin/sextet.js.
 */
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { seeded } from '../../golden/seeded.mjs';
import { Checks, expect } from '../../support/checks.mjs';
import { Deployment } from './deployment.mjs';
import { STORIES } from './stories.mjs';

const ROOT = join(import.meta.dirname, '../../..');
const SHAPES = {
  cluster: '',
  rdb: '--nodes 4 --config appendonly=no', // like the directories of earlier releases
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
  const victim = pick([it.primary, pick(it.nodes)]);
  const stop = pick(['kill', 'kill', 'kill all', 'down', 'kill, down', 'freeze, down']);
  if (stop.startsWith('kill')) await it.kill(...(stop === 'kill all' ? it.nodes : [victim]));
  if (stop.startsWith('freeze')) it.freeze(victim);
  if (stop.endsWith('down')) it.down();
  const file = random() < 0.5 ? pick(FILES) : null;
  if (file !== null) {
    it.remove(victim, file);
    if (it.nodes.length === 1 && ['', 'redis.conf'].includes(file)) {
      it.hasAof = true; // the settings are lost
      return it.up();
    }
  }
  if (random() < 0.2) it.move();
  if (stop !== 'kill') {
    if (random() < 0.3) it.options.push('--port', '0');
    // Only last-run.json tells whether a killed node was writing the AOF.
    if (random() < 0.3 && !isQuorum && file !== 'last-run.json') it.toggleAof(pick(['option', 'editor']));
    if (random() < 0.2) it.options.push('--config', pick(['maxmemory=1gb', 'loglevel=warning', 'loglevel=notice']));
  }
  await it.up();
}

/** Keeps the directory and the list of steps if `act` fails. The path has a symbolic link, as /tmp has on macOS. */
async function withDeployment(shape, act) {
  const parent = mkdtempSync(join(tmpdir(), 'sextet-up-'));
  mkdirSync(join(parent, 'real'));
  symlinkSync('real', join(parent, 'link'));
  const log = (text) => {
    if (options.verbose) console.log(text.trimEnd());
    writeFileSync(join(parent, 'steps.log'), `${text.trimEnd()}\n`, { flag: 'a' });
  };
  const it = new Deployment(options.program, join(parent, 'link/data'), shape, log);
  try {
    await it.create();
    await act(it);
  } catch (error) {
    console.log(`The steps and the nodes' files are in ${parent}`);
    throw error;
  } finally {
    await it.destroy();
  }
  rmSync(parent, { recursive: true });
}

function chosen(table, names) {
  const list = names === 'all' ? Object.keys(table) : names.split(',');
  for (const name of list) expect(name in table, `${name} is not one of ${Object.keys(table)}`);
  return list;
}

if (options.macos) process.env.NODE_OPTIONS = `--require "${join(ROOT, 'test/platforms/like-macos.cjs')}"`;
const checks = new Checks();
if (options.story) {
  for (const name of chosen(STORIES, options.story)) await checks.check(name, () => withDeployment(...STORIES[name]));
} else {
  for (const name of chosen(SHAPES, options.shape)) {
    const random = seeded(Number(options.seed) * 100 + Object.keys(SHAPES).indexOf(name));
    await checks.check(`--shape ${name} --seed ${options.seed}`, () =>
      withDeployment(SHAPES[name], async (it) => {
        for (let round = 0; round < Number(options.rounds); round++) await randomRound(it, random);
      }),
    );
  }
}
checks.printSummary();
