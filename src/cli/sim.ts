/**
 * `sextet sim`: runs seeded cluster simulations with injected faults and checks their invariants. It also prints the
 * trace of a single seed, a named scenario (`sim story`) or a lab link.
 */
import { describeFaults, type RunResult, type RunOptions, run } from '../sim/run.js';
import { KNOWN_BUGS, type Scenario, SCENARIOS, traceScenario } from '../sim/scenarios/table.js';
import { NODE_TIMEOUT_MS, USUAL, usualFor } from '../sim/setting.js';
import { shrink } from '../sim/shrink.js';
import { MAX_NODES } from './common-options.js';
import { runCopySeeds } from './copy/sim.js';
import { runSentinelSeeds } from './sentinel/sim.js';
import {
  flagOption,
  integerOption,
  type ParsedOptions,
  type Subcommand,
  UsageError,
  withDefault,
} from './subcommand.js';
import { isLink, replayLink } from './sim-link.js';
import type { Terminal } from './terminal.js';

const PROGRESS_EVERY = 50;
const LAST_LINES = 60;
const MINUTE = 60_000;
/** The minimum number of primaries for failover. With fewer, one failure leaves no majority. */
const MIN_PRIMARIES = 3;

/** Seeds are 32-bit integers. */
const MAX_SEED = 0xffff_ffff;
const FIRST_SEED = 1;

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
  seeds: withDefault(
    integerOption('--seeds <n>', 'number of seeds to run', { min: 1, max: MAX_SEED, env: 'SEXTET_SEEDS' }),
    200,
  ),
  from: integerOption('--from <seed>', 'first seed', { min: 0, max: MAX_SEED, defaultText: `${FIRST_SEED}` }),
  seed: integerOption('--seed <seed>', 'run only this seed and print its trace', { min: 0, max: MAX_SEED }),
  minutes: integerOption('--minutes <n>', 'virtual minutes during which faults are injected', {
    min: 1,
    max: 24 * 60,
    defaultText: `${USUAL.chaosMs / 1000} seconds`,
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

export async function runSim(options: SimOptions, terminal: Terminal): Promise<number> {
  const { args, seed, from, minutes, seeds } = options;
  const [arg, name, ...more] = args;
  if (options.sentinel && options.copy) throw new UsageError('--sentinel and --copy cannot be used together');
  if (options.sentinel || options.copy) {
    const [flag, runRange] = options.copy ? ['--copy', runCopySeeds] : ['--sentinel', runSentinelSeeds];
    if (arg !== undefined || options.nodes !== null || options.replicas !== null || (seed !== null && from !== null))
      throw new UsageError(`${flag} takes only --minutes, and either --seed or --seeds with --from`);
    const chaosMs = minutes === null ? null : minutes * MINUTE;
    return runRange({ seed, from: from ?? FIRST_SEED, count: seeds, chaosMs }, terminal);
  }
  if (arg !== undefined && isLink(arg)) return replayLink(linkArgument(options), terminal);
  if (arg !== undefined && arg !== 'story') throw new UsageError(describeUnknownArgument(arg));
  if (more.length > 0) throw new UsageError(`expected one scenario, got the extra argument "${more.join(' ')}"`);
  if (arg === 'story') {
    const extra = [['seed', seed] as const, ['from', from] as const, ['minutes', minutes] as const];
    for (const [option, value] of extra)
      if (value !== null) throw new UsageError(`--${option} cannot be used with "sim story"`);
    return runNamedScenario(name, terminal);
  }
  const optionsFor = optionsOf(options);
  if (seed !== null && from !== null) throw new UsageError('--seed and --from cannot be used together');
  if (seed !== null) return traceSeed({ ...optionsFor(seed), isTraced: true }, terminal);
  const plan = { optionsFor, commandFor: (one: number) => `${terminal.program} ${commandFor(one, options)}` };
  return runSeeds(plan, from ?? FIRST_SEED, seeds, terminal);
}

/**
 * Returns the link argument. A link fully defines its simulation, so combining it with --seed, --from or --minutes is a
 * usage error.
 */
function linkArgument({ args, seed, from, minutes }: SimOptions): string {
  const [link = '', ...more] = args;
  if (more.length > 0) throw new UsageError(`expected one link, got the extra argument "${more.join(' ')}"`);
  const given = Object.entries({ seed, from, minutes }).find(([, value]) => value !== null);
  if (given) throw new UsageError(`--${given[0]} cannot be used with a link`);
  return link;
}

/** Returns the `sextet` arguments that rerun one seed with the same options and print its full trace. */
export function commandFor(seed: number, options: Pick<SimOptions, 'nodes' | 'replicas' | 'minutes'>): string {
  const shape = (['nodes', 'replicas', 'minutes'] as const).filter((name) => options[name] !== null);
  return ['sim --seed', seed, ...shape.map((name) => `--${name} ${options[name]}`)].join(' ');
}

function describeUnknownArgument(arg: string): string {
  const isNumber = Number.isInteger(Number(arg));
  if (isNumber) return `unknown argument "${arg}"; to run one seed, use --seed ${arg}`;
  const isScenario = findScenario(arg) !== undefined;
  return `unknown argument "${arg}"${isScenario ? `; to run that scenario, use "sim story ${arg}"` : ''}`;
}

type OptionsFor = (seed: number) => RunOptions;

interface Plan {
  readonly optionsFor: OptionsFor;
  readonly commandFor: (seed: number) => string;
}

/**
 * Returns a function that builds the simulation options for a seed. Options that the user did not give are derived from
 * the seed.
 */
function optionsOf({ nodes, replicas, minutes }: SimOptions): OptionsFor {
  const fixedShape = nodes === null ? null : shapeOf(nodes, replicas ?? USUAL.replicasEach);
  return (seed) => {
    const defaults = usualFor(seed);
    const { primaries, replicasEach } = fixedShape ?? { ...defaults, replicasEach: replicas ?? defaults.replicasEach };
    const chaosMs = minutes === null ? defaults.chaosMs : minutes * MINUTE;
    return { seed, primaries, replicasEach, chaosMs, isTraced: false };
  };
}

function shapeOf(nodes: number, replicasEach: number): Pick<RunOptions, 'primaries' | 'replicasEach'> {
  const each = 1 + replicasEach;
  const primaries = nodes / each;
  if (Number.isInteger(primaries) && primaries >= MIN_PRIMARIES) return { primaries, replicasEach };
  const next = Math.max(MIN_PRIMARIES, Math.ceil(primaries)) * each;
  const share = replicasEach === 1 ? 'a replica' : `${replicasEach} replicas`;
  throw new UsageError(`${nodes} nodes cannot form three or more primaries with ${share} each; try --nodes ${next}`);
}

function runSeeds(plan: Plan, from: number, count: number, terminal: Terminal): number {
  if (from + count - 1 > MAX_SEED) throw new UsageError(`the range of seeds exceeds the maximum seed, ${MAX_SEED}`);
  const failed: number[] = [];
  const sums = { virtualMs: 0, acknowledged: 0, replicated: 0, excused: 0 };
  for (let seed = from; seed < from + count && !terminal.isStdoutClosed; seed++) {
    const options = plan.optionsFor(seed);
    const outcome = run(options);
    sums.virtualMs += outcome.virtualMs;
    sums.acknowledged += outcome.writes.acknowledged;
    sums.replicated += outcome.writes.replicated;
    sums.excused += outcome.writes.excused;
    if (outcome.violation !== null) {
      failed.push(seed);
      report(shrink(options, outcome), options, terminal);
      terminal.print(`full trace with all faults: ${plan.commandFor(seed)}\n`);
    }
    if ((seed - from + 1) % PROGRESS_EVERY === 0) terminal.printError(`${seed - from + 1} of ${count} seeds`);
  }
  const minutes = (sums.virtualMs / MINUTE).toFixed(1);
  terminal.print(
    `${seedsOf(count)}, ${minutes} minutes of virtual time, node timeout ${NODE_TIMEOUT_MS} ms: ` +
      `${sums.acknowledged} writes acknowledged, ${sums.replicated} of them on all replicas, ${sums.excused} lost as ` +
      `asynchronous replication allows, ${seedsOf(failed.length)} failed${failed.length > 0 ? ': ' : ''}` +
      failed.join(' '),
  );
  return failed.length === 0 ? 0 : 1;
}

function seedsOf(count: number): string {
  return count === 1 ? '1 seed' : `${count} seeds`;
}

/** Prints the violated invariant, the minimized list of faults, and the end of the trace. */
function report({ seed, faults }: RunResult, options: RunOptions, terminal: Terminal): void {
  const traced = run({ ...options, seed, faults, isTraced: true });
  terminal.print(`seed ${seed}: ${describeViolation(traced)}`);
  terminal.print(`minimal faults:\n${describeFaults(faults).join('\n')}`);
  terminal.print(`end of the trace:\n${traced.trace.slice(-LAST_LINES).join('\n')}`);
}

function traceSeed(options: RunOptions, terminal: Terminal): number {
  const outcome = run(options);
  terminal.print(outcome.trace.join('\n'));
  terminal.print(`\nseed ${outcome.seed}: ${describeViolation(outcome)} (checksum ${outcome.checksum})`);
  return outcome.violation === null ? 0 : 1;
}

function describeViolation({ violation }: RunResult): string {
  return violation === null ? 'all invariants hold' : `invariant ${violation.invariant} violated: ${violation.message}`;
}

function runNamedScenario(name: string | undefined, terminal: Terminal): number {
  if (name === undefined) {
    terminal.print(`Scenarios:\n${listOf(SCENARIOS)}\n\nScenarios that replay known bugs of other implementations:`);
    terminal.print(`${listOf(KNOWN_BUGS)}\n\nTo run one: "${terminal.program} sim story failover"`);
    return 0;
  }
  const scenario = findScenario(name);
  if (scenario === undefined) throw new UsageError(`unknown scenario "${name}"; run "sim story" to list them`);
  const { lines, isBroken } = traceScenario(scenario);
  terminal.print(lines.join('\n'));
  return isBroken ? 1 : 0;
}

function findScenario(name: string): Scenario | undefined {
  return [...SCENARIOS, ...KNOWN_BUGS].find((one) => one.name === name);
}

function listOf(scenarios: readonly Scenario[]): string {
  return scenarios.map(({ name, title }) => `  ${name.padEnd(18)} ${title}`).join('\n');
}
