/**
 * Parses the command line of `sextet` and formats its help, both with commander. Nothing here prints or exits.
 *
 * A flag takes precedence over its environment variable. Commander's own `Option.env` is not used: it accepts an empty
 * variable as a value, and enables a boolean option for any value, including `SEXTET_JSON=no`.
 */
import { Command, CommanderError, Option, type ParseOptionsResult } from 'commander';
import { DeploymentFile } from './deployment/file.js';
import type { Project } from './deployment/project.js';
import { isNameAt, select } from './deployment/selection.js';
import {
  type Arguments,
  type OptionSpec,
  type OptionTable,
  optionsOf,
  type ParsedOptions,
  type Subcommand,
  UsageError,
} from '../terminal/subcommand.js';
import { SUBCOMMAND_GROUPS, SUBCOMMANDS } from './subcommands.js';

export type Invocation =
  | { readonly kind: 'run'; readonly command: Subcommand; readonly options: ParsedOptions<OptionTable> }
  | { readonly kind: 'help'; readonly text: string }
  | { readonly kind: 'version' };

/** Parses the arguments after `sextet`. Throws a UsageError if they are invalid. */
export function parseCommandLine(
  args: readonly string[],
  env: NodeJS.ProcessEnv,
  findProject: (command: Subcommand) => Project | null = () => null,
): Invocation {
  const [first = '--help', ...rest] = args;
  if (first === '--version' || first === '-v') return { kind: 'version' };
  if (first === '--help' || first === '-h' || first === 'help') {
    const topic = findSubcommand(rest[0]);
    return { kind: 'help', text: topic === undefined ? programHelp() : commandHelp(topic) };
  }
  const command = findSubcommand(first);
  if (command === undefined) {
    const suggestion = suggestCommand(first, [...SUBCOMMANDS.map(({ name }) => name), 'help']);
    throw new UsageError(`unknown command '${withoutValue(first)}'${suggestion}`);
  }
  const project = 'dir' in command.options ? findProject(command) : null;
  const file = project && parseFile(project);
  const line = readArguments(command, rest, file instanceof DeploymentFile ? file.names : null);
  const plain = optionsOf(command.options, line, env);
  if (line.flags.has('--help')) return { kind: 'help', text: commandHelp(command) };
  // Without the file's names, the arguments cannot be checked.
  if (!(file instanceof UsageError)) command.checkArgs?.(line.args);
  if (project === null) return { kind: 'run', command, options: plain };
  return { kind: 'run', command, options: select(command, project.folder, file, line, env) };
}

function parseFile({ text, folder }: Project): DeploymentFile | UsageError | null {
  try {
    return text === null ? null : new DeploymentFile(text, folder);
  } catch (error) {
    if (error instanceof UsageError) return error;
    throw error;
  }
}

export function findSubcommand(name: string | undefined): Subcommand | undefined {
  return SUBCOMMANDS.find((command) => command.name === name);
}

/** Parses the arguments after the name of a subcommand. Throws a UsageError if they are invalid. */
export function parseOptions<Table extends OptionTable>(
  command: Subcommand<Table>,
  args: readonly string[],
  env: NodeJS.ProcessEnv,
): ParsedOptions<Table> {
  return optionsOf(command.options, readArguments(command, args, null), env);
}

function readArguments(
  command: Subcommand,
  words: readonly string[],
  deployments: readonly string[] | null,
): Arguments {
  const parser = createParser(command);
  const flags = new Map<string, string[]>();
  for (const option of parser.options) {
    const name = `--${option.name()}`;
    parser.on(`option:${option.name()}`, (value = 'yes') => flags.set(name, [...(flags.get(name) ?? []), value]));
  }
  const names: string[] = [];
  const takeName = (all: readonly string[], i: number): boolean =>
    deployments !== null && isNameAt(command, deployments, all, i) && names.push(all[i] ?? '') > 0;
  try {
    const { passesThrough } = command;
    parser.parse(passesThrough ? withEndOfOptions(command, words, parser.options, takeName) : words, { from: 'user' });
  } catch (error) {
    throw error instanceof CommanderError ? new UsageError(error.message.replace(/^error: /, '')) : error;
  }
  const args = parser.args.filter((_, i, all) => command.passesThrough || !takeName(all, i));
  return { flags, names, args };
}

/**
 * Inserts `--` before the command to pass through. It also joins each option with its value, so that a value may
 * start with `-`, as in redis-cli.
 */
function withEndOfOptions(
  command: Subcommand,
  args: readonly string[],
  options: readonly Option[],
  takeName: (args: readonly string[], i: number) => boolean,
): string[] {
  const result: string[] = [];
  const positional: string[] = [];
  for (let i = 0; i < args.length; i++) {
    const word = args[i] ?? '';
    const arg = (word.startsWith('-') ? command.aliases?.get(word) : command.asOption?.(word, result)) ?? word;
    if (arg === '--') return [...result, '--', ...positional, ...args.slice(i + 1)];
    if (!arg.startsWith('-')) {
      if (positional.length === 0 && takeName(args, i)) continue;
      if (!command.mixesArgs?.(result)) return [...result, '--', ...args.slice(i)];
      positional.push(arg);
      continue;
    }
    const replacement = command.replacements?.get(arg);
    if (replacement) throw new UsageError(`${arg} is not available; use ${replacement}`);
    const option = options.find(({ short, long }) => short === arg || long === arg);
    const name = option?.long ?? arg;
    if (option?.required && i + 1 === args.length) return [...result, name]; // commander reports the missing value
    result.push(option?.required ? `${name}=${args[++i]}` : name);
  }
  return positional.length > 0 ? [...result, '--', ...positional] : result;
}

/**
 * A commander `Command` that rejects arguments that commander would misinterpret. For example, `--dir --detach` is a
 * missing value and not a directory named "--detach", and `-1` is an unknown option and not a file name.
 */
class StrictCommand extends Command {
  override parseOptions(args: string[]): ParseOptionsResult {
    for (let i = 0; i < args.length && args[i] !== '--'; i++) {
      const arg = args[i] ?? '';
      const name = withoutValue(arg);
      const option = this.options.find(({ long }) => long === name);
      if (/^-[\d.]/.test(arg)) this.error(`unknown option '${name}'`);
      if (option?.required === false && name !== arg) this.error(`option '${name}' does not take a value`);
      if (option?.required && name === arg && /^-./s.test(args[++i] ?? ''))
        this.error(`option '${option.flags}' argument missing; use ${name}=VALUE for a value that starts with '-'`);
    }
    const { operands, unknown } = super.parseOptions(args);
    return { operands, unknown: unknown.map(withoutValue) };
  }
}

/** Reduces `--name=value` to `--name`, so that the error for a misspelled `--password` does not print the password. */
function withoutValue(arg: string): string {
  return arg.replace(/^(-[^=]+)=.*/s, '$1');
}

function createParser(command: Subcommand): Command {
  const parser = new StrictCommand(`sextet ${command.name}`)
    .usage(`[options] ${command.args ?? ''}`.trimEnd())
    .description(command.description)
    .allowExcessArguments(command.args !== undefined)
    .helpOption(false)
    .exitOverride()
    .configureOutput({ outputError: () => {} });
  for (const spec of Object.values(command.options))
    parser.addOption(new Option(spec.flags, describeOption(spec)).helpGroup(`${spec.group ?? 'Options'}:`));
  // --help is declared as an ordinary option, because commander's built-in help option would hide errors in the other
  // arguments.
  const isShortFlagTaken = parser.options.some(({ short }) => short === '-h');
  return parser.option(isShortFlagTaken ? '--help' : '-h, --help', 'show this help');
}

function describeOption({ description, defaultText, env }: OptionSpec<unknown>): string {
  const details = [defaultText && `default: ${defaultText}`, env && `env: ${env}`].filter(Boolean);
  return details.length === 0 ? description : `${description} (${details.join(', ')})`;
}

function commandHelp(command: Subcommand): string {
  const examples = command.examples.map((example) => `  sextet ${example}`);
  return `${createParser(command).helpInformation()}\nExamples:\n${examples.join('\n')}`;
}

function programHelp(): string {
  const program = new Command('sextet')
    .usage('<command> [options]')
    .description('Run, inspect and simulate Redis clusters. To replace a Docker cluster, start with "up" or "exec".')
    .option('-v, --version', 'show the version')
    .helpOption('-h, --help', 'show this help');
  for (const [title, commands] of SUBCOMMAND_GROUPS) {
    program.commandsGroup(`${title}:`);
    for (const { name, summary } of commands) program.command(name).summary(summary);
  }
  program.helpCommand('help [command]', 'show the options and examples of a command');
  return program.helpInformation().trimEnd();
}

/** The names that other tools have for our subcommands. */
const SYNONYMS: Readonly<Record<string, readonly string[]>> = {
  up: ['start', 'restart', 'create', 'serve', 'server'],
  down: ['stop', 'shutdown', 'kill'],
  status: ['ps', 'info'],
  ls: ['list'],
  exec: ['run'],
  cli: ['connect', 'shell', 'repl', 'redis-cli'],
  doctor: ['check', 'fix'],
  rebalance: ['reshard'],
  'remove-node': ['del-node'],
  '--version': ['version'],
};

/** Returns a line to append to the error, in the form that commander uses for options, or ''. */
function suggestCommand(typed: string, names: readonly string[]): string {
  const word = typed.toLowerCase();
  const meant = names.includes(word) ? word : Object.keys(SYNONYMS).find((name) => SYNONYMS[name]?.includes(word));
  if (meant !== undefined) return `\n(Did you mean ${meant}?)`;
  if (word.startsWith('-')) return '';
  // Commander offers its search for similar names only through this error.
  const program = new Command()
    .helpCommand(false)
    .exitOverride()
    .configureOutput({ outputError: () => {} });
  for (const name of names) program.command(name);
  try {
    program.parse([word], { from: 'user' });
    return '';
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    return /\n\(Did you mean .*\)$/.exec(error.message)?.[0] ?? '';
  }
}
