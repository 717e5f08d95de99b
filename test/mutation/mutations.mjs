/**
 * Mutation test of the simulator's invariants. Each row injects a protocol bug into a temporary bundle, then runs seeds
 * until the simulator reports a violation.
 *
 *   src/ ──esbuild, one string replaced──▶ temporary bundle ──▶ seed 1, 2, 3 … ──▶ invariant violated
 *
 *   node test/mutation/mutations.mjs                 all rows, up to 50 seeds each
 *   node test/mutation/mutations.mjs vote psync      rows whose name or file contains one of these words
 *   node test/mutation/mutations.mjs --from 51       other seeds
 *
 * Not part of `npm test`, because it runs hundreds of simulations. See docs/SIMULATOR.md.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { bundleWith } from './bundle.mjs';
import { chosenRows, proveRows } from './exchange.mjs';

const SEEDS = 50;
/** A mutated node can loop forever. */
const LIMIT_MS = 40 * 60_000;

const ENTRY = `
  export { run } from './src/sim/run.ts';
  export { usualFor } from './src/sim/setting.ts';
  export { KNOWN_BUGS, playScenario } from './src/sim/scenarios/table.ts';
`;

/** Marks the child process. The bundle and the first seed follow it. */
const CHILD = '--child';

// biome-ignore format: a table
const MUTATIONS = [
  // name, file, original, replacement, and a scenario if random seeds rarely trigger the bug
  ['second-vote',                'gossip/failover/vote.ts',                        'voter.lastVoteEpoch >= voter.currentEpoch',      'false'],
  ['collision-stays',            'gossip/epochs.ts',                      '!mustBumpEpoch(state.me, sender)',                  'true'],
  ['psync-past-the-fork',        'replication/psync.ts',                  'offset > history.secondOffset',                        'false'],
  ['vote-sent-before-saved',     'gossip/failover/voter.ts',              'ctx.saveDurably(`a vote',                       'ctx.save(`a vote'],
  ['candidacy-before-saved',     'gossip/failover/candidate.ts',          'ctx.saveDurably(`a candidacy',                  'ctx.save(`a candidacy'],
  ['fail-without-majority',      'gossip/members/failure.ts',             'agreeing < state.quorum()',                      'agreeing < 1'],
  ['fail-undone-at-once',        'gossip/members/failure.ts',             'state.slotCount(node) === 0',                    'true'],
  ['update-ignored',             'gossip/slot-claims.ts',                 '!node || node.inHandshake',                      'true || !node || node.inHandshake', 'redis-9548'],
  ['tie-of-claims-wins',         'gossip/slot-claims.ts',                 'claimEpoch > slot.owner.configEpoch',            'claimEpoch >= slot.owner.configEpoch'],
  ['overtaken-heartbeat',        'gossip/process-heartbeat.ts',                     'header.currentEpoch < member.heardEpoch',          'false'],
  ['one-vote-less',              'gossip/failover/election.ts',                    "votes >= quorum) return { next: 'promote'",      "votes >= quorum - 1) return { next: 'promote'"],
  ['no-data-age-limit',          'gossip/failover/election.ts',                    'ageMs > limitMs ?',                              'ageMs < 0 ?'],
  ['rank-ignored',               'gossip/failover/candidate.ts',          'node.replOffset > offset).length',               'node.replOffset > offset).length * 0'],
  ['minority-serves',            'gossip/members/coverage.ts',            'c.reachableVoters < quorum',                     'false'],
  ['sleeper-serves',             'gossip/members/coverage.ts',            "c.role === 'primary' && c.stall",                'false && c.stall'],
  ['importing-without-asking',   'slots/redirect.ts',                     '!request.asking',                                'false'],
  ['wait-counts-stale-acks',     'replication/primary.ts',                'replica.ackedOffset >= offset',                     'true'],
  ['same-history-after-rise',    'replication/history.ts',                'this.id = this.generateId();\n  }\n\n  /** Adopts', '}\n\n  /** Adopts'],
  ['empty-primary-empties',      'gossip/failover/rescue.ts',             "if (keysHeld === 0)",                            "if (keysHeld >= 0)"],
  ['empty-heir-empties',         'gossip/failover/rescue.ts',             '!isSuccessorThatLostData(input)',                        'true', 'empty-heir'],
  ['deleted-keys-return',        'gossip/failover/rescue.ts',             'input.emptiedEpoch > input.dataEpoch',           'false', 'rightly-empty'],
  ['always-is-not-synced',       'node/persistence/aof/append-log.ts',    'monotonicMs();\n    try {',                       'monotonicMs();\n    if (since < 0) try {'],
  ['everysec-is-never',          'node/persistence/aof/append-log.ts',    'this.seconds > this.syncedAt',                   'false'],
  ['manifest-is-not-synced',     'base/host.ts',                          'file.sync();\n  } finally',                      '\n  } finally'],
  ['orphan-stays-alone',         'gossip/failover/replica-migration.ts',  '!verdict.go',                                    'true'],
];

if (process.argv[2] === CHILD) await hunt(process.argv[3], Number(process.argv[4]), process.argv[5]);
else await proveAll(process.argv.slice(2));

/** Runs in the child process: plays the scenario, or runs seeds until one violates an invariant. */
async function hunt(path, from, scenario) {
  const { run, usualFor, KNOWN_BUGS, playScenario } = await import(pathToFileURL(path).href);
  if (scenario !== undefined) {
    const { violation } = playScenario(KNOWN_BUGS.find(({ name }) => name === scenario)).sim;
    return violation === null ? undefined : console.log(JSON.stringify({ seed: scenario, rule: violation.invariant }));
  }
  for (let seed = from; seed < from + SEEDS; seed++) {
    const { violation } = run({ ...usualFor(seed), isTraced: false });
    if (violation !== null) return console.log(JSON.stringify({ seed, rule: violation.invariant }));
  }
}

async function proveAll(args) {
  const option = args.indexOf('--from');
  const from = option < 0 ? 1 : Number(args.splice(option, 2)[1]);
  const folder = mkdtempSync(join(tmpdir(), 'sextet-mutations-'));
  await proveRows(chosenRows(MUTATIONS, args), async (row) => {
    const bundle = join(folder, `${row[0]}.mjs`);
    await bundleWith(row, ENTRY, bundle);
    const { seed, rule } = caughtIn(bundle, from, row[4]);
    return seed === null ? { missedAs: rule } : { by: `${String(seed).padStart(10)}  ${rule}` };
  });
  rmSync(folder, { recursive: true });
}

function caughtIn(bundle, from, scenario) {
  const args = [
    fileURLToPath(import.meta.url),
    CHILD,
    bundle,
    String(from),
    ...(scenario === undefined ? [] : [scenario]),
  ];
  const { stdout, stderr, signal } = spawnSync(process.execPath, args, { encoding: 'utf8', timeout: LIMIT_MS });
  if (stdout !== '') return JSON.parse(stdout);
  return { seed: null, rule: signal !== null ? ': it does not end' : stderr === '' ? '' : `: ${stderr}` };
}
