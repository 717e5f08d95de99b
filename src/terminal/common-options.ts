/** Options and limits that several subcommands share. */
import { DURABILITY_MODES } from '../parsers/durability.js';
import { expandModules, MODULE_NAMES, parseModules, type LoadableModuleName } from '../base/modules.js';
import { DEFAULT_DIR } from '../deploy/defaults.js';
import { parseSetting, type Setting } from '../deploy/redis-conf.js';
import { UserError } from '../system/user-error.js';
import { PROFILE_NAMES } from '../base/profiles.js';
import { choiceOption, flagOption, stringOption, UsageError, withDefault } from './subcommand.js';

export { DEFAULT_DIR };
export const PORT_RANGE = { min: 0, max: 65_535 };

export const DIR_OPTION = withDefault(
  stringOption('--dir <dir>', 'data directory of the cluster', { env: 'SEXTET_DIR' }),
  DEFAULT_DIR,
);

export const MODULES_OPTION = {
  flags: '--modules <names>',
  description: `built-in modules, separated by commas: ${MODULE_NAMES.join(', ')}, or all`,
  parse: (values: readonly string[]): LoadableModuleName[] =>
    expandModules(values.flatMap((text) => text.split(',')).flatMap(parseModule)),
};

function parseModule(name: string): LoadableModuleName[] {
  const modules = parseModules(name);
  if (modules !== null) return modules;
  throw new UsageError(`--modules expects ${MODULE_NAMES.join(', ')} or all, got "${name}"`);
}

/** This option is handled in main.ts, because the terminal is created before the command line is parsed. */
export const NO_COLOR_OPTION = flagOption('--no-color', 'disable colored output');

export const CONFIG_OPTION = {
  flags: '--config <name=value>',
  description: 'set a redis.conf directive on all nodes; can be repeated',
  parse: (values: readonly string[]) => values.map(parseDirective),
};

function parseDirective(text: string): Setting {
  try {
    return parseSetting(text);
  } catch (error) {
    throw error instanceof UserError ? new UsageError(error.message) : error;
  }
}

export const DURABILITY_OPTION = choiceOption(
  '--durability <mode>',
  'experimental: with quorum, a cluster keeps every acknowledged write',
  DURABILITY_MODES,
  { defaultText: 'async' },
);

export const COMPAT_OPTION = choiceOption('--compat <profile>', 'the server to behave as', PROFILE_NAMES, {
  defaultText: 'redis-7.0',
});
