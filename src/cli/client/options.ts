/** The options of `sextet cli`, and which of them go together. */
import type { OutputFormat } from '../../tools/client/format-reply.js';
import { NO_COLOR_OPTION } from '../common-options.js';
import { CLIENT_OPTIONS, usesTls } from '../endpoints.js';
import {
  choiceOption,
  flagOption,
  GIVEN,
  integerOption,
  type ParsedOptions,
  stringOption,
  UsageError,
  withDefault,
} from '../subcommand.js';
import { CLUSTER_OPTIONS } from './cluster/options.js';
import type { Program } from './program.js';

const MAX_INTEGER = 2 ** 31 - 1;
/** About the longest delay of a Node.js timer. */
export const MAX_SECONDS = 2_000_000;
const SECONDS = /^(\d{1,6}|\d{0,6}\.\d+)$/;

export const OPTIONS = {
  ...CLIENT_OPTIONS,
  host: { ...CLIENT_OPTIONS.host, flags: '-h, --host <host>' },
  socket: stringOption('-s, --socket <path>', 'Unix socket of the server'),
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
    description: 'pause between repetitions, and between the SCAN calls of --scan',
    parse: (values: readonly string[]) => numberOf('--interval', values.at(-1) ?? '0', SECONDS),
  },
  script: stringOption('--eval <file>', 'run a Lua script; the arguments are keys, a comma, then other arguments'),
  scan: flagOption('--scan', 'list the keys with SCAN'),
  pattern: stringOption('--pattern <pattern>', 'pattern for --scan'),
  quotedPattern: stringOption('--quoted-pattern <pattern>', 'like --pattern, with quotes and escapes'),
  count: integerOption('--count <n>', 'COUNT option for --scan', { min: 1, max: MAX_INTEGER }),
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
  ['--stat',                                                                        '"sextet status --watch"'],
  ['--bigkeys --memkeys --memkeys-samples --keystats',                              '--rdb FILE and "sextet rdb FILE"'],
  ['--cluster-copy --cluster-from-user --cluster-from-pass --cluster-from-askpass', '"sextet copy"'],
] as const;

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
  const { scan, pipe, args, rdb, functionsRdb, lastArgFromStdin, stdinTag } = options;
  const given = [...options[GIVEN]];
  const hasCommand = args.length > 0 || options.script !== null;
  const hasClusterOption = given.some((name) => name.startsWith('cluster') || name === 'verbose');
  const hasFilter = (options.pattern ?? options.quotedPattern ?? options.count) !== null;
  const hasTlsDetail = (options.sni ?? options.cacertdir ?? options.tlsCiphers ?? options.tlsCiphersuites) !== null;
  const isTls = usesTls(options) || /^(redis|valkey)s/.test(options.url ?? '');
  const modes = [scan, pipe, hasCommand].filter(Boolean).length;
  // biome-ignore format: a table
  const conflicts: (readonly [boolean, string])[] = [
    [modes > 1,                                              'use either --scan, --pipe or a command'],
    [[modes, rdb, functionsRdb].filter(Boolean).length > 1,  '--rdb and --functions-rdb must be used alone'],
    [options.resp2 && options.resp3,                         'use only one of -2 and -3'],
    [lastArgFromStdin && stdinTag !== null,                  'use only one of -x and -X'],
    [stdinTag !== null && !args.includes(stdinTag),          'no argument equals the tag of -X'],
    [options.cluster !== null && options.script !== null,    '--eval cannot be used with --cluster'],
  ];
  // Scripts keep such options in one variable for all their calls, because redis-cli ignores those that do not apply.
  // biome-ignore format: a table
  const needless: typeof conflicts = options.program.isShim ? [] : [
    [given.filter((name) => FORMATS.has(name)).length > 1,     'use only one output format'],
    [!scan && hasFilter,                                       '--pattern and --count need --scan'],
    [!hasCommand && (lastArgFromStdin || options.times !== 1), '-x and -r need a command'],
    [pipe && options.followsRedirects,                         '--pipe cannot be used with -c'],
    [options.cluster === null && hasClusterOption,             '--verbose and --cluster-* need --cluster'],
    [hasTlsDetail && !isTls,                                   '--sni, --cacertdir and --tls-* need --tls'],
  ];
  for (const [isConflict, message] of [...conflicts, ...needless]) if (isConflict) throw new UsageError(message);
}
