/** Runs what the options of `sextet cli` ask for: a mode such as --scan, one command, or the commands on stdin. */
import { readFileSync } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { splitArguments } from '../base/quoting.js';
import { ConnectError, ConnectionLostError } from './session/reply-stream.js';
import { withFile } from '../system/user-error.js';
import { UsageError } from '../terminal/subcommand.js';
import type { Terminal } from '../terminal/terminal.js';
import { bytesOf } from './argument-bytes.js';
import { runPipe, runScan, type Scan } from './bulk.js';
import { CommandRunner, type RunnerOptions } from './command-runner.js';
import { History } from './history.js';
import { reportHotKeys, reportKeySizes, reportKeyStats } from './key-reports.js';
import { runIntrinsicLatency, runLatency, runLatencyDistribution } from './latency.js';
import { LineEditor } from './line-editor.js';
import { type CliOptions, type Mode, modesOf } from './options.js';
import { cannotConnect } from './program.js';
import { runPrompt, runScript } from './repl.js';
import { runReplica, runSnapshot } from './snapshot.js';
import { runStat } from './stat.js';

const RUNNERS: Record<Mode, (runner: CommandRunner, options: CliOptions) => Promise<number>> = {
  latency: (runner, options) => runLatency(runner, options.latencyHistory),
  latencyDist: runLatencyDistribution,
  replica: (runner, { program }) => runReplica(runner, program.words.primary),
  rdb: (runner, { rdb, functionsRdb }) => runSnapshot(runner, (rdb ?? functionsRdb) as string, rdb === null),
  pipe: async (runner, { pipeTimeoutS }) => {
    try {
      const routed = await runner.deployment?.pipe(runner.terminal, process.stdin, pipeTimeoutS);
      return routed ?? (await runPipe(runner, process.stdin, pipeTimeoutS));
    } finally {
      process.stdin.destroy();
    }
  },
  bigkeys: (runner, options) => reportKeySizes({ runner, options, scan: scanOf(runner, options) }, 'length'),
  memkeys: (runner, options) => reportKeySizes({ runner, options, scan: scanOf(runner, options) }, 'memory'),
  keystats: (runner, options) => reportKeyStats({ runner, options, scan: scanOf(runner, options) }),
  hotkeys: (runner, options) => reportHotKeys({ runner, options, scan: scanOf(runner, options) }),
  stat: runStat,
  scan: (runner, options) => runScan(runner, scanOf(runner, options), options.program.isShim),
  intrinsicLatencyS: async ({ terminal }, options) => runIntrinsicLatency(terminal, options.intrinsicLatencyS ?? 0),
};

class QuotingError extends UsageError {}

export async function runMode(options: CliOptions, settings: RunnerOptions, terminal: Terminal): Promise<number> {
  const { program } = options;
  const runner = new CommandRunner(settings, terminal);
  const [mode] = modesOf(options);
  if (mode !== undefined && options.args.length > 0)
    terminal.printError('Warning: this mode runs no command. Everything from the first non-option on is ignored.');
  try {
    return await (mode === undefined ? runCommands : RUNNERS[mode])(runner, options);
  } catch (error) {
    if (!program.isShim) throw error;
    if (error instanceof ConnectError) terminal.printError(cannotConnect(program, error.server, error.reason));
    else if (error instanceof ConnectionLostError) terminal.printError(`Error: ${error.message}`);
    else if (error instanceof QuotingError && mode === undefined) terminal.print(error.message);
    else throw error;
    return 1;
  } finally {
    runner.disconnect();
    // A pipe that has been read from keeps the process alive until its writer closes it.
    if (options.askpass) process.stdin.destroy();
  }
}

async function runCommands(runner: CommandRunner, options: CliOptions): Promise<number> {
  const { terminal } = runner;
  if (options.ldb || options.ldbSync) {
    // Each restart reads the file again, so that it runs the user's corrections.
    runner.restart = async () => runner.debug(await commandOf(options), options.ldbSync ? 'sync' : 'yes');
    if (!(await runner.restart())) return 1;
    if (!runner.session.isDebugging) return 0;
  } else {
    const command = await commandOf(options);
    if (command.length > 0) return (await runner.run(command, options.times)) ? 0 : 1;
  }
  if (!process.stdin.isTTY) return runScript(runner, process.stdin);
  const streams = { input: process.stdin, output: terminal.isTTY ? process.stdout : process.stderr };
  return runPrompt(runner, new LineEditor(streams, terminal, new History(process.env), () => runner.docs));
}

function scanOf(runner: CommandRunner, options: CliOptions): Scan {
  const { pattern, quotedPattern, count, cursor, program } = options;
  const match = quotedPattern === null ? pattern && bytesOf(pattern) : unquote(quotedPattern);
  // With -i, the size of a page sets the rate. With a number of samples, one key may take long.
  const isPaced = options.intervalS > 0 || (options.memkeysSamples ?? options.keystatsSamples) !== null;
  return {
    cursor,
    filters: match === null ? [] : ['MATCH', match],
    count: count ?? (isPaced ? program.scanCount : 'large'),
    // A script for redis-cli scans each node itself, and a cursor belongs to one node.
    coversCluster: runner.options.followsRedirects && !program.isShim && cursor === null,
  };
}

function unquote(text: string): Buffer {
  const [bytes, more] = splitArguments(bytesOf(text)) ?? [];
  if (bytes === undefined || more) throw new QuotingError('Invalid quoted string');
  return bytes;
}

export async function commandOf({
  args,
  script,
  lastArgFromStdin,
  stdinTag,
  quotedInput,
}: CliOptions): Promise<Buffer[]> {
  if (args.length === 0 && script === null) return [];
  const words = args.map((word) => (quotedInput ? unquote(word) : bytesOf(word)));
  if (stdinTag !== null) words[args.indexOf(stdinTag)] = await buffer(process.stdin);
  const last = lastArgFromStdin ? [await buffer(process.stdin)] : [];
  if (script === null) return [...words, ...last];
  const keyCount = args.includes(',') ? args.indexOf(',') : args.length;
  const source = withFile(script, () => readFileSync(script));
  const code = source.toString('hex', 0, 3) === 'efbbbf' ? source.subarray(3) : source;
  return [Buffer.from('EVAL'), code, Buffer.from(String(keyCount)), ...words.toSpliced(keyCount, 1), ...last];
}
