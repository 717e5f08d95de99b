/**
 * `sextet sim`: runs seeded cluster simulations with injected faults and checks their invariants. It also prints the
 * trace of a single seed, a named scenario (`sim story`) or a lab link.
 */
import { availableParallelism } from 'node:os';
import { MAX_NODES } from '../../deploy/spec.js';
import { CHAOS_MS } from '../../sim/durable/setting.js';
import { KNOWN_BUGS, type Scenario, SCENARIOS, traceScenario } from '../../sim/scenarios/table.js';
import { USUAL } from '../../sim/setting.js';
import { COMPAT_OPTION } from '../../terminal/common-options.js';
import { runSeedRange } from './range.js';
import { reportOn, type SeedSetting } from './simulations.js';
import {
  choiceOption,
  flagOption,
  GIVEN,
  integerOption,
  type ParsedOptions,
  stringOption,
  type Subcommand,
  UsageError,
  withDefault,
} from '../../terminal/subcommand.js';
import { isLink, replayLink } from './sim-link.js';
import type { Terminal } from '../../terminal/terminal.js';

const MINUTE = 60_000;
/** The minimum number of primaries for failover. With fewer, one failure leaves no majority. */
const MIN_PRIMARIES = 3;

/** Seeds are 32-bit integers. */
const MAX_SEED = 0xffff_ffff;
const FIRST_SEED = 1;
const MAX_JOBS = 1024;
/** The flags that select another simulation than that of a cluster. */
const KINDS = ['sentinel', 'copy', 'admin', 'proxy', 'search', 'durability'] as const;
/** Taking these from `SIMULATIONS.cluster` would make every subcommand load the simulator. A test compares the two. */
export const FEATURES = [
  'durability',
  'proxy',
  'search',
  'scripts',
  'expiry',
  'users',
  'newcomer',
  'follower',
  'mixed-migration',
  'storm',
  'young-cluster',
];

const OPTIONS = {
  nodes: integerOption('--nodes <n>', 'total number of nodes', {
    min: 1,
    max: MAX_NODES,
    defaultText: 'depends on the seed',
    env: 'SEXTET_NODES',
  }),
  replicas: integerOption('--replicas <n>', 'replicas per primary', {
    min: 0,
    max: MAX_NODES,
    defaultText: `${USUAL.replicasEach} with --nodes, otherwise depends on the seed`,
    env: 'SEXTET_REPLICAS',
  }),
  sentinel: flagOption('--sentinel', 'simulate a primary with replicas and sentinels instead of a cluster'),
  copy: flagOption('--copy', 'simulate "sextet copy" between two deployments instead of a cluster'),
  admin: flagOption('--admin', 'simulate add-node, remove-node, rebalance and failover, with a fault at any step'),
  proxy: flagOption('--proxy', 'simulate "sextet proxy" and its clients in front of a cluster'),
  search: flagOption('--search', 'simulate Search queries and index definitions in a cluster'),
  durability: choiceOption('--durability <mode>', 'simulate a cluster that must keep every acknowledged write', [
    'quorum',
  ]),
  with: stringOption(
    '--with <features>',
    `features of the cluster, separated by commas, or "none": ${FEATURES.join(', ')}`,
    {
      defaultText: 'depends on the seed',
    },
  ),
  compat: { ...COMPAT_OPTION, defaultText: 'depends on the seed' },
  seeds: withDefault(
    integerOption('--seeds <n>', 'number of seeds to run', { min: 1, max: MAX_SEED, env: 'SEXTET_SEEDS' }),
    200,
  ),
  from: integerOption('--from <seed>', 'first seed', { min: 0, max: MAX_SEED, defaultText: `${FIRST_SEED}` }),
  jobs: integerOption('--jobs <n>', 'number of seeds to run at a time', {
    min: 1,
    max: MAX_JOBS,
    defaultText: 'one per CPU core',
  }),
  seed: integerOption('--seed <seed>', 'run only this seed and print its trace', { min: 0, max: MAX_SEED }),
  minutes: integerOption('--minutes <n>', 'virtual minutes during which faults are injected', {
    min: 1,
    max: 24 * 60,
    defaultText: `${USUAL.chaosMs / 1000} seconds, or ${CHAOS_MS / 1000} with --durability`,
  }),
};

type SimOptions = ParsedOptions<typeof OPTIONS>;

export const simCommand: Subcommand<typeof OPTIONS> = {
  name: 'sim',
  args: '[story [name] | link]',
  summary: 'simulate clusters with injected faults and check invariants',
  description:
    'Simulate clusters with injected faults in virtual time and check their invariants. Each seed is one reproducible ' +
    'run. "sim story" lists named scenarios and "sim story <name>" runs one. A link from the lab is replayed as text. ' +
    'The exit code is 1 if an invariant is violated.',
  options: OPTIONS,
  examples: ['sim --seeds 50', 'sim --seed 4711', 'sim story failover'],
  run: runSim,
};

export async function runSim(options: SimOptions, terminal: Terminal, root: string): Promise<number> {
  const [arg, name, ...more] = options.args;
  if (arg === undefined) return runSeeds(options, terminal, root);
  if (isLink(arg)) {
    if (name !== undefined)
      throw new UsageError(`expected one link, got the extra argument "${[name, ...more].join(' ')}"`);
    refuseSeedOptions(options, 'a link');
    return replayLink(arg, terminal);
  }
  if (arg !== 'story') throw new UsageError(describeUnknownArgument(arg));
  if (more.length > 0) throw new UsageError(`expected one scenario, got the extra argument "${more.join(' ')}"`);
  refuseSeedOptions(options, '"sim story"');
  return runNamedScenario(name, terminal);
}

/** A link or a scenario fully defines its simulation, so no option applies. */
function refuseSeedOptions(options: SimOptions, what: string): void {
  const [name] = options[GIVEN];
  if (name !== undefined) throw new UsageError(`--${name} cannot be used with ${what}`);
}

async function runSeeds(options: SimOptions, terminal: Terminal, root: string): Promise<number> {
  const setting = settingOf(options);
  const { seed, seeds: count } = options;
  if (seed !== null) {
    for (const name of ['seeds', 'from', 'jobs'])
      if (options[GIVEN].has(name)) throw new UsageError(`--seed and --${name} cannot be used together`);
    const { text, hasFailed } = await reportOn(seed, setting, 'trace');
    terminal.print(text);
    return hasFailed ? 1 : 0;
  }
  const from = options.from ?? FIRST_SEED;
  if (from + count - 1 > MAX_SEED) throw new UsageError(`the range of seeds exceeds the maximum seed, ${MAX_SEED}`);
  const jobs = options.jobs ?? availableParallelism();
  const rerun = (one: number): string => `${terminal.program} ${commandFor(one, options)}`;
  return runSeedRange({ setting, from, count, jobs, commandFor: rerun }, terminal, root);
}

/** Returns the `sextet` arguments that rerun one seed with the same options and print its full trace. */
export function commandFor(seed: number, options: SimOptions): string {
  const kinds = KINDS.filter((kind) => options[kind] === true).map((kind) => `--${kind}`);
  const given = (['durability', 'nodes', 'replicas', 'minutes', 'compat', 'with'] as const).filter(
    (name) => options[name] !== null,
  );
  return ['sim', ...kinds, '--seed', seed, ...given.map((name) => `--${name} ${options[name]}`)].join(' ');
}

function describeUnknownArgument(arg: string): string {
  const isNumber = Number.isInteger(Number(arg));
  if (isNumber) return `unknown argument "${arg}"; to run one seed, use --seed ${arg}`;
  const isScenario = findScenario(arg) !== undefined;
  return `unknown argument "${arg}"${isScenario ? `; to run that scenario, use "sim story ${arg}"` : ''}`;
}

function settingOf(options: SimOptions): SeedSetting {
  const { nodes, replicas, minutes, compat } = options;
  const [kind, other] = KINDS.filter((one) => options[one]);
  if (other !== undefined) throw new UsageError(`--${kind} and --${other} cannot be used together`);
  if (kind !== undefined && (nodes !== null || replicas !== null))
    throw new UsageError(`--${nodes === null ? 'replicas' : 'nodes'} cannot be used with --${kind}`);
  return {
    kind: kind ?? 'cluster',
    ...(replicas !== null && { replicasEach: replicas }),
    ...(nodes !== null && shapeOf(nodes, replicas ?? USUAL.replicasEach)),
    ...(minutes !== null && { chaosMs: minutes * MINUTE }),
    ...(compat !== null && { compat }),
    ...(options.with !== null && { features: featuresOf(options.with, kind) }),
  };
}

function featuresOf(list: string, kind: string | undefined): string[] {
  if (kind === 'sentinel' || kind === 'copy' || kind === 'admin')
    throw new UsageError(`--with cannot be used with --${kind}`);
  const names = list === 'none' ? [] : list.split(',').map((name) => name.trim());
  const unknown = names.find((name) => !FEATURES.includes(name));
  if (unknown !== undefined)
    throw new UsageError(`unknown feature "${unknown}"; the features are ${FEATURES.join(', ')}`);
  return names;
}

function shapeOf(nodes: number, replicasEach: number): Pick<SeedSetting, 'primaries' | 'replicasEach'> {
  const each = 1 + replicasEach;
  const primaries = nodes / each;
  if (Number.isInteger(primaries) && primaries >= MIN_PRIMARIES) return { primaries, replicasEach };
  const next = Math.max(MIN_PRIMARIES, Math.ceil(primaries)) * each;
  const share = replicasEach === 1 ? 'a replica' : `${replicasEach} replicas`;
  throw new UsageError(`${nodes} nodes cannot form three or more primaries with ${share} each; try --nodes ${next}`);
}

const TRACE_LEGEND = `
Each line has the virtual time in seconds, the port of the node (or · for the simulator), and the event.
A port in angle quotes, such as ‹7002›, stands for the ID of that node.`;

function runNamedScenario(name: string | undefined, terminal: Terminal): number {
  if (name === undefined) {
    terminal.print(
      `Scenarios:\n${listOf(SCENARIOS)}\n\nScenarios that replay known bugs (redis-1799 is number 1799 in the tracker of Redis):`,
    );
    terminal.print(`${listOf(KNOWN_BUGS)}\n\nTo run one: "${terminal.program} sim story failover"`);
    return 0;
  }
  const scenario = findScenario(name);
  if (scenario === undefined) throw new UsageError(`unknown scenario "${name}"; run "sim story" to list them`);
  const { lines, isBroken } = traceScenario(scenario);
  const [title, ...trace] = lines;
  terminal.print([title, TRACE_LEGEND, ...trace].join('\n'));
  return isBroken ? 1 : 0;
}

function findScenario(name: string): Scenario | undefined {
  return [...SCENARIOS, ...KNOWN_BUGS].find((one) => one.name === name);
}

function listOf(scenarios: readonly Scenario[]): string {
  return scenarios.map(({ name, title }) => `  ${name.padEnd(20)} ${title}`).join('\n');
}
