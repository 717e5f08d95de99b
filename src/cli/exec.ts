/**
 * `sextet exec`: runs a command with a temporary server or cluster. The servers run in this process with their files in
 * memory, so nothing is left behind even if the process is killed.
 */
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { constants, tmpdir } from 'node:os';
import { join } from 'node:path';
import spawn from 'cross-spawn';
import { environmentOf } from '../embed/environment.js';
import type * as api from '../embed/public.js';
import { isCode } from '../tools/cluster-directory.js';
import { UserError } from '../tools/user-error.js';
import { COMPAT_OPTION, CONFIG_OPTION, MAX_NODES, MODULES_OPTION, PORT_RANGE } from './common-options.js';
import {
  choiceOption,
  flagOption,
  integerOption,
  type ParsedOptions,
  type Subcommand,
  stringOption,
  UsageError,
} from './subcommand.js';
import type { Terminal } from './terminal.js';

const OPTIONS = {
  cluster: flagOption('--cluster', 'start a cluster instead of one server'),
  primaries: integerOption('--primaries <n>', 'primaries in the cluster', { min: 1, max: MAX_NODES, defaultText: '3' }),
  replicas: integerOption('--replicas <n>', 'replicas per primary in the cluster', {
    min: 0,
    max: 100,
    defaultText: '0',
  }),
  port: integerOption('--port <port>', 'port of the server or of the first node', {
    ...PORT_RANGE,
    defaultText: 'a free port',
  }),
  password: stringOption('--password <password>', 'require this password'),
  tls: flagOption('--tls', 'accept only TLS connections, with a generated certificate'),
  clock: choiceOption('--clock <clock>', 'with manual, only SEXTET ADVANCE moves the time', ['real', 'manual'], {
    defaultText: 'real',
  }),
  compat: COMPAT_OPTION,
  modules: MODULES_OPTION,
  rdb: stringOption('--rdb <file>', 'load the keys of this RDB file; the file is not changed'),
  settings: CONFIG_OPTION,
};

type ExecOptions = ParsedOptions<typeof OPTIONS>;

export const execCommand: Subcommand<typeof OPTIONS> = {
  name: 'exec',
  args: '[--] <command> [arg...]',
  passesThrough: true,
  summary: 'run a command with a temporary server or cluster',
  description:
    'Start a server or a cluster on free ports, run a command with REDIS_URL set, and exit with its exit code. The ' +
    'servers accept the SEXTET command, which controls their clock and injects faults.',
  options: OPTIONS,
  examples: [
    'exec -- pytest',
    'exec --cluster --replicas 1 -- go test ./...',
    'exec --clock manual --compat redis-8 -- mvn test',
  ],
  run: runExec,
};

/** The exit codes of a POSIX shell. */
const EXIT = { notExecutable: 126, notFound: 127, signalBase: 128 };

async function runExec(options: ExecOptions, terminal: Terminal, root: string): Promise<number> {
  const [program, ...args] = options.args;
  if (!program) throw new UsageError('expected a command to run, such as "sextet exec -- pytest"');
  if (!options.cluster && (options.primaries ?? options.replicas) !== null)
    throw new UsageError('--primaries and --replicas need --cluster');
  const target = await start(options, root);
  const tlsDir = target.tls && mkdtempSync(join(tmpdir(), 'sextet-exec-'));
  try {
    const variables = environmentOf(target);
    if (tlsDir && target.tls) {
      variables.REDIS_CA_FILE = join(tlsDir, 'ca.crt');
      writeFileSync(variables.REDIS_CA_FILE, target.tls.ca);
    }
    return await runChild(program, args, variables, terminal);
  } finally {
    if (tlsDir) rmSync(tlsDir, { recursive: true, force: true });
    await target.close();
  }
}

async function start(options: ExecOptions, root: string): Promise<api.Server | api.Cluster> {
  // The server has a bundle of its own, with a code cache.
  const { startServer, startCluster, SextetError }: typeof api = createRequire(join(root, 'package.json'))(
    './lib/sextet.cjs',
  );
  const { cluster, settings, compat, args, ...others } = options;
  const config: Record<string, string[]> = compat === null ? {} : { compat: [compat] };
  for (const [name, value] of settings)
    config[name] = [...(Object.hasOwn(config, name) ? (config[name] ?? []) : []), value];
  const given = Object.fromEntries(Object.entries(others).filter(([, value]) => value !== null));
  try {
    return await (cluster ? startCluster : startServer)({ ...given, config, control: true });
  } catch (error) {
    throw error instanceof SextetError ? new UserError(error.message) : error;
  }
}

async function runChild(
  program: string,
  args: readonly string[],
  variables: Record<string, string>,
  terminal: Terminal,
): Promise<number> {
  // These may describe another server, and the command must not mix them with ours.
  const stale = { REDIS_PASSWORD: undefined, REDIS_CLUSTER_NODES: undefined, REDIS_CA_FILE: undefined };
  // A terminal sends Ctrl-C to the command as well. A second SIGINT would make a test runner skip its cleanup.
  const hasTerminal = process.stdin.isTTY || process.stderr.isTTY;
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const)
    process.on(signal, () => (signal === 'SIGINT' && hasTerminal) || child.kill(signal));
  // Without the handlers above, a signal right after the spawn would end this process and leave the command running.
  const child = spawn(program, args, { stdio: 'inherit', env: { ...process.env, ...stale, ...variables } });
  try {
    const [code, signal] = (await once(child, 'exit')) as [number | null, NodeJS.Signals];
    return code ?? EXIT.signalBase + constants.signals[signal];
  } catch (error) {
    const isMissing = isCode(error, 'ENOENT');
    terminal.printError(`sextet: Cannot run ${program}: ${isMissing ? 'command not found' : (error as Error).message}`);
    return isMissing ? EXIT.notFound : EXIT.notExecutable;
  }
}
