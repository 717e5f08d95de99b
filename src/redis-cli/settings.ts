/** Derives the settings of a connection and of its output from the options of `sextet cli` and the environment. */
import { setDefaultResultOrder } from 'node:dns';
import { connect } from 'node:net';
import { parseServerAddress } from '../parsers/address.js';
import { answersPing } from '../server/net/ping.js';
import type { OutputFormat } from './session/format-reply.js';
import type { ServerAddress } from '../client/client-host.js';
import { usesTls } from '../terminal/endpoints.js';
import { GIVEN, type ParsedOptions, UsageError } from '../terminal/subcommand.js';
import type { Terminal } from '../terminal/terminal.js';
import type { RunnerOptions } from './command-runner.js';
import { readPassword } from './line-editor.js';
import { type CliOptions, checkCombination, FORMATS, MAX_SECONDS, type OPTIONS } from './options.js';
import { programOf } from './program.js';

export interface Destination
  extends Pick<RunnerOptions, 'address' | 'credentials' | 'database' | 'followsRedirects' | 'openDeployment'> {
  readonly hasPasswordInUrl: boolean;
}

/** Validates the options, and merges all sources of the password into `password`. */
export function completeOptions(parsed: ParsedOptions<typeof OPTIONS>): CliOptions {
  const program = programOf(process.env);
  const given = new Set([...parsed[GIVEN]].map((name) => (name === 'pass' ? 'password' : name)));
  const inVariable = (program.isValkey && process.env.VALKEYCLI_AUTH) || process.env.REDISCLI_AUTH || null;
  const password = given.has('password') ? (parsed.pass ?? parsed.password) : inVariable;
  const options = { ...parsed, program, password, [GIVEN]: given };
  checkCombination(options);
  return options;
}

export async function runnerOptionsOf(
  options: CliOptions,
  { credentials, hasPasswordInUrl, ...destination }: Destination,
  terminal: Terminal,
): Promise<RunnerOptions> {
  if (!options.noAuthWarning && (options[GIVEN].has('password') || hasPasswordInUrl))
    terminal.printError(options.program.passwordWarning);
  if (options.socket !== null && credentials.tls !== null) throw new UsageError('a Unix socket cannot use TLS');
  if (options.ipv4 || options.ipv6) setDefaultResultOrder(options.ipv4 ? 'ipv4first' : 'ipv6first');
  return {
    ...options,
    ...destination,
    credentials: {
      ...credentials,
      ...(options.askpass && { password: await readPassword(process.stdin, process.stderr) }),
      ...((await ignoresInsecure(options, destination.address)) && { tls: null }),
    },
    resp3: options.resp3 ? 'required' : (options.json || options.quotedJson) && !options.resp2 ? 'preferred' : 'no',
    format: formatOf(options, terminal),
    delimiters: { element: options.elementDelimiter ?? '\n', reply: options.replyDelimiter ?? '\n' },
    showsPushes: options.pushes?.startsWith('y') ?? null,
    connection: { connectTimeoutMs: (options.connectTimeoutS || MAX_SECONDS) * 1000 },
    intervalMs: options.intervalS * 1000,
    showsRedirects: options.args.length === 0 && options.script === null,
  };
}

/**
 * redis-cli ignores --insecure without --tls, but scripts for sextet rely on it to imply TLS. The shim serves both, and
 * drops TLS only for a server that answers in plaintext. A user who names a certificate always gets TLS, because an
 * impostor could otherwise obtain the password.
 */
async function ignoresInsecure(options: CliOptions, address: ServerAddress): Promise<boolean> {
  const { program, insecure, url, cluster, args } = options;
  if (!program.isShim || !insecure || usesTls({ ...options, insecure: false }) || /^rediss/i.test(url ?? ''))
    return false;
  const server = cluster === null ? address : (parseServerAddress(args[0] ?? '') ?? parseServerAddress(args.join(':')));
  return server !== null && answersPing(connect(server));
}

function formatOf(options: CliOptions, terminal: Terminal): OutputFormat {
  const isTTY = terminal.isTTY || (options.program.isShim && process.env.FAKETTY !== undefined);
  return [...options[GIVEN]].flatMap((name) => FORMATS.get(name) ?? []).at(-1) ?? (isTTY ? 'terminal' : 'raw');
}
