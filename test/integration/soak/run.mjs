/**
 * A soak of six processes with an AOF, under writes of all types, kills, pauses, partitions and slot migrations. It
 * checks that replicas equal their primaries, that no write is applied twice, that every node restarts, and that memory
 * stays level. Linux only.
 *
 *    --profile redis-7.0   or valkey-9, redis-8
 *    --server ours         `mixed` pairs sextet with the profile's real server in each shard; `real` tests the checks
 *    --minutes 20          or `--rounds N`; four rounds include every kind of fault
 *    --rate 200            the most writes per second
 *    --seed 1              determines the faults and the writes, but not their timing
 *
 * After a failure, the logs and files of the nodes are kept.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Checks, expect } from '../../support/checks.mjs';
import { stopAll } from '../../support/launcher.mjs';
import { REFERENCE_OF } from '../../support/programs.mjs';
import { wholeNumber } from '../../support/slice.mjs';
import { REAL_NODES, Soak } from './soak.mjs';

function parseCommandLine() {
  try {
    const { values: options } = parseArgs({
      options: {
        profile: { type: 'string', default: 'redis-7.0' },
        server: { type: 'string', default: 'ours' },
        minutes: { type: 'string' },
        rounds: { type: 'string' },
        rate: { type: 'string', default: '200' },
        seed: { type: 'string', default: '1' },
      },
    });
    const { profile, server: servers } = options;
    const [length, rate, seed] = [options.rounds ?? options.minutes ?? '20', options.rate, options.seed].map(
      wholeNumber,
    );
    expect(profile in REFERENCE_OF, `--profile must be one of ${Object.keys(REFERENCE_OF)}`);
    expect(servers in REAL_NODES, `--server must be one of ${Object.keys(REAL_NODES)}`);
    expect(options.rounds === undefined || options.minutes === undefined, 'Use either --rounds or --minutes');
    expect(length > 0 && rate > 0, 'The length and the rate must be at least 1');
    return { profile, servers, length, rate, seed, countsRounds: options.rounds !== undefined };
  } catch (error) {
    console.error(`${error.message}\nOptions: --profile NAME --server KIND --minutes N --rounds N --rate N --seed N`);
    process.exit(2);
  }
}

const { profile, servers, length, rate, seed, countsRounds } = parseCommandLine();

async function run(soak, checks) {
  const check = (name, step) => checks.check(name, () => soak.patiently(step));
  if (!(await check(`a cluster forms (${profile}, ${servers}, seed ${seed})`, () => soak.start()))) return;
  const endAt = performance.now() + length * 60_000;
  for (let number = 1; countsRounds ? number <= length : performance.now() < endAt; number++) {
    const round = soak.plan(number);
    const time = new Date().toTimeString().slice(0, 8);
    if (!(await check(`${time} round ${number}: ${round.title}`, () => soak.play(round)))) return;
  }
  for (const watch of soak.watches)
    await checks.check(`the memory of ${watch.node.name} stays level`, () => watch.expectLevel());
  await check('all nodes are killed at once and restart with their data', () => soak.restartAll());
}

// The launcher kills the servers when this process exits.
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(130));
const dir = mkdtempSync(join(tmpdir(), 'sextet-soak-'));
const soak = new Soak({ profile, servers, seed, rate, dir });
const checks = new Checks();
await run(soak, checks);
await Promise.all(soak.nodes.map((node) => node.kill()));
await stopAll();
soak.network.close();
const writes = ['acknowledged', 'refused', 'unknown'].map((outcome) => `${soak.countWrites(outcome)} ${outcome}`);
const figures = Object.entries(soak.stats).map(([name, count]) => `${count} ${name}`);
console.log(`writes: ${writes.join(', ')}\n${figures.join(', ')}`);
if (checks.failed > 0) console.log(`The logs and files of the nodes are in ${dir}`);
else rmSync(dir, { recursive: true, force: true, maxRetries: 10 });
checks.printSummary();
