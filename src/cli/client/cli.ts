/** `sextet cli`: a client with the common options and the output of redis-cli, for users who do not have that. */
import { readFileSync } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { SEXTET_VERSION } from '../../base/version.js';
import type { OutputFormat } from '../../tools/client/format-reply.js';
import { ConnectError } from '../../tools/client/reply-stream.js';
import { DEFAULT_STANDALONE_PORT, LOCALHOST } from '../../tools/up/ports.js';
import { withFile } from '../../tools/user-error.js';
import { NO_COLOR_OPTION } from '../common-options.js';
import { credentialsOf, isAddress, namedServer, parseServer, CLIENT_OPTIONS } from '../endpoints.js';
import { endpointOf, resolveServer } from '../servers.js';
import {
  flagOption,
  GIVEN,
  integerOption,
  type ParsedOptions,
  type Subcommand,
  stringOption,
  UsageError,
  withDefault,
} from '../subcommand.js';
import type { Terminal } from '../terminal.js';
import { runPipe, runScan } from './bulk.js';
import { runClusterCommand } from './cluster/commands.js';
import { CLUSTER_ALIASES, CLUSTER_OPTIONS } from './cluster/options.js';
import { CommandRunner, type RunnerOptions } from './command-runner.js';
import { History } from './history.js';
import { LineEditor, readPassword } from './line-editor.js';
import { cannotConnect, type Program, programOf } from './program.js';
import { runPrompt, runScript } from './repl.js';

const MAX_INTEGER = 2 ** 31 - 1;
/** About the longest delay of a Node.js timer. */
const MAX_SECONDS = 2_000_000;

/** No address follows these options. The arguments of --eval are keys, and `user:1` looks like an address. */
const ENDS_ADDRESS = /^--(url|host|port|socket|eval|cluster)=/;

const OPTIONS = {
  ...CLIENT_OPTIONS,
  host: { ...CLIENT_OPTIONS.host, flags: '-h, --host <host>' },
  socket: stringOption('-s, --socket <path>', 'Unix socket of the server'),
  pass: stringOption('-a, --pass <password>', 'the same as --password', {
    env: 'REDISCLI_AUTH',
    envDisabledBy: ['--password'],
  }),
  askpass: flagOption('--askpass', 'ask for the password'),
  noAuthWarning: flagOption('--no-auth-warning', 'do not warn about a password on the command line'),
  database: integerOption('-n, --db <n>', 'database number', { min: 0, max: MAX_INTEGER, defaultText: '0' }),
  followsRedirects: flagOption('-c, --follow-redirects', 'cluster mode: follow MOVED and ASK, and scan all primaries'),
  resp2: flagOption('-2, --resp2', 'use RESP2, even with --json'),
  resp3: flagOption('-3, --resp3', 'use RESP3'),
  raw: flagOption('--raw', 'print replies unformatted; the default if stdout is not a terminal'),
  noRaw: flagOption('--no-raw', 'format replies as on a terminal'),
  json: flagOption('--json', 'print replies as JSON, using RESP3 if possible'),
  csv: flagOption('--csv', 'print replies as CSV'),
  failsOnError: flagOption('-e, --exit-on-error', 'exit with 1 after an error reply'),
  lastArgFromStdin: flagOption('-x, --stdin', 'read the last argument from stdin'),
  times: {
    flags: '-r, --repeat <n>',
    description: 'run the command n times; -1 repeats forever',
    parse: (values: readonly string[]) => numberOf('--repeat', values.at(-1) ?? '1', /^(-1|\d{1,15})$/),
  },
  intervalS: {
    flags: '-i, --interval <seconds>',
    description: 'pause between repetitions, and between the SCAN calls of --scan',
    parse: (values: readonly string[]) => numberOf('--interval', values.at(-1) ?? '0', /^(\d{1,6}|\d{0,6}\.\d+)$/),
  },
  script: stringOption('--eval <file>', 'run a Lua script; the arguments are keys, a comma, then other arguments'),
  scan: flagOption('--scan', 'list the keys with SCAN'),
  pattern: stringOption('--pattern <pattern>', 'pattern for --scan'),
  count: integerOption('--count <n>', 'COUNT option for --scan', { min: 1, max: MAX_INTEGER }),
  pipe: flagOption('--pipe', 'send the commands on stdin without waiting for each reply'),
  pipeTimeoutS: withDefault(
    integerOption('--pipe-timeout <seconds>', 'time to wait for a reply at the end of --pipe; 0 waits forever', {
      min: 0,
      max: MAX_SECONDS,
    }),
    30,
  ),
  version: flagOption('-v, --version', 'show the version'),
  ...CLUSTER_OPTIONS,
  noColor: NO_COLOR_OPTION,
};

type CliOptions = ParsedOptions<typeof OPTIONS> & { readonly program: Program };

export const cliCommand: Subcommand<typeof OPTIONS> = {
  name: 'cli',
  args: '[address] [command [arg...]]',
  passesThrough: true,
  asOption(arg, before) {
    if (before.at(-1)?.startsWith('--cluster-weight=') && arg.includes('=')) return `--cluster-weight=${arg}`;
    return isAddress(arg) && !before.some((word) => ENDS_ADDRESS.test(word)) ? `--url=${arg}` : null;
  },
  mixesArgs: (before) => before.some((word) => word.startsWith('--cluster=')),
  aliases: CLUSTER_ALIASES,
  summary: 'send commands to a server, like redis-cli',
  description:
    'Send a command to a sextet, Redis or Valkey server. Without a command, read commands from stdin, or show a ' +
    'prompt with history, completion and hints.',
  options: OPTIONS,
  examples: [
    'cli',
    'cli 7000 -c get greeting',
    'cli lrange queue 0 -1',
    'cli -u redis://localhost:6379/1 --json hgetall cart',
    'cli -c -p 7000 --scan --pattern user:*',
    'cli --cluster check 127.0.0.1:7000',
  ],
  run: runCli,
};

function numberOf(name: string, text: string, pattern: RegExp): number {
  if (pattern.test(text)) return Number(text);
  throw new UsageError(`${name} cannot be "${text}"`);
}

function checkCombination(options: CliOptions): void {
  const { scan, pipe, args, raw, noRaw, json, csv } = options;
  const hasCommand = args.length > 0 || options.script !== null;
  const hasClusterOption = [...options[GIVEN]].some((name) => name.startsWith('cluster'));
  // biome-ignore format: a table
  const conflicts: readonly (readonly [boolean, string])[] = [
    [[scan, pipe, hasCommand].filter(Boolean).length > 1,                   'use either --scan, --pipe or a command'],
    [[raw, noRaw, json, csv].filter(Boolean).length > 1,                    'use only one output format'],
    [options.resp2 && options.resp3,                                        'use only one of -2 and -3'],
    [!scan && (options.pattern ?? options.count) !== null,                  '--pattern and --count need --scan'],
    [!hasCommand && (options.lastArgFromStdin || options.times !== 1),      '-x and -r need a command'],
    [pipe && options.followsRedirects,                                      '--pipe cannot be used with -c'],
    [options.cluster === null && hasClusterOption,                          'the --cluster-* options need --cluster'],
    [options.cluster !== null && options.script !== null,                   '--eval cannot be used with --cluster'],
  ];
  for (const [isConflict, message] of conflicts) if (isConflict) throw new UsageError(message);
}

function withPassAsPassword(options: CliOptions): CliOptions {
  const isGiven = options[GIVEN].has('pass') || options[GIVEN].has('password');
  const fromValkeyVariable = options.program.isValkey && !isGiven ? process.env.VALKEYCLI_AUTH : undefined;
  return {
    ...options,
    password: fromValkeyVariable || (options.pass ?? options.password),
    [GIVEN]: new Set([...options[GIVEN]].map((name) => (name === 'pass' ? 'password' : name))),
  };
}

type Destination = Pick<RunnerOptions, 'address' | 'credentials' | 'database' | 'followsRedirects' | 'isAnyNode'>;

async function destinationOf(options: CliOptions, terminal: Terminal, root: string): Promise<Destination> {
  const { socket, followsRedirects } = options;
  const findsServers = !options.program.isShim && options.cluster === null;
  const named = namedServer(null, options) ?? (findsServers ? null : parseServer(LOCALHOST, options));
  const settings = named?.settings ?? options;
  const database = options.database ?? named?.database ?? 0;
  if (!options.noAuthWarning && (options[GIVEN].has('password') || settings.password !== options.password))
    terminal.printError(options.program.passwordWarning);
  if (socket !== null) {
    const credentials = credentialsOf(settings);
    if (credentials.tls !== null) throw new UsageError('a Unix socket cannot use TLS');
    return { address: { path: socket }, credentials, database, followsRedirects, isAnyNode: false };
  }
  const defaultAddress = { host: LOCALHOST, port: DEFAULT_STANDALONE_PORT };
  const preferences = { defaultAddress, prefersCluster: followsRedirects };
  // The forms of redis-cli send only the login that they are given, so a script can check that a password is required.
  const isLiteral =
    named !== null && (options.url === null || options.url.includes('://')) && !options[GIVEN].has('dir');
  const { address, key } = await endpointOf(isLiteral ? named : await resolveServer(named, options, root, preferences));
  // A user who has not chosen a node means the whole cluster.
  const isAnyNode = named === null && address !== defaultAddress && !options.pipe;
  return { address, credentials: key, database, followsRedirects: followsRedirects || isAnyNode, isAnyNode };
}

async function runnerOptionsOf(options: CliOptions, terminal: Terminal, root: string): Promise<RunnerOptions> {
  const { credentials, ...destination } = await destinationOf(options, terminal, root);
  return {
    ...options,
    ...destination,
    credentials: options.askpass
      ? { ...credentials, password: await readPassword(process.stdin, process.stderr) }
      : credentials,
    resp3: options.resp3 ? 'required' : options.json && !options.resp2 ? 'preferred' : 'no',
    format: formatOf(options, terminal),
    intervalMs: options.intervalS * 1000,
    showsRedirects: options.args.length === 0 && options.script === null,
  };
}

function formatOf({ raw, noRaw, json, csv }: CliOptions, terminal: Terminal): OutputFormat {
  if (json || csv) return json ? 'json' : 'csv';
  return noRaw || (terminal.isTTY && !raw) ? 'terminal' : 'raw';
}

async function commandOf({ args, script, lastArgFromStdin }: CliOptions): Promise<Buffer[]> {
  const last = lastArgFromStdin ? [await buffer(process.stdin)] : [];
  const bytesOf = (words: readonly string[]) => words.map((word) => Buffer.from(word));
  if (script === null) return [...bytesOf(args), ...last];
  const keyCount = args.includes(',') ? args.indexOf(',') : args.length;
  const source = withFile(script, () => readFileSync(script));
  const code = source.toString('hex', 0, 3) === 'efbbbf' ? source.subarray(3) : source;
  return [Buffer.from('EVAL'), code, ...bytesOf([String(keyCount), ...args.toSpliced(keyCount, 1)]), ...last];
}

async function runCli(parsed: ParsedOptions<typeof OPTIONS>, terminal: Terminal, root: string): Promise<number> {
  const program = programOf(process.env);
  if (parsed.version) {
    const { server, version } = program.profile;
    terminal.print(program.isShim ? `${server}-cli ${version}` : `sextet ${SEXTET_VERSION}`);
    return 0;
  }
  const options = withPassAsPassword({ ...parsed, program });
  checkCombination(options);
  const settings = await runnerOptionsOf(options, terminal, root);
  if (options.cluster !== null)
    return runClusterCommand(await commandOf(options), {
      options,
      program,
      terminal,
      credentials: settings.credentials,
    });
  try {
    return await runMode(options, new CommandRunner(settings, terminal));
  } catch (error) {
    if (!program.isShim || !(error instanceof ConnectError)) throw error;
    terminal.printError(cannotConnect(program, error.server, error.reason));
    return 1;
  }
}

async function runMode(options: CliOptions, runner: CommandRunner): Promise<number> {
  const { terminal } = runner;
  const { pattern, count } = options;
  try {
    if (options.scan)
      return await runScan(runner, [
        ...(pattern === null ? [] : ['MATCH', pattern]),
        ...(count ? ['COUNT', `${count}`] : []),
      ]);
    if (options.pipe)
      return await runPipe(runner, process.stdin, options.pipeTimeoutS).finally(() => process.stdin.destroy());
    const command = await commandOf(options);
    if (command.length > 0) return (await runner.run(command, options.times)) ? 0 : 1;
    if (!process.stdin.isTTY) return await runScript(runner, process.stdin);
    const streams = { input: process.stdin, output: terminal.isTTY ? process.stdout : process.stderr };
    return await runPrompt(runner, new LineEditor(streams, terminal, new History(process.env), () => runner.docs));
  } finally {
    runner.session.disconnect();
  }
}
