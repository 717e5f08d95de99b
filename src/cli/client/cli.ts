/** `sextet cli`: a client with the common options and the output of redis-cli, for users who do not have that. */
import { readFileSync } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { splitArguments } from '../../base/quoting.js';
import { SEXTET_VERSION } from '../../base/version.js';
import type { OutputFormat } from '../../tools/client/format-reply.js';
import { ConnectError } from '../../tools/client/reply-stream.js';
import { DEFAULT_STANDALONE_PORT, LOCALHOST } from '../../tools/up/ports.js';
import { withFile } from '../../tools/user-error.js';
import { credentialsOf, isAddress, namedServer, parseServer } from '../endpoints.js';
import { endpointOf, resolveServer } from '../servers.js';
import { GIVEN, type ParsedOptions, type Subcommand, UsageError } from '../subcommand.js';
import type { Terminal } from '../terminal.js';
import { runPipe, runScan } from './bulk.js';
import { runClusterCommand } from './cluster/commands.js';
import { CLUSTER_ALIASES } from './cluster/options.js';
import { CommandRunner, type RunnerOptions } from './command-runner.js';
import { History } from './history.js';
import { LineEditor, readPassword } from './line-editor.js';
import { type CliOptions, checkCombination, FORMATS, MAX_SECONDS, OPTIONS, REPLACEMENTS } from './options.js';
import { cannotConnect, programOf } from './program.js';
import { runPrompt, runScript } from './repl.js';
import { runSnapshot } from './snapshot.js';

/** No address follows these options. The arguments of --eval are keys, and `user:1` looks like an address. */
const ENDS_ADDRESS = /^--(url|host|port|socket|eval|cluster)=/;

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
  replacements: new Map(REPLACEMENTS.flatMap(([flags, other]) => flags.split(' ').map((flag) => [flag, other]))),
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
    resp3: options.resp3 ? 'required' : (options.json || options.quotedJson) && !options.resp2 ? 'preferred' : 'no',
    format: formatOf(options, terminal),
    delimiters: { element: options.elementDelimiter ?? '\n', reply: options.replyDelimiter ?? '\n' },
    showsPushes: options.pushes?.startsWith('y') ?? null,
    connection: { connectTimeoutMs: (options.connectTimeoutS || MAX_SECONDS) * 1000 },
    intervalMs: options.intervalS * 1000,
    showsRedirects: options.args.length === 0 && options.script === null,
  };
}

function formatOf(options: CliOptions, terminal: Terminal): OutputFormat {
  return [...options[GIVEN]].flatMap((name) => FORMATS.get(name) ?? []).at(-1) ?? (terminal.isTTY ? 'terminal' : 'raw');
}

function unquote(text: string): Buffer {
  const [bytes, more] = splitArguments(Buffer.from(text)) ?? [];
  if (bytes === undefined || more) throw new UsageError('Invalid quoted string');
  return bytes;
}

async function commandOf({ args, script, lastArgFromStdin, stdinTag, quotedInput }: CliOptions): Promise<Buffer[]> {
  if (args.length === 0 && script === null) return [];
  const words = args.map((word) => (quotedInput ? unquote(word) : Buffer.from(word)));
  if (stdinTag !== null) words[args.indexOf(stdinTag)] = await buffer(process.stdin);
  const last = lastArgFromStdin ? [await buffer(process.stdin)] : [];
  if (script === null) return [...words, ...last];
  const keyCount = args.includes(',') ? args.indexOf(',') : args.length;
  const source = withFile(script, () => readFileSync(script));
  const code = source.toString('hex', 0, 3) === 'efbbbf' ? source.subarray(3) : source;
  return [Buffer.from('EVAL'), code, Buffer.from(String(keyCount)), ...words.toSpliced(keyCount, 1), ...last];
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
  const { quotedPattern, count } = options;
  const pattern = quotedPattern === null ? options.pattern : unquote(quotedPattern);
  const filters = [...(pattern === null ? [] : ['MATCH', pattern]), ...(count ? ['COUNT', `${count}`] : [])];
  const snapshotPath = options.rdb ?? options.functionsRdb;
  try {
    // A script for redis-cli scans each node itself.
    if (options.scan) return await runScan(runner, filters, runner.options.followsRedirects && !options.program.isShim);
    if (snapshotPath !== null) {
      if (runner.options.isAnyNode)
        throw new UsageError('--rdb needs the address of one server; "backup" saves them all');
      return await runSnapshot(runner, snapshotPath, options.rdb === null);
    }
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
