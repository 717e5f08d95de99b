/**
 * Reads sextet.toml. A key is an option without its dashes, and its value becomes the text that the option would have
 * on the command line. The options' own parsers then check it.
 */
import { join, relative } from 'node:path';
import { parse, TomlError } from '../../system/toml.js';
import { nearest } from '../../embed/names.js';
import { DIR_OPTION } from '../../terminal/common-options.js';
import { isAddress } from '../../terminal/endpoints.js';
import { flagOf, type OptionSpec, UsageError } from '../../terminal/subcommand.js';
import { DEPLOYMENT_OPTIONS } from './options.js';
import { configArgumentsOf } from './config-table.js';

export const FILE_NAME = 'sextet.toml';

type Table = Readonly<Record<string, unknown>>;

const SPECS: ReadonlyMap<string, OptionSpec<unknown>> = new Map(
  [...Object.values(DEPLOYMENT_OPTIONS), DIR_OPTION].map((spec) => [flagOf(spec).slice(2), spec]),
);
const LISTS = ['ports', 'modules', 'announce', 'config'];
/** As in a Compose file, from which the value may have been copied. */
const VARIABLE = /\$\{[A-Z_][A-Z\d_]*(:?[-?][^}]*)?\}/;
/** A name is also a directory and an argument, where it must differ from a node's name. */
const NAME = /^(?!(node|sentinel)-\d+$)[a-z][\w-]*$/i;

export class DeploymentFile {
  readonly names: readonly string[];
  private readonly root: Table;
  /** The path from the working directory. */
  private readonly path: string;

  /** Checks only the syntax and the names, so that a wrong value does not keep a deployment from being stopped. */
  constructor(
    private readonly text: string,
    readonly folder: string,
  ) {
    this.path = relative('.', join(folder, FILE_NAME));
    const root = parseToml(text);
    // The library's message goes on with the lines around the error, which may have a password.
    if (root instanceof TomlError) throw new UsageError(`${this.path}:${root.line}: ${root.message.split('\n')[0]}`);
    this.root = root;
    this.names = Object.keys(root).filter((key) => key !== 'config' && isTable(root[key]));
    if (this.names.length === 0)
      throw new UsageError(`${this.path} has no deployment. Put its options below a line such as [cluster]`);
    const invalid = this.names.find((name) => !NAME.test(name) || isAddress(name));
    if (invalid !== undefined) {
      const rule = 'a name starts with a letter, has only letters, digits, - and _, and is not a node or an address';
      throw this.errorAt([invalid], rule);
    }
  }

  /** Returns the value of a key in a deployment's table, or at the top of the file if `name` is null. */
  valueOf(name: string | null, key: string): unknown {
    return this.tableOf(name)[key];
  }

  /** Returns the checked values of a table by their flags. */
  flagsOf(name: string | null): Map<string, readonly string[]> {
    const flags = new Map<string, readonly string[]>();
    for (const [key, value] of Object.entries(this.tableOf(name))) {
      if (name === null && this.names.includes(key)) continue;
      try {
        const spec = specOf(key, value);
        const values = textsOf(key, spec, value);
        if (values.some((text) => VARIABLE.test(text)))
          throw new UsageError(
            `${key} has a variable, which this file does not expand. Write its value, or use a flag`,
          );
        spec.parse(values);
        flags.set(`--${key}`, values);
        if (value === false && SPECS.has(`no-${key}`)) flags.set(`--no-${key}`, ['yes']);
      } catch (error) {
        if (!(error instanceof UsageError)) throw error;
        const message = key === 'config' ? error.message.replace(/, got ".*/s, '') : error.message; // hides a password
        throw this.errorAt(name === null ? [key] : [name, key], withoutDashes(message));
      }
    }
    return flags;
  }

  /** Gives an error the line of the first option that it names and the file has, or else that of the table. */
  locate(name: string, message: string): UsageError {
    const keys = message.match(/(?<=--)[a-z-]+/g) ?? [];
    const directive = /^--config ([\w-]+):/.exec(message)?.[1];
    const inTable = [...(directive ? [['config', directive]] : []), ...keys.map((key) => [key])];
    const paths = [...inTable.map((path) => [name, ...path]), ...inTable];
    const path = paths.find((each) => has(this.root, each) && !(each.length === 1 && this.names.includes(each[0]!)));
    return this.errorAt(path ?? [name], `[${name}] ${message}`);
  }

  private tableOf(name: string | null): Table {
    return name === null ? this.root : (this.root[name] as Table);
  }

  /** The parser reports no positions, so this finds the longest start of the file that is valid and lacks the key. */
  private errorAt(path: readonly string[], message: string): UsageError {
    const lines = this.text.split('\n');
    const line = lines.findLastIndex((_, count) => {
      const start = parseToml(`${lines.slice(0, count).join('\n')}\n`);
      return !(start instanceof TomlError || has(start, path));
    });
    return new UsageError(`${this.path}:${line + 1}: ${message}`);
  }
}

function parseToml(text: string): Table | TomlError {
  try {
    return parse(text);
  } catch (error) {
    if (error instanceof TomlError) return error;
    throw error;
  }
}

function isTable(value: unknown): value is Table {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof Date);
}

function has(table: unknown, [key, ...rest]: readonly string[]): boolean {
  return key === undefined || (isTable(table) && Object.hasOwn(table, key) && has(table[key], rest));
}

function withoutDashes(message: string): string {
  return message.replace(/(?<=^| )--(?=[a-z])/g, '');
}

/** The keys of Compose files and redis.conf that users try first. */
const SYNONYMS = new Map([
  ['image', 'like'],
  ['masters', 'primaries'],
  ['shards', 'primaries'],
  ['slaves', 'replicas'],
  ['requirepass', 'password'],
]);

function specOf(key: string, value: unknown): OptionSpec<unknown> {
  const spec = SPECS.get(key);
  if (spec !== undefined) return spec;
  const meant = SYNONYMS.get(key) ?? nearest(key.toLowerCase().replaceAll('_', '-'), SPECS.keys());
  const other = isTable(value)
    ? 'A deployment is one table, with no dot in its name'
    : `The keys are ${[...SPECS.keys()].join(', ')}. A redis.conf directive belongs in config`;
  throw new UsageError(`unknown key ${JSON.stringify(key)}. ${meant === null ? other : `Did you mean ${meant}?`}`);
}

/** An error never shows the value, which may be a password. */
function textsOf(key: string, { flags }: OptionSpec<unknown>, value: unknown): string[] {
  if (key === 'config' && isTable(value)) return configArgumentsOf(value);
  const type = !flags.includes('<') ? 'boolean' : /<(n|port)>/.test(flags) ? 'number' : 'string';
  const values = LISTS.includes(key) ? [value].flat() : [value];
  if (values.every((each) => typeof each === type || (key === 'ports' && typeof each === 'number')))
    return values.map(String);
  const expected = {
    boolean: 'true or false, without quotes',
    number: 'a number, without quotes',
    string: 'in quotes',
  };
  const advice = key === 'port' && Array.isArray(value) ? '. For a list, use ports' : '';
  throw new UsageError(`${key} must be ${LISTS.includes(key) ? 'a string or a list' : expected[type]}${advice}`);
}
