/** The options of `sextet cli`, and which of them go together. */
import type { OutputFormat } from './session/format-reply.js';
import { NO_COLOR_OPTION } from '../terminal/common-options.js';
import { CLIENT_OPTIONS, usesTls } from '../terminal/endpoints.js';
import {
  choiceOption,
  flagOption,
  GIVEN,
  integerOption,
  type ParsedOptions,
  stringOption,
  UsageError,
  withDefault,
} from '../terminal/subcommand.js';
import { isBinary } from './argument-bytes.js';
import { CLUSTER_ALIASES, CLUSTER_OPTIONS } from './cluster/options.js';
import type { Program } from './program.js';

const MAX_INTEGER = 2 ** 31 - 1;
/** About the longest delay of a Node.js timer. */
export const MAX_SECONDS = 2_000_000;
const SECONDS = /^(\d{1,6}|\d{0,6}\.\d+)$/;
const POSITIVE = { min: 1, max: MAX_INTEGER };
const SAMPLES = { min: 0, max: MAX_INTEGER };

/** No address follows these options. The arguments of --eval are keys, and `user:1` looks like an address. */
export const ENDS_ADDRESS = /^--(url|host|port|socket|node|eval|cluster)=/;

export const OPTIONS = {
  ...CLIENT_OPTIONS,
  host: { ...CLIENT_OPTIONS.host, flags: '-h, --host <host>' },
  socket: stringOption('-s, --socket <path>', 'Unix socket of the server'),
  node: stringOption('--node <name>', 'one node of the deployment; node-2 alone means the same'),
  pass: stringOption('-a, --pass <password>', 'the same as --password', {
    env: 'REDISCLI_AUTH',
    envDisabledBy: ['--password'],
  }),
  askpass: flagOption('--askpass', 'ask for the password'),
  noAuthWarning: flagOption('--no-auth-warning', 'do not warn about a password on the command line'),
  sni: stringOption('--sni <host>', 'server name to ask for with --tls'),
  cacertdir: stringOption('--cacertdir <dir>', 'directory of hashed CA certificates for --tls'),
  tlsCiphers: stringOption('--tls-ciphers <list>', 'ciphers for TLS 1.2, separated by colons'),
  tlsCiphersuites: stringOption('--tls-ciphersuites <list>', 'cipher suites for TLS 1.3, separated by colons'),
  connectTimeoutS: {
    flags: '-t, --connect-timeout <seconds>',
    description: 'time to wait for a connection, except with --cluster; 0 sets no limit',
    defaultText: '10',
    parse: (values: readonly string[]) => numberOf('-t', values.at(-1) ?? '10', SECONDS),
  },
  ipv4: flagOption('-4, --ipv4', "prefer the host's IPv4 addresses"),
  ipv6: flagOption('-6, --ipv6', "prefer the host's IPv6 addresses"),
  clientName: stringOption('--name <name>', 'name of the connection in CLIENT LIST'),
  database: integerOption('-n, --db <n>', 'database number', { min: 0, max: MAX_INTEGER, defaultText: '0' }),
  followsRedirects: flagOption('-c, --follow-redirects', 'cluster mode: follow MOVED and ASK, and scan all primaries'),
  resp2: flagOption('-2, --resp2', 'use RESP2, even with --json'),
  resp3: flagOption('-3, --resp3', 'use RESP3'),
  raw: flagOption('--raw', 'print replies unformatted; the default if stdout is not a terminal'),
  noRaw: flagOption('--no-raw', 'format replies as on a terminal'),
  json: flagOption('--json', 'print replies as JSON, using RESP3 if possible'),
  quotedJson: flagOption('--quoted-json', 'like --json, with strings escaped to ASCII'),
  csv: flagOption('--csv', 'print replies as CSV'),
  elementDelimiter: stringOption('-d, --delimiter <text>', 'text between the elements of a raw reply', {
    defaultText: 'a newline',
  }),
  replyDelimiter: stringOption('-D, --reply-delimiter <text>', 'text after a raw reply', { defaultText: 'a newline' }),
  pushes: choiceOption('--show-pushes <answer>', 'print RESP3 pushes', ['yes', 'y', 'no', 'n'], {
    defaultText: 'on a terminal',
  }),
  failsOnError: flagOption('-e, --exit-on-error', 'exit with 1 after an error reply'),
  lastArgFromStdin: flagOption('-x, --stdin', 'read the last argument from stdin'),
  stdinTag: stringOption('-X, --stdin-tag <tag>', 'read the argument that equals the tag from stdin'),
  quotedInput: flagOption('--quoted-input', 'decode quotes and escapes in the arguments'),
  times: {
    flags: '-r, --repeat <n>',
    description: 'run the command n times; -1 repeats forever',
    parse: (values: readonly string[]) => numberOf('--repeat', values.at(-1) ?? '1', /^(-1|\d{1,15})$/),
  },
  intervalS: {
    flags: '-i, --interval <seconds>',
    description: 'time between repetitions, rows or SCAN calls; key reports pause every 100 calls',
    parse: (values: readonly string[]) => numberOf('--interval', values.at(-1) ?? '0', SECONDS),
  },
  script: stringOption('--eval <file>', 'run a Lua script; the arguments are keys, a comma, then other arguments'),
  ldb: flagOption('--ldb', 'debug the script of --eval on a copy of the data'),
  ldbSync: flagOption('--ldb-sync-mode', 'like --ldb, on the real data, while other clients wait'),
  scan: flagOption('--scan', 'list the keys with SCAN'),
  pattern: stringOption('--pattern <pattern>', 'pattern for --scan and the key reports'),
  quotedPattern: stringOption('--quoted-pattern <pattern>', 'like --pattern, with quotes and escapes'),
  count: integerOption('--count <n>', 'COUNT option of SCAN', POSITIVE),
  cursor: stringOption('--cursor <n>', 'continue an interrupted scan of one server'),
  bigkeys: flagOption('--bigkeys', 'key report: the longest value of each type'),
  memkeys: flagOption('--memkeys', 'key report: the value of each type that uses the most memory'),
  memkeysSamples: integerOption('--memkeys-samples <n>', '--memkeys from n elements per value; 0 reads all', SAMPLES),
  keystats: flagOption('--keystats', 'key report: --bigkeys, --memkeys and a list of the largest keys'),
  keystatsSamples: integerOption('--keystats-samples <n>', '--keystats from n elements per value', SAMPLES),
  top: withDefault(integerOption('--top <n>', 'length of the list of --keystats', POSITIVE), 10),
  hotkeys: flagOption('--hotkeys', 'key report: the most used keys, under an LFU eviction policy'),
  hotkeysCount: withDefault(integerOption('--hotkeys-count <n>', '--hotkeys with n keys', POSITIVE), 16),
  stat: flagOption('--stat', 'print keys, memory, clients and requests every second'),
  latency: flagOption('--latency', 'time PING in milliseconds; for one second if stdout is not a terminal'),
  latencyHistory: flagOption('--latency-history', 'time PING, with new figures every 15 seconds'),
  latencyDist: flagOption('--latency-dist', 'time PING, and print a histogram every second'),
  intrinsicLatencyS: integerOption('--intrinsic-latency <seconds>', 'measure the pauses of a busy Node.js process', {
    min: 0,
    max: MAX_SECONDS,
  }),
  replica: flagOption('--replica', 'print the replication stream as CSV'),
  pipe: flagOption('--pipe', 'send the commands on stdin without waiting for each reply'),
  pipeTimeoutS: withDefault(
    integerOption('--pipe-timeout <seconds>', 'time to wait for a reply at the end of --pipe; 0 waits forever', {
      min: 0,
      max: MAX_SECONDS,
    }),
    30,
  ),
  rdb: stringOption('--rdb <file>', 'save a snapshot of the server; "-" is stdout'),
  functionsRdb: stringOption('--functions-rdb <file>', 'like --rdb, with only the function libraries'),
  version: flagOption('-v, --version', 'show the version'),
  ...CLUSTER_OPTIONS,
  noColor: NO_COLOR_OPTION,
};

export type CliOptions = ParsedOptions<typeof OPTIONS> & { readonly program: Program };

/** The options of redis-cli that this client lacks. */
// biome-ignore format: a table
export const REPLACEMENTS = [
  ['--lru-test',                          'your own load, and keyspace_hits and keyspace_misses of INFO'],
  ['--mptcp',                             'plain TCP, which such a server also accepts'],
  ['--cluster-use-atomic-slot-migration', 'the default, which is atomic if both nodes support that'],
  ['--vset-recall --vset-recall-count --vset-recall-ef --vset-recall-ele',          'VSIM with and without TRUTH'],
] as const;

export const ALIASES: ReadonlyMap<string, string> = new Map([
  ...CLUSTER_ALIASES,
  ['--slave', '--replica'],
  ['--mono', '--no-color'],
]);

/** The options that select each mode. Of several modes, redis-cli runs the first in this order. */
const MODES = [
  ['latency', 'latencyHistory'],
  ['latencyDist'],
  ['replica'],
  ['rdb', 'functionsRdb'],
  ['pipe'],
  ['keystats', 'keystatsSamples'],
  ['bigkeys'],
  ['memkeys', 'memkeysSamples'],
  ['hotkeys', 'hotkeysCount'],
  ['stat'],
  ['scan'],
  ['intrinsicLatencyS'],
] as const satisfies (keyof typeof OPTIONS)[][];

export type Mode = (typeof MODES)[number][0];

const SCANNING_MODES: readonly Mode[] = ['scan', 'bigkeys', 'memkeys', 'keystats', 'hotkeys'];

export function modesOf(options: CliOptions): Mode[] {
  return MODES.filter((keys) => keys.some((key) => options[GIVEN].has(key))).map(([mode]) => mode);
}

export const FORMATS = new Map<string, OutputFormat>([
  ['raw', 'raw'],
  ['noRaw', 'terminal'],
  ['json', 'json'],
  ['quotedJson', 'quoted-json'],
  ['csv', 'csv'],
]);

function numberOf(name: string, text: string, pattern: RegExp): number {
  if (pattern.test(text)) return Number(text);
  throw new UsageError(`${name} cannot be "${text}"`);
}

export function checkCombination(options: CliOptions): void {
  const { pipe, args, rdb, functionsRdb, lastArgFromStdin, stdinTag } = options;
  const given = [...options[GIVEN]];
  const hasCommand = args.length > 0 || options.script !== null;
  const hasClusterOption = given.some((name) => name.startsWith('cluster') || name === 'verbose');
  const hasFilter = (options.pattern ?? options.quotedPattern ?? options.count ?? options.cursor) !== null;
  const hasTlsDetail = (options.sni ?? options.cacertdir ?? options.tlsCiphers ?? options.tlsCiphersuites) !== null;
  const isTls = usesTls(options) || /^(redis|valkey)s/.test(options.url ?? '');
  const modes = modesOf(options);
  const scans = modes.some((mode) => SCANNING_MODES.includes(mode));
  const lacksTag = stdinTag !== null && !args.includes(stdinTag);
  const debugs = options.ldb || options.ldbSync;
  const hasBinary = given.some((key) => isBinary(Reflect.get(options, key)) && !/pattern/i.test(key));
  // biome-ignore format: a table
  const conflicts: (readonly [boolean, string])[] = [
    [hasBinary,                                              'the value of an option is not UTF-8'],
    [rdb !== null && functionsRdb !== null,                  'use only one of --rdb and --functions-rdb'],
    [debugs && options.script === null,                      'the debugger needs --eval'],
    [options.ipv4 && options.ipv6,                           'use only one of -4 and -6'],
    [options.resp2 && options.resp3,                         'use only one of -2 and -3'],
    [lastArgFromStdin && stdinTag !== null,                  '-x and -X are mutually exclusive'],
    [lacksTag && hasCommand && modes.length === 0,           '-X has a tag not matching any argument'],
    [options.cluster !== null && options.script !== null,    '--eval cannot be used with --cluster'],
  ];
  // Scripts keep such options in one variable for all their calls, because redis-cli ignores those that do not apply.
  // biome-ignore format: a table
  const needless: typeof conflicts = options.program.isShim ? [] : [
    [given.filter((name) => FORMATS.has(name)).length > 1,     'use only one output format'],
    [modes.length + Number(hasCommand) > 1,                    'use either a command or one mode, such as --scan'],
    [!scans && hasFilter,                                      '--pattern and --count need --scan or a key report'],
    [given.includes('top') && modes[0] !== 'keystats',         '--top needs --keystats'],
    [lacksTag,                                                 '-X needs a command'],
    [!hasCommand && (lastArgFromStdin || options.times !== 1), '-x and -r need a command'],
    [pipe && options.followsRedirects,                         '--pipe cannot be used with -c'],
    [options.cluster === null && hasClusterOption,             '--verbose and --cluster-* need --cluster'],
    [hasTlsDetail && !isTls,                                   '--sni, --cacertdir and --tls-* need --tls'],
  ];
  for (const [isConflict, message] of [...conflicts, ...needless]) if (isConflict) throw new UsageError(message);
}
