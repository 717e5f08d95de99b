/** The DEBUG subcommands and their arities. As in Redis, DEBUG is a single entry in the command table. */
import { wrongSubcommand } from '../../../base/errors.js';
import type { ProfileName } from '../../../base/profiles.js';
import type { Handler } from '../../handler.js';
import { helpLines } from '../../help.js';
import type { CommandTable } from '../../table.js';
import { debugBusSwitch, debugClusterLink, debugDropPackets, debugInternalSecret, debugSlotMigration } from './bus.js';
import { debugDigest, debugDigestValue } from './digest.js';
import { debugHtstats, debugHtstatsKey, debugObject } from './objects.js';
import { debugError, debugProtocol } from './protocol.js';
import { debugLoadAof, debugAofFlushSleep, debugReload } from './reload.js';
import { debugAsmFailpoint, debugAsmTrimMethod, debugReplPause } from './slot-migration.js';
import {
  debugAccessExpired,
  debugAssert,
  debugChangeReplId,
  debugConfigRewrite,
  debugDenyScripts,
  debugDictResizing,
  debugLog,
  debugPackedThreshold,
  debugPanic,
  debugPauseCron,
  debugPopulate,
  debugReplicate,
  debugReplyBuffer,
  debugRestart,
  debugSegfault,
  debugSetActiveExpire,
  debugSkipChecksum,
  debugSleep,
  debugStringMatch,
  debugSwitches,
  debugWithoutEffect,
  recordSwitch,
} from './switches.js';

const ANY = Number.MAX_SAFE_INTEGER;

type Row = readonly [name: string, least: number, most: number, run: Handler];

// biome-ignore format: a table
const ROWS: readonly Row[] = [
  // name                       arguments  handler
  ['aof-flush-sleep',            3,  3,    debugAofFlushSleep],
  ['assert',                     2,  ANY,  debugAssert],
  ['change-repl-id',             2,  2,    debugChangeReplId],
  ['clusterlink',                5,  5,    debugClusterLink],
  ['config-rewrite-force-all',   2,  2,    debugConfigRewrite],
  ['digest',                     2,  2,    debugDigest],
  ['digest-value',               2,  ANY,  debugDigestValue],
  ['drop-cluster-packet-filter', 3,  3,    debugDropPackets],
  ['close-cluster-link-on-packet-drop', 3, 3, debugBusSwitch('closesOnDrop')],
  ['disable-cluster-random-ping', 3, 3,    debugBusSwitch('skipsRandomPings')],
  ['disable-cluster-reconnection', 3, 3,   debugBusSwitch('skipsReconnects')],
  ['slotmigration',              4,  4,    debugSlotMigration],
  ['error',                      3,  3,    debugError],
  ['help',                       2,  2,    (_request, reply, _db, { node }) => reply.lines(helpOf(node.table))],
  ['htstats',                    3,  3,    debugHtstats],
  ['htstats-key',                3,  3,    debugHtstatsKey],
  ['internal_secret',            2,  2,    debugInternalSecret],
  ['loadaof',                    2,  ANY,  debugLoadAof],
  ['log',                        3,  3,    debugLog],
  ['object',                     3,  3,    debugObject],
  ['panic',                      2,  ANY,  debugPanic],
  ['pause-cron',                 3,  3,    debugPauseCron],
  ['populate',                   3,  5,    debugPopulate],
  ['protocol',                   3,  3,    debugProtocol],
  ['quicklist-packed-threshold', 3,  3,    debugPackedThreshold],
  ['reload',                     2,  ANY,  debugReload],
  ['replicate',                  3,  ANY,  debugReplicate],
  ['replybuffer',                4,  4,    debugReplyBuffer],
  ['segfault',                   2,  ANY,  debugSegfault],
  ['set-active-expire',          3,  3,    debugSetActiveExpire],
  ['set-disable-deny-scripts',   3,  3,    debugDenyScripts],
  ['set-skip-checksum-validation', 3, 3,   debugSkipChecksum],
  ['sleep',                      3,  3,    debugSleep],
  ['stringmatch-test',           2,  2,    debugStringMatch],
  ['switches',                   2,  2,    debugSwitches],
];

const VALKEY = ['valkey-9'] as const;
const REDIS = ['redis-8'] as const;
const BOTH = [...VALKEY, ...REDIS] as const;

/** The subcommands and forms that only the newer profiles have. They take precedence over `ROWS`. */
// biome-ignore format: a table
const PROFILE_ROWS: readonly (readonly [profiles: readonly ProfileName[], row: Row, usage: string, help: string])[] = [
  [BOTH,   ['dict-resizing',             3, 3,   debugDictResizing],  '<0|1>', 'Let hash tables shrink.'],
  [BOTH,   ['htstats',                   3, 4,   debugHtstats],       '<dbid> FULL', 'The same as without FULL.'],
  [BOTH,   ['htstats-key',               3, 4,   debugHtstatsKey],    '<key> FULL', 'The same as without FULL.'],
  [BOTH,   ['restart',                   2, ANY, debugRestart],       '[<ms>]', 'Shut down and start again.'],
  [VALKEY, ['client-enforce-reply-list', 3, 3,   debugWithoutEffect], '<0|1>', 'No effect.'],
  [REDIS,  ['allocsize-slots-assert',    3, 3,   debugWithoutEffect], '<0|1>', 'No effect.'],
  [REDIS,  ['asm-failpoint',             4, 4,   debugAsmFailpoint],  '<channel> <state>', 'Close a channel there.'],
  [REDIS,  ['asm-trim-method',           3, 4,   debugAsmTrimMethod], '<method> [<delay>]', 'default|none|active|bg'],
  [REDIS,  ['repl-pause',                3, 3,   debugReplPause],     '<point>', 'clear|on-streaming-repl-buf'],
  [VALKEY, ['object',                    3, 4,   debugObject],        '<key> FAST', 'Leave out the sizes.'],
  [REDIS,  ['keysizes-hist-assert',      3, 3,   debugWithoutEffect], '<0|1>', 'No effect.'],
  [REDIS,  ['reply-copy-avoidance',      3, 3,   debugWithoutEffect], '<0|1>', 'No effect.'],
  [REDIS,  ['set-allow-access-expired',  3, 3,   debugAccessExpired], '<0|1>', 'Show expired keys and fields.'],
];

const rowsOf = (profile: ProfileName) => PROFILE_ROWS.filter(([profiles]) => profiles.includes(profile));

function helpOf(table: CommandTable<unknown>): string[] {
  const profile = table.profile.name;
  const added = rowsOf(profile).flatMap(([, [name], usage, help]) => [`${name.toUpperCase()} ${usage}`, `    ${help}`]);
  return helpLines(table, [...HELP, ...added]);
}

export const debug: Handler = (request, reply, db, session) => {
  const name = request.text(1);
  const rows = [...rowsOf(session.node.profile.name).map(([, row]) => row), ...ROWS];
  const row = rows.find(([each]) => each === name.toLowerCase());
  if (row === undefined || request.argc < row[1] || request.argc > row[2])
    return reply.error(wrongSubcommand('DEBUG', name));
  const { errorCount } = reply;
  row[3](request, reply, db, session);
  if (reply.errorCount === errorCount) recordSwitch(request, session.node.server.debug);
};

const HELP = [
  'DEBUG <subcommand> [<arg> [value] [opt] ...]. Subcommands are:',
  'AOF-FLUSH-SLEEP <microsec>',
  '    Delay each AOF write, to imitate a slow disk.',
  'ASSERT',
  '    Exit with the crash report of a failed assertion.',
  'CHANGE-REPL-ID',
  '    Generate a new replication ID, so that the next sync of a replica is a full sync.',
  'CONFIG-REWRITE-FORCE-ALL',
  '    Store every directive in the config file, even if it was never changed.',
  'DIGEST',
  '    Hash all databases. Servers with equal data give equal hashes.',
  'DIGEST-VALUE <key> [<key> ...]',
  "    Hash each key's value separately.",
  'ERROR <string>',
  '    Echo <string> as an error reply.',
  'LOG <message>',
  '    Add a line to the log.',
  'HTSTATS <dbid>',
  '    Show the bucket counts and chain lengths of a database.',
  'HTSTATS-KEY <key>',
  '    Show the bucket counts and chain lengths of a large collection.',
  'RELOAD [option ...]',
  '    Take the data through the RDB file: save, delete all keys, load. Blocks the server.',
  '    * NOSAVE: skip the first step.',
  '    * NOFLUSH: skip the second step.',
  '    * MERGE: let the file overwrite existing keys, which is otherwise an error.',
  'LOADAOF',
  '    Delete all keys and replay the AOF. Blocks the server.',
  'REPLICATE <string>',
  '    Put a command into the replication stream without running it here.',
  'OBJECT <key>',
  "    Show a value's address, encoding, RDB size and idle time.",
  'PANIC',
  '    Exit with the crash report of a panic.',
  'POPULATE <count> [<prefix>] [<size>]',
  '    Fill this node with test strings: <prefix>:0, <prefix>:1 and so on (default prefix: key).',
  '    Existing keys stay. Replicas get nothing, and slot owners are not checked.',
  'PROTOCOL <type>',
  '    Send a sample of one RESP type: array, attrib, bignum, double, false, integer, map, null,',
  '    push, set, string, true or verbatim.',
  'SEGFAULT',
  '    Exit with the crash report of signal 11.',
  'SET-ACTIVE-EXPIRE <0|1>',
  '    With 0, an expired key stays in memory until a command touches it.',
  'QUICKLIST-PACKED-THRESHOLD <size>',
  '    Give list elements of this size a node of their own. 0 means the initial 1gb.',
  'SET-SKIP-CHECKSUM-VALIDATION <0|1>',
  '    With 1, accept snapshots and DUMP payloads whose CRC is wrong.',
  'SLEEP <seconds>',
  '    Block the whole process, such as for 0.5 seconds.',
  'STRINGMATCH-TEST',
  '    Match random strings against random glob patterns.',
  'PAUSE-CRON <0|1>',
  "    With 1, the node's timed tasks do not run.",
  'REPLYBUFFER RESIZING <0|1>',
  '    Accepted for compatibility. Clients share one reply buffer, which is never resized.',
  'DROP-CLUSTER-PACKET-FILTER <packet-type>',
  '    Ignore incoming bus packets with this type number. -1 ends that.',
  'CLUSTERLINK KILL <to|from|all> <node-id>',
  '    Close the outbound, the inbound or both bus connections with a node.',
];
