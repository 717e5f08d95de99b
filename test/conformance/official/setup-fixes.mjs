/** Races in a test's setup that a later version of the test has fixed. A fix never changes an assertion. */
const SETUP_FIXES = [
  {
    // The first of three takeovers restores the majority. Another replica can then win an election before its own
    // TAKEOVER arrives, and refuses the command. See https://github.com/valkey-io/valkey/pull/3826.
    profile: 'valkey-9',
    file: 'unit/cluster/manual-takeover.tcl',
    from: 'cluster-replica-no-failover no',
    to: 'cluster-replica-no-failover yes',
  },
  {
    // Without channels, the helper reads no reply, so the query on another connection can run first. Valkey's version
    // of the test waits for the reply.
    profile: 'redis-8',
    file: 'cluster/tests/26-pubsubshard.tcl',
    from: 'set channel_list ',
    to: '$subscribeclient read; set channel_list ',
  },
  {
    // A resumed server can read CLIENT LIST before the two GETs. Redis 8's version of the test has the same PING.
    profile: 'redis-7.0',
    file: 'unit/client-eviction.tcl',
    from: 'catch {client_field obuf-client1 name}',
    to: 'r ping; catch {client_field obuf-client1 name}',
  },
];

export const setupFixesOf = (profile) => SETUP_FIXES.filter((fix) => fix.profile === profile);
