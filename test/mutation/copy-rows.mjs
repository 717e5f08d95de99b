/** Each row takes out one safeguard of `sextet copy`. copy.mjs runs them. */

// biome-ignore format: a table
export const COPY_MUTATIONS = [
  // guarantee and name, file, original, replacement, script, and the first seed to try
  ['G1-flush-before-the-plan',   'copy/copy.ts',          '    return withDeployment(target, (to) =>\n      withDeployment(source,', "    return withDeployment(target, async (to) =>\n      (job.flushesTarget && (await to.onPrimaries((link) => link.call('FLUSHALL'))), withDeployment)(source,", 'refusal', 31],
  ['G1-same-data',               'copy/core/plan.ts',                'if (isSameData(source, facts) &&',                    'if (false &&',                        'refusal', 71],
  ['G1-commands-not-probed',     'copy/core/plan.ts',                'if (command === undefined) return null;',             'if (true) return null;',              'refusal', 66],
  ['G1-flush-needs-no-commands', 'copy/core/commands.ts',            '({ flushesTarget }) => flushesTarget;',               '() => false;',                        'refusal', 66],
  ['G2-prunes-every-key',        'copy/mirror.ts',        'this.options.owned.has(inTarget, key));',             'true);',                              'follow',  25],
  ['G2-trusts-every-name',       'copy/changes.ts',       "count === 1 && !name.startsWith('eval')",             'true',                                'follow',  5],
  ['G3-evictions-unnoticed',     'copy/core/lineage.ts',             'if (keys > 0) return',                                'if (false) return',                   'once',    233],
  ['G3-stop-does-not-catch-up',  'copy/core/follower.ts',            'goal !== null && round.reachesGoal &&',               'goal !== null &&',                    'follow',  9],
  ['G3-unlisted-means-empty',    'client/databases.ts',      'if (listed.size > 0) return listed;',                 'if (true) return listed;',            'once',    118],
  ['G4-cutover-from-a-replica',  'copy/core/fence.ts',               'if (isRead && replicaOf !== null)',                   'if (false)',                          'cutover', 42],
  ['G4-replicas-not-paused',     'copy/source-fence.ts',  'isRead || hasReplicas',                               'isRead',                              'cutover', 12],
  ['G4-unpaused-at-the-end',     'copy/core/follower.ts',            "[{ kind: 'disconnect' }, { kind: 'finish',",          "[{ kind: 'unpause' }, { kind: 'disconnect' }, { kind: 'finish',", 'cutover', 27],
  ['G5-events-assumed',          'copy/core/audit.ts',               'return hasSetting || events > 0;',                    'return true;',                        'follow',  15],
  ['G5-no-audits',               'copy/core/follower.ts',            'session.audits?.take(now, offsets !== null)',         '[]',                                  'follow',  15],
  ['G5-filters-not-audited',     'copy/core/audit.ts',               "scopes: ['modules'],   mayRead: true",                'scopes: [], mayRead: true',           'follow',  85],
  ['G5-lost-writes-unnoticed',   'copy/core/lineage.ts',             'return before.every((old) => isKept(old, now));',     'return true;',                        'follow',  219],
  ['G5-ledger-not-written',      'copy/key-writer.ts',    'this.job.onWrite?.(database, entries);',              '',                                    'follow',  14],
  ['G5-idle-timer-copied',       'copy/idle-timers.ts',   'if (positions.length === 0) return args;',            'if (true) return args;',              'follow',  40],
  ['G6-acknowledges-everything', 'copy/core/lineage.ts',             'Math.max(0, offset - 1)',                             'offset',                              'follow',  5],
  ['G6-ttl-prevents-replay',     'copy/large-keys.ts',    'known.expireAt < wallMs + EXPIRY_MARGIN_MS',          'true',                                'follow',  5],
  ['G6-sentinels-ignored',       'copy/core/fence.ts',               'if (promotable === undefined ||',                     'if (true ||',                         'cutover', 22],
];
