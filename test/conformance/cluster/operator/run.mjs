/**
 * Sends seeded sequences of up to three operator commands to five real nodes and to five of sextet's, and compares each
 * node's members, roles, slots and number of keys. A sequence counts only if the real runs agree with each other.
 *
 *    node test/conformance/cluster/operator/run.mjs [--profile redis-7.0] [--cases 20] [--seed 1] [--parallel 4]
 *    node test/conformance/cluster/operator/run.mjs --steps reuse:0 --steps forget:1:0,wait,meet:0:1
 *
 * Sequences mostly wait, so `--parallel` of them share a core. `--verbose` also prints the documented differences.
 */
import { parseArgs } from 'node:util';
import { printSummary } from '../../../support/checks.mjs';
import { stopAll } from '../../../support/launcher.mjs';
import { REFERENCE_OF } from '../../../support/programs.mjs';
import { wholeNumber } from '../../../support/slice.mjs';
import { endOn } from '../../../support/suites.mjs';
import { drawSequence } from './commands.mjs';
import { rowFor, VALKEY_MEET } from './documented.mjs';
import { play } from './play.mjs';

const { values: options } = parseArgs({
  options: {
    profile: { type: 'string', default: 'redis-7.0' },
    cases: { type: 'string', default: '20' },
    seed: { type: 'string', default: '1' },
    steps: { type: 'string', multiple: true },
    parallel: { type: 'string', default: '4' },
    verbose: { type: 'boolean', default: false },
  },
});
const { profile } = options;
if (!Object.hasOwn(REFERENCE_OF, profile)) throw new Error(`--profile must be one of ${Object.keys(REFERENCE_OF)}`);

/** Node IDs and the order of heartbeats are random, so two real runs can agree by chance. */
const FURTHER_REAL_RUNS = 4;

const isSame = (a, b) => String(a.views) === String(b.views);

async function compare(steps) {
  const playOurs = () => play(steps, { kind: 'ours', profile });
  const playReal = (kind, count) => Promise.all(Array.from({ length: count }, () => play(steps, { kind })));
  const [ours, first] = await Promise.all([playOurs(), playReal(REFERENCE_OF[profile], 2)]);
  // Redis 8 spreads FORGET as Valkey does, but lets it last.
  const isUndone = first.some(({ log }) => log.includes(VALKEY_MEET));
  const kind = isUndone ? 'redis8' : REFERENCE_OF[profile];
  const [real, second] = isUndone ? await playReal(kind, 2) : first;
  if (!isSame(real, second)) return { verdict: 'undecided' };
  if (isSame(ours, real) && isUndone) return { verdict: 'documented', reason: "Valkey's MEET; equal to Redis 8" };
  if (isSame(ours, real)) return { verdict: 'same' };
  const reason = rowFor(ours, real);
  if (reason !== null) return { verdict: 'documented', reason, ours, real };
  const [again, further] = await Promise.all([playOurs(), playReal(kind, FURTHER_REAL_RUNS)]);
  if (!further.every((run) => isSame(run, real))) return { verdict: 'undecided' };
  return { verdict: isSame(again, real) ? 'racy' : 'different', ours, real };
}

function describe(title, { verdict, reason, ours, real }) {
  const lines = [`${verdict.padEnd(10)} ${title}${reason === undefined ? '' : ` (${reason})`}`];
  if (ours === undefined || (verdict === 'documented' && !options.verbose)) return lines[0];
  for (const [i, view] of real.views.entries())
    if (view !== ours.views[i]) lines.push(`    node ${i}, real: ${view}`, `    node ${i}, ours: ${ours.views[i]}`);
  return lines.join('\n');
}

const seeds = Array.from({ length: wholeNumber(options.cases) }, (_, i) => wholeNumber(options.seed) + i);
const sequences =
  options.steps?.map((text) => ['', text.split(',')]) ?? seeds.map((seed) => [`seed ${seed}: `, drawSequence(seed)]);
/** `racy`: only the first of sextet's two runs differs. */
const counts = { same: 0, documented: 0, racy: 0, undecided: 0, different: 0, broken: 0 };
const waiting = sequences.values();

async function work() {
  for (const [prefix, steps] of waiting) {
    const result = await compare(steps).catch(({ message }) => ({ verdict: 'broken', reason: message }));
    counts[result.verdict]++;
    console.log(describe(prefix + steps.join(','), result));
  }
}

endOn(['SIGINT', 'SIGTERM'], stopAll);
await Promise.all(Array.from({ length: wholeNumber(options.parallel) }, work));
await stopAll();
const totals = Object.entries(counts).map(([verdict, count]) => `${count} ${verdict}`);
console.log(`\n${profile}, ${sequences.length} sequences: ${totals.join(', ')}`);
printSummary(counts.same + counts.documented + counts.racy, counts.different + counts.broken);
