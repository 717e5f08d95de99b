/**
 * Mutation test of the simulator's invariants. Each row injects a protocol bug into a temporary bundle, then runs seeds
 * until the simulator reports a violation.
 *
 *   src/ ──esbuild, one string replaced──▶ temporary bundle ──▶ the row's seed … ──▶ invariant violated
 *
 *   node test/mutation/mutations.mjs                 all rows
 *   node test/mutation/mutations.mjs vote psync      rows whose name or file contains one of these words
 *   node test/mutation/mutations.mjs --from 51       start at this seed instead of each row's own
 *
 * A change to the simulator can make a row's seed miss its bug. The search then goes on with the following seeds, and
 * prints the one to put into the row. See docs/internals/SIMULATOR.md.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { bundleWith } from './bundle.mjs';
import { chosenRows, proveRows } from './exchange.mjs';

const SEEDS = 1000;
/** A mutated node can loop forever. */
const LIMIT_MS = 40 * 60_000;

const ENTRY = `
  export { runSimulation } from './src/cli/sim/simulations.ts';
  export { KNOWN_BUGS, playScenario } from './src/sim/scenarios/table.ts';
`;

/** Marks the child process. The bundle and the first seed follow it. */
const CHILD = '--child';

// biome-ignore format: a table
const MUTATIONS = [
  // name, file, original, replacement, and a seed that catches the bug, or a scenario if seeds rarely do
  ['second-vote',                'gossip/failover/vote.ts',                        'voter.lastVoteEpoch >= voter.currentEpoch',      'false', 6],
  ['collision-stays',            'gossip/epochs.ts',                      'collide && me.id < other.id',                    'false', 154],
  ['psync-past-the-fork',        'replication/psync.ts',                  'offset > history.secondOffset',                        'false', 526],
  ['vote-sent-before-saved',     'gossip/failover/voter.ts',              'ctx.saveDurably(`a vote',                       'ctx.save(`a vote', 78],
  ['candidacy-before-saved',     'gossip/failover/candidate.ts',          'ctx.saveDurably(`a candidacy',                  'ctx.save(`a candidacy', 78],
  ['fail-without-majority',      'gossip/members/failure.ts',             'agreeing >= state.quorum()',                     'agreeing >= 1', 78],
  ['fail-undone-at-once',        'gossip/members/failure.ts',             'state.slotCount(node) === 0',                    'true', 31],
  ['update-ignored',             'gossip/slot-claims.ts',                 '!node || node.inHandshake',                      'true || !node || node.inHandshake', 'redis-9548'],
  ['tie-of-claims-wins',         'gossip/slot-claims.ts',                 'claimEpoch > slot.owner.configEpoch',            'claimEpoch >= slot.owner.configEpoch', 498],
  ['overtaken-heartbeat',        'gossip/process-heartbeat.ts',                     'header.currentEpoch < member.heardEpoch',          'false', 217],
  ['one-vote-less',              'gossip/failover/election.ts',                    "votes >= quorum) return { next: 'promote'",      "votes >= quorum - 1) return { next: 'promote'", 78],
  ['nobody-is-promoted',         'gossip/failover/election.ts',                    "votes >= quorum) return { next: 'promote'",      "votes < 0) return { next: 'promote'", 9],
  ['no-data-age-limit',          'gossip/failover/election.ts',                    'ageMs > limitMs ?',                              'ageMs < 0 ?', 647],
  ['rank-ignored',               'gossip/failover/candidate.ts',          'filter(isBetter).length',                        'filter(isBetter).length * 0', 62],
  ['manual-offset-not-awaited',  'gossip/failover/manual-failover.ts',    'primaryOffset !== me.replOffset',                'primaryOffset === null', 2959],
  ['manual-writes-not-paused',   'node/node.ts',                          "this.pause('failover', 'writes', untilMs);",     '', 2340],
  ['minority-serves',            'gossip/members/coverage.ts',            'c.reachableVoters < quorum',                     'false', 444],
  ['sleeper-serves',             'node/command-checks.ts',                'client.isReplica || scripting.busyReply !== null', 'true', 'replaced-in-sleep'],
  ['sleeper-refuses',            'gossip/members/coverage.ts',            'c.doubt.forMs > c.nodeTimeoutMs',                'true', 'all-sleep'],
  ['importing-without-asking',   'slots/redirect.ts',                     '!request.asking',                                'false', 376],
  ['wait-counts-stale-acks',     'replication/primary.ts',                'replica.ackedOffset >= offset',                     'true', 62],
  ['same-history-after-rise',    'replication/history.ts',                'this.id = this.generateId();\n  }\n\n  /** Adopts', '}\n\n  /** Adopts', 1649],
  ['empty-primary-empties',      'gossip/failover/rescue.ts',             "if (keysHeld === 0)",                            "if (keysHeld >= 0)", 45],
  ['empty-heir-empties',         'gossip/failover/rescue.ts',             '!isSuccessorWithoutData(input)',               'true', 'empty-heir'],
  ['deleted-keys-return',        'gossip/failover/rescue.ts',             'input.emptiedEpoch > input.dataEpoch',           'false', 'rightly-empty'],
  ['always-is-not-synced',       'node/persistence/aof/append-log.ts',    'monotonicMs();\n    try {',                       'monotonicMs();\n    if (since < 0) try {', 130],
  ['everysec-is-never',          'node/persistence/aof/append-log.ts',    'this.seconds > this.syncedAt',                   'false', 1100],
  ['rdb-is-ignored',             'node/persistence/loading.ts',           'totalBytes === null',                            'true', 910028],
  ['rdb-is-outdated',            'node/persistence/rdb-file.ts',          'files.rename(temp,',                             'if (files.size(node.config.dbfilename) === null) files.rename(temp,', 910028],
  ['manifest-is-not-synced',     'base/host.ts',                          'file.sync();\n  } finally',                      '\n  } finally', 9],
  ['orphan-stays-alone',         'gossip/failover/replica-migration.ts',  '!verdict.go',                                    'true', 8],
  ['export-while-loading',       'node/cluster/slot-migration/slot-migrations.ts', 'loading !== null) return false',        'loading !== null) return true', 818],
  ['slot-deleted-while-loading', 'node/node.ts',                          'this.loading.defersDeletion(slots)',             'false', 533],
  ['claim-before-replicas',      'node/cluster/slot-migration/job-runner.ts', 'ids.length === 0',                           'true', 35],
  ['shard-id-ignored',           'base/profiles.ts',                      'shardFailovers:              [false,         true,', 'shardFailovers: [false, false,', 2529],
  ['small-load-refuses',         'node/persistence/load-wait.ts',         'this.isActive || this.isLarge(bytes)',           'true', 26],
  ['restarted-source-grants',    'node/cluster/slot-migration/job-runner.ts', ' || mayBeReplaced(health)',                  '', 57],
  ['replaced-target-unfenced',   'slots/atomic/job.ts',                   'facts.isPeerReplaced &&',                        'false &&', 'empty-claim'],
  ['failed-import-stays',        'node/cluster/slot-migration/slot-migrations.ts', 'failure !== null && isPrimary',         'false', 1832],
  ['reset-keeps-meetings',       'gossip/operator/member-commands.ts',    'state.meetings = [];',                           '', 'reset-in-handshake'],
  ['reply-before-save',          'node/cluster/effect-runner.ts',         'if (this.unsaved === null) this.attemptWrite(() => this.file.writeWaiting());', '', 1],
  ['failed-restart-confirmed',   'gossip/members/restart.ts',             "if (c.health !== 'ok') return 'failing';",       '', 'restart-in-election'],
  ['empty-restart-confirmed',    'gossip/members/restart.ts',             'c.isEmpty && c.holdsKeys',                 'false', 'write-to-empty'],
  ['migrated-key-expires',       'node/migration/migration.ts',           'request.bytes(i), this.ttlOf(e),',               "request.bytes(i), '1',", 2],
  ['field-ttl-saved-late',       'persistence/rdb-values.ts',             'values.members.expireAt(m))',                    'values.members.expireAt(m) + 1)', 25],
  ['filter-count-not-saved',     'modules/bloom/types/bloom-filters.ts', 'of [items, layers.length',                       'of [0, layers.length', 6],
  ['document-saved-empty',       'modules/json/document/json-type.ts',      'this.compactText(r)',                            "Buffer.from('[]')", 6],
];

if (process.argv[2] === CHILD) await hunt(process.argv[3], Number(process.argv[4]), process.argv[5]);
else await proveAll(process.argv.slice(2));

/** Runs in the child process: plays the scenario, or runs seeds until one violates an invariant. */
async function hunt(path, from, scenario) {
  const { runSimulation, KNOWN_BUGS, playScenario } = await import(pathToFileURL(path).href);
  if (scenario !== undefined) {
    const { violation } = playScenario(KNOWN_BUGS.find(({ name }) => name === scenario)).sim;
    return violation === null ? undefined : console.log(JSON.stringify({ seed: scenario, rule: violation.invariant }));
  }
  for (let seed = from; seed < from + SEEDS; seed++) {
    const { violation } = await runSimulation('cluster', { seed, features: [] });
    if (violation !== null) return console.log(JSON.stringify({ seed, rule: violation.invariant }));
  }
}

async function proveAll(args) {
  const option = args.indexOf('--from');
  const from = option < 0 ? null : Number(args.splice(option, 2)[1]);
  const folder = mkdtempSync(join(tmpdir(), 'sextet-mutations-'));
  await proveRows(chosenRows(MUTATIONS, args), async (row) => {
    const bundle = join(folder, `${row[0]}.mjs`);
    await bundleWith(row, ENTRY, bundle);
    const { seed, rule } = typeof row[4] === 'string' ? caughtIn(bundle, 0, row[4]) : caughtIn(bundle, from ?? row[4]);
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
