/**
 * Types and helpers for declaring a `sextet` subcommand with its options and help text. To add a subcommand, export a
 * `Subcommand` from a new file, list it in src/cli/subcommands.ts and describe it in docs/reference/CLI.md.
 * src/cli/down.ts is the smallest example.
 */
import { UsageError } from '../base/user-error.js';
import type { Terminal } from './terminal.js';

export { UsageError };

export interface Subcommand<Table extends OptionTable = OptionTable> {
  readonly name: string;
  /**
   * The positional arguments as shown in the help. If this is set, the parser accepts any number of arguments and `run`
   * must validate them.
   */
  readonly args?: string;
  /**
   * If true, the first positional argument ends the options, because the rest is a command with options of its own.
   */
  readonly passesThrough?: boolean;
  /** With `passesThrough`, returns the option that a positional argument stands for, or null for the command. */
  asOption?(arg: string, optionsBefore: readonly string[]): string | null;
  /** With `passesThrough`, returns true if more options may follow a positional argument after all. */
  mixesArgs?(optionsBefore: readonly string[]): boolean;
  /** With `passesThrough`, other spellings of options. The help does not list them. */
  readonly aliases?: ReadonlyMap<string, string>;
  /** With `passesThrough`, the options of a similar program that this one lacks, and what to use instead. */
  readonly replacements?: ReadonlyMap<string, string>;
  /** Validates the positional arguments while the command line is parsed. Throws a UsageError. */
  checkArgs?(args: readonly string[]): void;
  /** A one-line description, shown in the command list of `sextet --help`. */
  readonly summary: string;
  readonly description: string;
  readonly options: Table;
  /** Example command lines for the help, without the leading `sextet`. */
  readonly examples: readonly string[];
  /** Runs the subcommand and resolves to its exit code. `root` is the root directory of this package. */
  run(options: ParsedOptions<Table>, terminal: Terminal, root: string): Promise<number>;
}

export type OptionTable = Readonly<Record<string, OptionSpec<unknown>>>;

/** The key for the names of the options on the command line, in its order. Variables and defaults do not count. */
export const GIVEN = Symbol('given');

/** The parsed value of each option in `Table`, plus the positional arguments. */
export type ParsedOptions<Table extends OptionTable> = {
  readonly [Key in keyof Table]: ReturnType<Table[Key]['parse']>;
} & { readonly args: readonly string[]; readonly [GIVEN]: ReadonlySet<string> };

export interface OptionSpec<Value> extends OptionDetails {
  /** The option's flags in commander syntax, such as `--detach` or `--port <port>`. */
  readonly flags: string;
  readonly description: string;
  /**
   * Parses the option. `values` has one string per occurrence, in command-line order. Throws a UsageError if a value is
   * invalid.
   */
  parse(values: readonly string[]): Value;
}

/** The values of each option that a source gives, by its long flag. */
export type Flags = ReadonlyMap<string, readonly string[]>;

/** A command line before its values are parsed. */
export interface Arguments {
  readonly flags: Flags;
  /** The deployments of sextet.toml that it names. They are not among `args`. */
  readonly names: readonly string[];
  readonly args: readonly string[];
}

export function flagOf({ flags }: Pick<OptionSpec<unknown>, 'flags'>): string {
  return /--[\w-]+/.exec(flags)?.[0] ?? flags;
}

/** Parses the values. An option that is not among the flags takes that of its environment variable. */
export function optionsOf<Table extends OptionTable>(
  table: Table,
  { flags, args }: Pick<Arguments, 'flags' | 'args'>,
  env: NodeJS.ProcessEnv,
): ParsedOptions<Table> {
  const valuesOf = (spec: OptionSpec<unknown>): readonly string[] => {
    const { env: variable, envDisabledBy = [] } = spec;
    const isEnvDisabled = variable === undefined || envDisabledBy.some((other) => flags.has(other));
    const fromEnv = isEnvDisabled ? undefined : env[variable];
    return flags.get(flagOf(spec)) ?? (fromEnv ? [fromEnv] : []);
  };
  const values = Object.entries(table).map(([key, spec]) => [key, spec.parse(valuesOf(spec))]);
  const keys = new Map(Object.entries(table).map(([key, spec]) => [flagOf(spec), key]));
  const given = [...flags.keys()].flatMap((flag) => keys.get(flag) ?? []);
  return { ...Object.fromEntries(values), args, [GIVEN]: new Set(given) };
}

/** Returns the same options with other details. */
export function withDetails<Table extends OptionTable>(
  table: Table,
  detailsOf: (spec: OptionSpec<unknown>) => OptionDetails,
): Table {
  return Object.fromEntries(
    Object.entries(table).map(([key, spec]) => [key, { ...spec, ...detailsOf(spec) }]),
  ) as Table;
}

export function inGroup<Table extends OptionTable>(group: string, table: Table): Table {
  return withDetails(table, () => ({ group }));
}

interface OptionDetails {
  /** The heading under which the help lists the option. */
  readonly group?: string;
  /** The default value as shown in the help. This is only text; use `withDefault` to set the actual default. */
  readonly defaultText?: string;
  /** The environment variable that applies if the option is not given. An empty variable counts as unset. */
  readonly env?: string | undefined;
  /** If any of these other options (such as `--csv`) is given, the environment variable is ignored. */
  readonly envDisabledBy?: readonly string[];
}

/** Returns null for a text that is neither true nor false. */
export function booleanOf(text: string): boolean | null {
  if (/^(yes|true|1|on)$/i.test(text)) return true;
  return /^(no|false|0|off)$/i.test(text) ? false : null;
}

/** Declares a boolean flag. A misspelled value of its environment variable is an error, because it may ask for TLS. */
export function flagOption(flags: string, description: string, details: OptionDetails = {}): OptionSpec<boolean> {
  const parse = (values: readonly string[]): boolean => {
    const value = booleanOf(values.at(-1) ?? 'no');
    if (value === null) throw new UsageError(`${details.env} must be one of yes, true, 1, on, no, false, 0, off`);
    return value;
  };
  return { flags, description, ...details, parse };
}

/** Declares an option that takes a string. If the option is repeated, the last value wins. */
export function stringOption(
  flags: string,
  description: string,
  details: OptionDetails = {},
): OptionSpec<string | null> {
  return { flags, description, ...details, parse: (values) => values.at(-1) ?? null };
}

/**
 * Declares an option that takes a decimal integer from `min` to `max`. If the option is repeated, the last value wins.
 */
export function integerOption(
  flags: string,
  description: string,
  { min, max, ...details }: OptionDetails & { readonly min: number; readonly max: number },
): OptionSpec<number | null> {
  const parse = (values: readonly string[]): number | null => {
    const text = values.at(-1);
    if (text === undefined) return null;
    const value = Number(text);
    if (/^\d+$/.test(text) && value >= min && value <= max) return value;
    throw new UsageError(`${flagOf({ flags })} must be an integer from ${min} to ${max}, got "${text}"`);
  };
  return { flags, description, ...details, parse };
}

/** Declares an option that takes one of a few words. The help lists them after the description. */
export function choiceOption<Choice extends string>(
  flags: string,
  description: string,
  choices: readonly Choice[],
  details: OptionDetails = {},
): OptionSpec<Choice | null> {
  const parse = (values: readonly string[]): Choice | null => {
    const choice = choices.find((one) => one === values.at(-1));
    if (choice !== undefined || values.length === 0) return choice ?? null;
    throw new UsageError(`${flags.split(' ')[0]} must be one of ${choices.join(', ')}, got "${values.at(-1)}"`);
  };
  return { flags, description: `${description}; one of ${choices.join(', ')}`, ...details, parse };
}

export function withDefault<Value extends string | number>(
  option: OptionSpec<Value | null>,
  fallback: NoInfer<Value>,
): OptionSpec<Value> {
  return { ...option, defaultText: String(fallback), parse: (values) => option.parse(values) ?? fallback };
}
