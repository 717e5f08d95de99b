/**
 * The types and helpers with which a `sextet` subcommand declares its options and help. To add a subcommand, export a
 * `Subcommand` from a new file, list it in subcommands.ts and describe it in docs/CLI.md. `down.ts` is the smallest
 * example.
 */
import type { Terminal } from './terminal.js';

/** An invalid command line. The exit code is 2. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
}

export interface Subcommand<Table extends OptionTable = OptionTable> {
  readonly name: string;
  /**
   * The positional arguments as shown in the help. If this is set, the parser accepts any number of arguments and `run`
   * must validate them.
   */
  readonly args?: string;
  /** One line for the list of commands. */
  readonly summary: string;
  readonly description: string;
  readonly options: Table;
  /** Command lines without the leading `sextet`. */
  readonly examples: readonly string[];
  /** Resolves to the exit code. `root` is the root directory of this package. */
  run(options: ParsedOptions<Table>, terminal: Terminal, root: string): Promise<number>;
}

export type OptionTable = Readonly<Record<string, OptionSpec<unknown>>>;

/** The value of each option in a table, and the positional arguments. */
export type ParsedOptions<Table extends OptionTable> = {
  readonly [Key in keyof Table]: ReturnType<Table[Key]['parse']>;
} & { readonly args: readonly string[] };

export interface OptionSpec<Value> extends OptionDetails {
  /** The option's flags in the syntax of the commander package, such as `--detach` or `--port <port>`. */
  readonly flags: string;
  readonly description: string;
  /**
   * Converts the values given for the option, in command-line order, to its result. Throws a UsageError if a value is
   * invalid.
   */
  parse(values: readonly string[]): Value;
}

interface OptionDetails {
  /** The default value as shown in the help. This is only text; use `withDefault` to set the actual default. */
  readonly defaultText?: string;
  /** The environment variable that applies if the option is not given. An empty variable counts as unset. */
  readonly env?: string;
  /** If any of these other options (such as `--csv`) is given, the environment variable is ignored. */
  readonly envDisabledBy?: readonly string[];
}

/** An option without a value. Its environment variable enables it with `yes`, `true`, `1` or `on`. */
export function flagOption(flags: string, description: string, details: OptionDetails = {}): OptionSpec<boolean> {
  return { flags, description, ...details, parse: (values) => /^(yes|true|1|on)$/i.test(values.at(-1) ?? '') };
}

/** An option with a value. The last occurrence wins. */
export function stringOption(
  flags: string,
  description: string,
  details: OptionDetails = {},
): OptionSpec<string | null> {
  return { flags, description, ...details, parse: (values) => values.at(-1) ?? null };
}

/** An option with a decimal integer in a range. The last occurrence wins. */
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
    throw new UsageError(`${flags.split(' ')[0]} must be an integer from ${min} to ${max}, got "${text}"`);
  };
  return { flags, description, ...details, parse };
}

export function withDefault<Value extends string | number>(
  option: OptionSpec<Value | null>,
  fallback: NoInfer<Value>,
): OptionSpec<Value> {
  return { ...option, defaultText: String(fallback), parse: (values) => option.parse(values) ?? fallback };
}
