/** `sextet cli`: a client with the common options and the output of redis-cli, for users who do not have that. */
import { DEFAULT_PORTS } from '../../deploy/defaults.js';
import { SEXTET_VERSION } from '../../base/version.js';
import { ConnectError, ConnectionLostError } from '../../tools/client/reply-stream.js';
import { describeAccess } from '../../tools/doctor/access.js';
import { classifyError, whyNotConnected } from '../../tools/net/access.js';
import type { Tls } from '../../tools/tls/secure.js';
import { LOCALHOST } from '../../deploy/ports.js';
import { UserError } from '../../tools/user-error.js';
import { credentialsOf, isAddress, namedServer, parseServer } from '../endpoints.js';
import { endpointOf, resolveServer } from '../servers.js';
import { GIVEN, type ParsedOptions, type Subcommand } from '../subcommand.js';
import type { Terminal } from '../terminal.js';
import { restoreBytes } from './argument-bytes.js';
import { runClusterCommand } from './cluster/commands.js';
import { commandOf, runMode } from './modes.js';
import { ALIASES, type CliOptions, ENDS_ADDRESS, OPTIONS, REPLACEMENTS } from './options.js';
import { isClientShim, programOf } from './program.js';
import { completeOptions, type Destination, runnerOptionsOf } from './settings.js';
import { translateArguments } from './shim-arguments.js';

export const cliCommand: Subcommand<typeof OPTIONS> = {
  name: 'cli',
  args: '[address] [command [arg...]]',
  passesThrough: true,
  asOption(arg, before) {
    if (before.at(-1)?.startsWith('--cluster-weight=') && arg.includes('=')) return `--cluster-weight=${arg}`;
    return isAddress(arg) && !before.some((word) => ENDS_ADDRESS.test(word)) ? `--url=${arg}` : null;
  },
  mixesArgs: (before) => before.some((word) => word.startsWith('--cluster=')),
  aliases: ALIASES,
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

/** Prepares the arguments after `cli` for the parser. */
export function clientArguments(typed: readonly string[]): readonly string[] {
  const args = restoreBytes(typed);
  if (!isClientShim(process.env)) return args;
  const { options, command } = translateArguments(args, process.env);
  return [...options, '--', ...command];
}

async function destinationOf(options: CliOptions, root: string): Promise<Destination> {
  const { socket, followsRedirects } = options;
  const findsServers = !options.program.isShim && options.cluster === null;
  const named = namedServer(null, options) ?? (findsServers ? null : parseServer(LOCALHOST, options));
  const settings = named?.settings ?? options;
  const common = {
    database: options.database ?? named?.database ?? 0,
    hasPasswordInUrl: settings.password !== options.password,
  };
  if (socket !== null)
    return {
      ...common,
      address: { path: socket },
      credentials: credentialsOf(settings),
      followsRedirects,
      isAnyNode: false,
    };
  const defaultAddress = { host: LOCALHOST, port: DEFAULT_PORTS.standalone };
  const preferences = { defaultAddress, prefersCluster: followsRedirects };
  // The forms of redis-cli send only the login that they are given, so a script can check that a password is required.
  const isLiteral =
    named !== null && (options.url === null || options.url.includes('://')) && !options[GIVEN].has('dir');
  const { address, key } = await endpointOf(isLiteral ? named : await resolveServer(named, options, root, preferences));
  // A user who has not chosen a node means the whole cluster.
  const isAnyNode = named === null && address !== defaultAddress && !options.pipe;
  return { ...common, address, credentials: key, followsRedirects: followsRedirects || isAnyNode, isAnyNode };
}

async function runCli(parsed: ParsedOptions<typeof OPTIONS>, terminal: Terminal, root: string): Promise<number> {
  const program = programOf(process.env);
  if (parsed.version) {
    const { server, version } = program.profile;
    terminal.print(program.isShim ? `${server}-cli ${version}` : `sextet ${SEXTET_VERSION}`);
    return 0;
  }
  const options = completeOptions(parsed);
  const settings = await runnerOptionsOf(options, await destinationOf(options, root), terminal);
  const { credentials } = settings;
  if (options.cluster !== null)
    return runClusterCommand(await commandOf(options), { options, program, terminal, credentials });
  try {
    return await runMode(options, settings, terminal);
  } catch (error) {
    throw await withTlsAdvice(error, credentials.tls);
  }
}

/** A TLS handshake with a plain port only times out, and OpenSSL's errors name no option. */
async function withTlsAdvice(error: unknown, tls: Tls | null): Promise<unknown> {
  if (!(error instanceof ConnectError || error instanceof ConnectionLostError)) return error;
  // With TLS 1.3, a server rejects the client's certificate only after the connection is established.
  const failure =
    error instanceof ConnectError && 'port' in error.address
      ? await whyNotConnected(error.cause, error.address, tls)
      : classifyError(error.cause);
  if (failure.kind !== 'insecure') return error;
  return new UserError(`${error.message}\nThe server ${describeAccess(failure).join(': ')}`);
}
