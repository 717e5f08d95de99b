/**
 * The entry point of dist/client.cjs. Scripts call the redis-cli shim in loops, so its usual command lines run from
 * this small bundle, without commander and the other subcommands. Bypassing the loader and its code cache
 * saves no time.
 */
import { DEFAULT_PORTS } from '../deploy/defaults.js';
import { saveCodeCache } from '../server/bundle/api.js';
import { LOCALHOST } from '../deploy/ports.js';
import { credentialsOf } from '../terminal/endpoints.js';
import { runProgram } from '../terminal/run-program.js';
import { requireAddress } from '../terminal/server-url.js';
import { GIVEN, type ParsedOptions, UsageError } from '../terminal/subcommand.js';
import { restoreBytes } from './argument-bytes.js';
import { runMode } from './modes.js';
import { type CliOptions, OPTIONS } from './options.js';
import { completeOptions, type Destination, runnerOptionsOf } from './settings.js';
import { FLAGS, nameOf, translateArguments } from './shim-arguments.js';

const NEED_ALL_TOOLS = ['--cluster', '--url', '--dir', '--version'];

/** Returns false, without any effect, if dist/cli.cjs must run the command line or report its error. */
export function main(): boolean {
  const args = process.argv.slice(3);
  const options = parse(args);
  if (options === null) return false;
  saveCodeCache('started');
  void runProgram({ args, name: 'sextet', helpArgs: 'cli --help', usageExitCode: 1 }, async (terminal) =>
    runMode(options, await runnerOptionsOf(options, destinationOf(options), terminal), terminal),
  );
  return true;
}

function parse(args: readonly string[]): CliOptions | null {
  try {
    const { options, command } = translateArguments(restoreBytes(args), process.env);
    const given = new Map<string, string[]>();
    for (const option of options) {
      const name = nameOf(option);
      const flag = FLAGS.get(name);
      if (flag?.long !== name || flag.hasValue === (name === option) || NEED_ALL_TOOLS.includes(name)) return null;
      given.set(flag.key, [flag.hasValue ? option.slice(name.length + 1) : 'yes']);
    }
    const values = Object.entries(OPTIONS).map(([key, spec]) => [key, spec.parse(given.get(key) ?? [])]);
    const parsed: ParsedOptions<typeof OPTIONS> = {
      ...Object.fromEntries(values),
      args: command,
      [GIVEN]: new Set(given.keys()),
    };
    return completeOptions(parsed);
  } catch (error) {
    if (error instanceof UsageError) return null;
    throw error;
  }
}

function destinationOf(options: CliOptions): Destination {
  const { socket, host, database, followsRedirects } = options;
  const port = options.port ?? DEFAULT_PORTS.standalone;
  const tcpAddress = host === null ? { host: LOCALHOST, port } : requireAddress(`${host}:${port}`);
  return {
    address: socket === null ? tcpAddress : { path: socket },
    credentials: credentialsOf(options),
    database: database ?? 0,
    followsRedirects,
    hasPasswordInUrl: false,
  };
}
