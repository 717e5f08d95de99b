/** `sextet cli`: a client with the common options and the output of redis-cli, for users who do not have that. */
import { formatAddress, parseServerAddress } from '../parsers/address.js';
import { DEFAULT_PORTS } from '../deploy/defaults.js';
import { SEXTET_VERSION } from '../base/version.js';
import { ConnectError, ConnectionLostError } from '../redis-cli/session/reply-stream.js';
import { describeAccess } from '../client/access-advice.js';
import { classifyError, whyNotConnected } from '../client/access.js';
import type { Tls } from '../client/tls.js';
import { LOCALHOST } from '../deploy/ports.js';
import { UserError } from '../system/user-error.js';
import { selecting, selectionOf } from './deployment/selection.js';
import { credentialsOf, isAddress, namedServer, parseServer } from '../terminal/endpoints.js';
import { addressOfNode, endpointOf, nameOfDeployment, portsOfDeployment, resolveServer } from './servers.js';
import { GIVEN, type ParsedOptions, type Subcommand, UsageError } from '../terminal/subcommand.js';
import type { Terminal } from '../terminal/terminal.js';
import { restoreBytes } from '../redis-cli/argument-bytes.js';
import { runClusterCommand } from '../redis-cli/cluster/commands.js';
import { commandOf, runMode } from '../redis-cli/modes.js';
import { ALIASES, type CliOptions, ENDS_ADDRESS, MAX_SECONDS, OPTIONS, REPLACEMENTS } from '../redis-cli/options.js';
import { isClientShim, programOf } from '../redis-cli/program.js';
import { completeOptions, type Destination, runnerOptionsOf } from '../redis-cli/settings.js';
import { translateArguments } from '../redis-cli/shim-arguments.js';
import { openDeployment } from '../redis-cli/whole/deployment-client.js';
import type { Target } from '../redis-cli/whole/nodes.js';

export const cliCommand: Subcommand<typeof OPTIONS> = {
  name: 'cli',
  args: '[address] [command [arg...]]',
  passesThrough: true,
  asOption(arg, before) {
    if (before.at(-1)?.startsWith('--cluster-weight=') && arg.includes('=')) return `--cluster-weight=${arg}`;
    if (before.some((word) => ENDS_ADDRESS.test(word))) return null;
    if (/^(node|sentinel)-\d+$/.test(arg)) return `--node=${arg}`;
    return isAddress(arg) ? `--url=${arg}` : null;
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
    return { ...common, address: { path: socket }, credentials: credentialsOf(settings), followsRedirects };
  const defaultAddress = { host: LOCALHOST, port: DEFAULT_PORTS.standalone };
  const preferences = { defaultAddress, prefersCluster: followsRedirects };
  // The forms of redis-cli send only the login that they are given, so a script can check that a password is required.
  const isLiteral =
    named !== null && (options.url === null || options.url.includes('://')) && !options[GIVEN].has('dir');
  const resolve = () => resolveServer(named, options, root, preferences);
  const server = isLiteral ? named : await resolve();
  const { address, key } = await endpointOf(server);
  const destination = { ...common, address, credentials: key, followsRedirects };
  // A user who has not chosen a node means the whole deployment.
  if (named !== null || address === defaultAddress) return destination;
  const target: Target = {
    name: nameOfDeployment(options, followsRedirects),
    entries: server.sentinel === null ? server.addresses : [],
    hasSentinels: server.sentinel !== null,
    timeoutMs: (options.connectTimeoutS || MAX_SECONDS) * 1000,
    tls: key.tls,
    ports: () => portsOfDeployment(options, followsRedirects),
    locate: async () => (await endpointOf(server.sentinel === null ? await resolve() : server)).address,
  };
  return {
    ...destination,
    followsRedirects: true,
    openDeployment: (session, terminal) => openDeployment(session, target, terminal),
  };
}

async function withAddressOfNode(options: CliOptions, root: string): Promise<CliOptions> {
  const { node } = options;
  if (node === null) return options;
  if (['url', 'host', 'port', 'socket'].some((name) => options[GIVEN].has(name)))
    throw new UsageError(`give either ${node} or an address`);
  const url = formatAddress(await addressOfNode(node, options, root));
  return { ...options, url, [GIVEN]: new Set([...options[GIVEN], 'url']) };
}

/** With --cluster, a name or --dir replaces the argument NODE. Returns null if the user has given neither. */
async function clusterNamedIn(options: CliOptions, root: string) {
  const { cluster, args } = options;
  const at = cluster === 'add-node' ? 1 : 0;
  // The parser takes only a name that precedes the other arguments.
  const later = at > 0 ? selecting(args[at] ?? null, options) : null;
  const isNamed = options[GIVEN].has('dir') || selectionOf(options)?.names.length;
  const hasNode = parseServerAddress(args[at]?.split('@')[0] ?? '') ?? parseServerAddress(args.slice(at).join(':'));
  if (options.program.isShim || cluster === 'help' || (later === null && (!isNamed || hasNode))) return null;
  if (cluster === 'create') throw new UsageError('--cluster create needs the addresses of empty nodes');
  const { address, key } = await endpointOf(
    await resolveServer(null, later ?? options, root, { prefersCluster: true }),
  );
  return { key, args: args.toSpliced(at, later === null ? 0 : 1, formatAddress(address)) };
}

async function runCli(parsed: ParsedOptions<typeof OPTIONS>, terminal: Terminal, root: string): Promise<number> {
  const program = programOf(process.env);
  if (parsed.version) {
    const { server, version } = program.profile;
    terminal.print(program.isShim ? `${server}-cli ${version}` : `sextet ${SEXTET_VERSION}`);
    return 0;
  }
  const options = await withAddressOfNode(completeOptions(parsed), root);
  const cluster = options.cluster === null ? null : await clusterNamedIn(options, root);
  const destination = { ...(await destinationOf(options, root)), ...(cluster && { credentials: cluster.key }) };
  const settings = await runnerOptionsOf(options, destination, terminal);
  const { credentials } = settings;
  if (options.cluster !== null) {
    const args = await commandOf({ ...options, args: cluster?.args ?? options.args });
    return runClusterCommand(args, { options, program, terminal, credentials, isNamed: cluster !== null });
  }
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
