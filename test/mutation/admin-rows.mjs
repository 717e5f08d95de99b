/** Each row takes out one rule of the commands that change a cluster. admin.mjs runs them. */

const at = (operation, fault, step) => ({ operation, fault, step });
const FAILOVER = 'manual failover';
const STALL = 'stalled replica and crash';
const LATE_CRASH = 'crash of the target while the tool is suspended';

// biome-ignore format: a table
export const ADMIN_MUTATIONS = [
  // points and name, file, original, replacement, the fault, and the first seed to try
  // As in 0.7.0: a source that has become a replica is only forgotten.
  ['C2-replica-is-only-forgotten', 'admin/removal.ts',     'if (await finishOpenSlots(operator, survey, { searched, isNeeded', 'if (hasSlots && await finishOpenSlots(operator, survey, { searched, isNeeded', at('remove a primary', FAILOVER, 'MIGRATE'), 3],
  ['C4-only-database-0',           'admin/slot-counts.ts', 'new Set([0, ...sizes.keys()])',                  '[0]',                        at('rebalance', FAILOVER, 'MIGRATE'), 3, 'valkey-9'],
  ['C2-no-functions',              'admin/definitions.ts', 'if (present?.has(name)) continue;',              'continue;',                  at('rebalance', FAILOVER, 'MIGRATE'), 1],
  ['C4-copy-replaced',             'admin/slot-keys.ts',   'timeoutMs: 60_000, replaces: false',             'timeoutMs: 60_000, replaces: true', at('rebalance', FAILOVER, 'MIGRATE'), 1],
  ['C4-replicas-not-paused',       'admin/handoff.ts',     'if (isDurable(parseInfo(primary.info))) return work();', 'return work();',     at('remove a primary', FAILOVER, 'CLUSTER COUNTKEYSINSLOT'), 46],
  ['C5-long-pause',                'admin/handoff.ts',     'const PAUSE_MS = 1000;',                         'const PAUSE_MS = 30_000;',   at('rebalance', 'kill of the tool', 'CLIENT PAUSE'), 1],
  ['C346-no-lease',                'admin/lease.ts',       '.find(({ lease }) => lease !== own)',            '.find(() => false)',         at('rebalance', 'second command', 'COMMAND'), 1],
  ['C24-empty-replica-promoted',   'admin/failover.ts',    'if (gap !== null) {',                            'if (false) {',               at('forced failover'), 1],
  ['C4-own-address',               'admin/addresses.ts',   '{ host: listed.host,',                           '{ host: to.line.host,',      at('remove a primary', 'changed address'), 1],
  ['C4-replicas-not-awaited',      'admin/slot-keys.ts',   'await UnconfirmedKeys.of(survey, transfer)',     'null',                       at('remove a primary', STALL, 'MIGRATE'), 2],
  ['C4-batch-not-restored',        'admin/unconfirmed.ts', 'await this.rescue(failure ?? error);',           '',                           at('remove a primary', STALL, 'MIGRATE'), 1],
  ['C8-deleted-keys-restored',     'admin/unconfirmed.ts', "count(info, 'second_repl_offset') - 1",         '0',                          at('rebalance', LATE_CRASH, 'MIGRATE'), 5],
  ['C48-room-not-checked',         'admin/room.ts',        'if (limit === 0) return',                        'return',                     at('remove a primary', 'full node'), 9],
  ['C2-users-not-compared',        'admin/definitions.ts', 'if (refused.length > 0)',                        'if (refused.length > 0) continue; if (false)', at('add a primary', 'missing user'), 1],
  ['C2-libraries-by-name',         'admin/definitions.ts', 'if (different.length > 0)',                      'if (false)',                 at('add a primary', 'older library'), 1],
  ['C7-commands-not-probed',       'admin/permissions.ts', 'if (refusals.size === 0) return;',               'return;',                    at('remove a primary', 'denied command'), 11],
  ['C7-databases-not-compared',    'admin/moves.ts',       'await requireDatabases(transfer);',              ';',                          at('rebalance', 'one database'), 1, 'valkey-9'],
];
