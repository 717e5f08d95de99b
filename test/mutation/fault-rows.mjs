/**
 * The mutations that `faults.mjs` applies one at a time: plausible mistakes, each with the tests that must catch it.
 *
 * To keep a row fast, list only the test files that cover the user-visible effect.
 */

// biome-ignore format: a table
export const FAULTS = [
  // name, file, original, replacement, test files (path prefixes under test/)

  // ── node ──────────────────────────────────────────────────────────────────
  ['pushed-in-reverse',              'node/connections/reply-queue.ts',                         'of to.pushed ?? []) this.out',                                 'of (to.pushed ?? []).reverse()) this.out', 'node/pubsub/order'],
  ['migrate-shows-its-password',     'node/diagnosis/redaction.ts',            "['migrate', inMigrate],",                                      '',                                         'commands/server/slowlog'],
  ['lagging-replica-evicts-keys',    'node/memory.ts',                         'Math.min(this.usageOf.backlog(), this.config.replBacklogSize)', 'this.usageOf.backlog()',                    'node/replication/limits'],
  ['directories-stay-for-good',      'node/memory.ts',                         '% FREE_DIRECTORIES_TICKS === 0',                                      '% FREE_DIRECTORIES_TICKS < 0',                    'node/maxmemory'],
  ['shut-valve-opens',               'node/replication/read-throttle.ts',              'if (isYielding && !isPaused)',                                    'if (isYielding)',                           'node/replication/slices'],
  ['pool-of-another-policy',         'keyspace/maintenance/eviction.ts',       'if (policy !== this.currentPolicy) this.pooled = 0;', '',                               'node/maxmemory'],
  ['keys-die-in-a-pause',            'node/node.ts',                           '!isPaused && !isReplica && !this.config',                     '!isReplica && !this.config',              'commands/connection/client node/connections'],
  ['shorter-pause-wins',             'node/command-checks.ts',                           'until: Math.max(a.until, b.until)',                            'until: b.until',                           'commands/connection/client node/connections'],
  ['answers-who-is-mute',            'node/blocking/blocking.ts',              'if (!waiter.isMute) for',                                      'for',                                      'node/blocking'],
  ['waiters-of-all-types',           'node/blocking/blocking.ts',              'waiter?.wait.keys?.type !== type',                             '!waiter?.wait.keys',                       'node/blocking'],
  ['changes-of-a-save-forgotten',    'node/persistence/saving.ts',             'this.node.engine.dirty -= unknown;',                           'this.node.engine.dirty = 0;',              'node/persistence/saving'],
  ['save-point-one-change-late',     'node/persistence/saving.ts',             'engine.dirty < changes',                                       'engine.dirty <= changes',                  'node/persistence/saving node/time'],
  ['clients-one-too-many',           'node/connections/clients.ts',                        'pendingHandshakes >= this',                                       'pendingHandshakes > this',                    'node/connections'],
  ['writes-not-reset',               'node/connections/reply-queue.ts',                         'this.sentBytes = this.writes = 0',                             'this.sentBytes = 0',                       'node/info'],
  ['slow-log-of-the-quickest',       'node/diagnosis/slowlog.ts',              'micros < this.slowerThan',                                     'micros <= this.slowerThan',                'commands/server/slowlog'],
  ['watch-in-the-wrong-database',    'node/key-events/key-events.ts',          'this.watchedKeys.watch(client, client.database,',              'this.watchedKeys.watch(client, 0,',        'commands/transactions'],
  ['expired-untold-to-watchers',     'node/key-events/key-events.ts',          'if (length > MAX_TEXT_BYTES) return;\n    this.watchedKeys.touched', 'if (length > 0) return;\n    this.watchedKeys.touched', 'commands/transactions'],
  ['grown-since-the-start',          'node/persistence/aof/aof.ts',            'this.rewriting.baseBytes = log.totalBytes;',                   '',                                         'node/persistence/aof/rewriting'],
  ['migrate-saves-the-dying',         'node/migration/migration.ts',            'Math.max(1, at - this.database.engine.now)',                    'at - this.database.engine.now',            'node/migration/migrate'],
  ['soft-limit-not-forgotten',        'node/connections/clients.ts',                        'client.softLimitAt = 0;\n      return false;',                  'return false;',                            'node/connections node/pubsub/order'],
  ['writers-stay-paused',             'node/replication/failover.ts',           "this.node.unpause('failover');",                                '',                                         'node/replication/roles'],
  ['failover-to-whomever',            'node/replication/failover.ts',           'if (this.target !== null && !isSame(address, this.target)) continue;', '',                                         'node/replication/roles'],
  ['ping-hides-a-full-disk',          'node/replication/refusals.ts',           "(writes || node.table.commands[id]?.name === 'ping')",          'writes',                                   'node/persistence/saving'],
  ['minutes-not-reset',               'node/persistence/aof/rewrite-limit.ts',  'this.minutes = 0;\n      this',                                 'this',                                     'node/persistence/aof/rewriting'],
  ['hard-limit-one-late',             'node/connections/clients.ts',                        '>= Math.max(hard, minLimit)',                                      '> Math.max(hard, minLimit)',                  'node/connections node/pubsub/order'],
  ['postponed-is-lost',               'node/connections/request-handler.ts',                         'client.postponed ? k : k + 1',                                  'k + 1',                                    'commands/connection/client'],

  // ── commands ──────────────────────────────────────────────────────────────
  ['rename-makes-immortal',          'commands/keys/rename.ts',                'db.adopt(e, request, 2, at);',                                 'db.adopt(e, request, 2, 0);',              'commands/keys'],
  ['copy-makes-immortal',            'commands/keys/rename.ts',                'request, 2, db.expireAt(e));',                                 'request, 2, 0);',                          'commands/keys'],
  ['copy-told-in-the-wrong-database', 'commands/keys/rename.ts',               'to.wrote(request, 2, EVENT.copy_to, 1);',                      'db.wrote(request, 2, EVENT.copy_to, 1);',  'commands/keys node/pubsub'],
  ['move-told-in-the-wrong-database', 'commands/keys/rename.ts',               'to.wrote(request, 1, EVENT.move_to, 1);',                      'db.wrote(request, 1, EVENT.move_to, 1);',  'commands/keys node/pubsub'],
  ['lrem-leaves-an-empty-list',      'commands/lists/elements.ts',               'EVENT.lrem, removed);\n    db.removeIfEmpty(request, 1, e);',   'EVENT.lrem, removed);',                    'commands/collections'],
  ['hdel-leaves-an-empty-hash',      'commands/hashes/fields.ts',              'EVENT.hdel, deleted);\n    finishChange(request, db, e);',       'EVENT.hdel, deleted);',                    'commands/collections'],
  ['ltrim-is-one-change',            'commands/lists/elements.ts',               'EVENT.ltrim, length - kept',                                   'EVENT.ltrim, 1',                           'commands/collections commands/propagation'],
  ['sinterstore-says-sunionstore',   'commands/sets/combine.ts',               'intersect, EVENT.sinterstore',                                 'intersect, EVENT.sunionstore',             'commands/collections node/pubsub'],
  ['spop-of-all-tells-no-del',       'commands/sets/random.ts',                'return db.wrote(request, 1, EVENT.del, 0);',                   'return;',                                  'commands/collections node/pubsub'],
  ['zadd-gt-takes-equals',           'commands/sorted-sets/add.ts',            'score <= old',                                                 'score < old',                              'commands/sorted-sets'],
  ['zpopmin-is-one-change',          'commands/sorted-sets/pop.ts',            'popped(request, db, side, n)',                                 'popped(request, db, side, 1)',             'commands/sorted-sets commands/propagation'],
  ['setrange-leaves-a-byte',         'commands/strings/splice.ts',             'fill(0, at + before, at',                                      'fill(0, at + before + 1, at',              'commands/strings'],
  ['set-ex-tells-no-expire',         'commands/strings/set.ts',                'if (isTimed) db.wrote(request, 1, EVENT.expire, 0);',          '',                                         'commands/strings node/pubsub'],
  ['watched-before-broken',          'commands/transactions/transactions.ts',  'if (transaction.hasErrors) return reply.error(ERRORS.EXEC_ABORTED);\n  if (touched) return reply.nilArray();', 'if (touched) return reply.nilArray();\n  if (transaction.hasErrors) return reply.error(ERRORS.EXEC_ABORTED);', 'commands/transactions'],
  ['short-timeout-is-for-ever',      'commands/blocking.ts',                    'Math.ceil(seconds * SECOND_MS)',                               'Math.floor(seconds * SECOND_MS)',          'node/blocking'],
  ['incrbyfloat-tells-no-keepttl',   'commands/strings/counters.ts',           ".text(text).text('KEEPTTL')",                                  '.text(text)',                              'commands/propagation'],
  ['flushall-is-no-change',          'commands/server/databases.ts',           'engine.dirty += engine.size;',                                 '',                                         'node/info'],
  ['restore-forgets-its-idle-time',  'commands/keys/dump.ts',                  'applyUsage(db, options, restored);',                                   '',                                         'commands/dump'],
  ['unlimited-scan-count',           'commands/cursor.ts',                     'if (count < 1)',                                               'if (count < 0)',                           'commands/keys commands/collections'],
  ['smove-leaves-an-empty-set',       'commands/sets/members.ts',               'EVENT.srem, 1);\n  db.removeIfEmpty(request, 1, source);',      'EVENT.srem, 1);',                          'commands/collections'],
  ['restore-reads-before-busy',       'commands/keys/dump.ts',                  'if (!options.replaces && db.find(request, 1) !== NONE) return reply.error(ERRORS.BUSY_KEY);\n  const ttl = readInteger(request, 2, reply);\n  if (Number.isNaN(ttl)) return;', 'const ttl = readInteger(request, 2, reply);\n  if (Number.isNaN(ttl)) return;\n  if (!options.replaces && db.find(request, 1) !== NONE) return reply.error(ERRORS.BUSY_KEY);','commands/dump'],
  ['lset-reads-before-its-key',       'commands/lists/elements.ts',               'if (e === NONE) return reply.error(ERRORS.NO_KEY);\n  const index = readInteger(request, 2, reply);\n  if (Number.isNaN(index)) return;', 'const index = readInteger(request, 2, reply);\n  if (Number.isNaN(index)) return;\n  if (e === NONE) return reply.error(ERRORS.NO_KEY);','commands/collections'],
  ['getex-persist-is-no-change',      'commands/strings/set.ts',                'db.wrote(request, 1, EVENT.persist, 1);',                       '',                                         'commands/strings'],

  // ── gossip ────────────────────────────────────────────────────────────────
  ['half-known-for-good',            'gossip/members/cron.ts',               'isUp && silenceOf(node, ctx.now)',                            'isUp && ctx.now - node.heardAt',          'gossip/known-bugs/membership'],

  // ── keyspace ──────────────────────────────────────────────────────────────
  ['result-keeps-the-old-time',      'keyspace/database.ts',                   'this.move(before, this.kind(temporary), NO_EXPIRY, 0)',             'this.move(before, this.kind(temporary), this.expireAt(before), 0)', 'commands/collections'],
  ['longer-string-is-immortal',      'keyspace/database.ts',                   'this.move(e, this.kind(e), this.expireAt(e), capacity)',           'this.move(e, this.kind(e), NO_EXPIRY, capacity)', 'keyspace/database commands/strings'],
  ['renamed-was-never-used',         'keyspace/database.ts',                   'this.inherit(fresh, e, LAST_USE);',                            '',                                         'commands/dump'],
  ['dies-a-millisecond-early',       'keyspace/database.ts',                   'this.expireAt(e) < this.engine.expiredBefore',                    'this.expireAt(e) <= this.engine.expiredBefore', 'commands/keys'],
  ['hidden-key-twice',               'keyspace/database.ts',                   'else if (!this.engine.mayExpire) this.removeHidden(request, i);', '',                                      'keyspace/database node/replication/roles'],
  ['hash-grows-one-early',           'keyspace/types/hash.ts',                 'listpacks.count(r) > limits',                                      'listpacks.count(r) >= limits',                 'keyspace/types/hash'],
  ['intset-grows-one-early',         'keyspace/types/set.ts',                  'this.intsets.count(r) > Math',                                 'this.intsets.count(r) >= Math',            'keyspace/types/set'],
  ['sorted-set-grows-one-early',     'keyspace/types/sorted-set.ts',           'listpacks.count(r) / 2 + 1 > limits',                              'listpacks.count(r) / 2 + 1 >= limits',         'keyspace/types/sorted-set'],
  ['unsigned-16-bits',               'keyspace/types/structures/listpack.ts',  'if (b === INT_16) return view.getInt16',                       'if (b === INT_16) return view.getUint16',  'keyspace/types'],
  ['signed-low-half',                'keyspace/types/structures/intset.ts',    'd : view.getUint32(at, true) - (value.lo >>> 0)',              'd : view.getInt32(at, true) - value.lo',   'keyspace/types'],
  ['evicted-untold-to-replicas',     'keyspace/maintenance/eviction.ts',            'db.propagateDeletion(e, lazily);',                                   '',                                         'commands/propagation'],
  ['volatile-evicts-persisted',      'keyspace/maintenance/eviction.ts',            ' || !this.isEvictable(db, candidate.entry)',                         '',                                         'node/maxmemory keyspace'],
  ['swapdb-seen-from-one-side',      'keyspace/engine.ts',                     'this.observer?.replacing(b, a);',                              '',                                         'commands/transactions'],
  ['evicted-keys-not-reset',         'keyspace/engine.ts',                     'this.evictedKeys = this.lazyFree',                             'this.lazyFree',                            'node/info node/maxmemory'],
  ['swapped-mortals-miscounted',     'keyspace/database.ts',                   'this.volatileCount = contents.volatileCount;',                     '',                                         'keyspace commands/server'],
  ['pack-value-one-early',            'keyspace/types/hash.ts',                 'value.len > limits.hashMaxListpackValue',                       'value.len >= limits.hashMaxListpackValue', 'keyspace/types/hash'],
  ['lost-slot-untold-to-watchers',    'keyspace/engine.ts',                     'this.observer?.keyChanged(db.index, db.bytes(e), db.keyOffset(e), db.keyLength(e), event);', '',                                         'commands/transactions'],
  ['flushed-are-not-lazyfreed',       'keyspace/maintenance/lazy-free.ts',           'this.freed += this.pending;',                                   '',                                         'keyspace/temp-databases'],
  ['lfu-never-decays',                'keyspace/maintenance/usage.ts',               '(value & 0xff) - periods',                                      'value & 0xff',                             'commands/keys keyspace/database'],

  // ── persistence ───────────────────────────────────────────────────────────
  ['rewritten-list-is-immortal',     'persistence/aof/entry-commands.ts',      'if (--this.left === 0) writeExpire(this.out, this.key, this.expireAt);', '--this.left;',                    'persistence/aof'],
  ['own-version-refused',            'persistence/versions/rdb-versions.ts',   'if (version <= REDIS.newest)',                                 'if (version < 10)',                        'persistence/dump'],
  ['log-twice-in-a-manifest',        'persistence/aof/manifest.ts',            'part.seq <= manifest.lastIncrSeq',                                'part.seq < manifest.lastIncrSeq',             'persistence/aof/manifest'],
  ['mortals-hint-is-keys',           'persistence/rdb-writer.ts',              'out.length(volatileKeys);',                                         'out.length(keys);',                        'persistence/rdb-writer'],
  ['replica-drops-expired',          'persistence/rdb-reader.ts',              'this.options.isPrimary && this.expireAt',                      'this.expireAt',                            'persistence/rdb-reader'],
  ['next-key-inherits-its-time',     'persistence/rdb-reader.ts',              'this.expireAt = NO_EXPIRY;\n    this.idle',                        'this.idle',                                'persistence/rdb-reader'],
  ['unsigned-byte',                  'persistence/rdb-input.ts',               'out.integer(view.getInt8(p))',                                 'out.integer(view.getUint8(p))',            'persistence/rdb-reader'],
  ['usage-of-lfu-as-lru',            'persistence/rdb-writer.ts',              "usage === 'lru') {",                                           "usage !== 'lru') {",                       'persistence/rdb-writer persistence/rdb-reader'],
  ['minus-one-is-a-time',             'persistence/rdb-reader.ts',              'if (this.expireAt === -1) this.expireAt = NO_EXPIRY;',           '',                                         'persistence/rdb-reader'],
  ['seconds-are-milliseconds',        'persistence/rdb-reader.ts',              'getInt32(input.p, true) * 1000',                                'getInt32(input.p, true)',                  'persistence/rdb-reader'],
  ['compressed-without-leave',        'persistence/dump.ts',                    'return this.settings.rdbcompression;',                          'return true;',                             'persistence/dump commands/dump'],

  // ── users ────────────────────────────────────────────────────────────
  ['writers-need-not-write',         'acl/selector.ts',                        '(keyFlags & WRITING) !== 0 ? WRITES',                          '(keyFlags & WRITING) !== 0 ? READS',       'acl/'],
  ['selectors-add-up-to-nothing',    'acl/user.ts',                            'denied !== null && i < this.others.length',                      'denied === null && i < this.others.length',  'acl/'],
  ['sub-commands-stay-allowed',      'acl/allowed-commands.ts',                'for (const { id } of command.subcommands) bits[id] = bit;',     '',                                         'acl/'],
  ['exec-asks-nobody',               'node/client.ts',                         'this.isUnrestricted ? null : access.checkQueued(request, this)', 'null',                                     'acl/'],
  ['listeners-stay',                 'node/acl/user-list.ts',               'if (before !== null) this.closeForbiddenSubscribers(before, draft, session);',    '',                                         'acl/'],
  ['old-rights-last',                'node/acl/user-list.ts',               'users.commit(draft);\n    this.node.clients.updateAccess();',    'users.commit(draft);',                       'acl/'],
  ['waiters-keep-their-rights',      'node/blocking/blocking.ts',              'client.isUnrestricted ? null : access.check(request, client)',   'null',                                     'acl/'],

  // ── sentinel ──────────────────────────────────────────────────────────────
  ['handover-waits-for-login',       'sentinel/failover/handover.ts',          'target.infoAt >= handover.stageAt + SWITCH_MS',                'false',                                    'sentinel/refusals'],
  ['handover-has-no-deadline',       'sentinel/failover/handover.ts',          'state.now - stageAt <= limitMs',                               'true',                                     'sentinel/refusals'],
  ['cancel-leaves-a-replica',        'sentinel/failover/handover.ts',          "if (stage !== 'requested') sendReplicaOf",                     'if (false) sendReplicaOf',                 'sentinel/refusals'],
  ['refused-psync-is-a-timeout',     'sentinel/failover/handover.ts',          "stage === 'requested' && state.now - stageAt >= limitMs",      'true',                                     'sentinel/refusals'],
  ['failover-blocks-slaveof',        'sentinel/links.ts',                      'server.info?.isFailingOver === true',                          'false',                                    'sentinel/refusals'],
  ['refused-promotion-waits',        'sentinel/failover/failover.ts',          'failover.refusal !== null',                                    'false',                                    'sentinel/refusals'],
  ['unsaved-vote-waits',             'sentinel/failover/failover.ts',          'state.afterSave === null',                                     'false',                                    'sentinel/refusals'],
  ['refusals-are-dropped',           'sentinel/refusals.ts',                   'refusals.set(command, error);',                                '',                                         'sentinel/refusals'],
  ['refusal-is-an-opinion',          'sentinel/operator/explain.ts',           "link.refusals.has('SENTINEL')",                                'false',                                    'sentinel/refusals'],
  ['lookup-has-no-deadline',         'sentinel/names.ts',                      'now - startedAt > LOOKUP_TIMEOUT_MS',                          'false',                                    'sentinel/refusals'],
  ['sentinel-config-of-7.0',         'sentinel/operator/config.ts',            'environment.profile.newerSentinelConfig',                      'false',                                    'sentinel/commands'],
  ['sentinel-info-of-7.0',           'node/sentinel/info.ts',                  'profile.redisVersion',                                         "'7.0.15'",                                 'sentinel/commands'],
];
