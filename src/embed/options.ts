/**
 * The options of `startServer` and `startCluster`: their rules, and the redis.conf lines that they stand for.
 *
 * To add an option, declare it in public.d.ts and add its row here. If it sets a directive, add that to `directivesOf`.
 */
import type { ClusterOptions, CommonOptions, Config, ServerOptions } from './public.js';
import { arrayOf, checkOptions, describeValue, integer, invalidOption, OBJECT, oneOf, rule } from './validate.js';
import type { Rules } from './validate.js';

// biome-ignore format: a table
export const COMMON_RULES: Rules<CommonOptions> = {
  config:    OBJECT,
  isolation: oneOf('none', 'process'),
  data:      OBJECT,
};

// biome-ignore format: a table
const SERVER_RULES: Rules<ServerOptions> = {
  ...COMMON_RULES,
  port:      integer(0, 65_535),
};

// biome-ignore format: a table
const CLUSTER_RULES: Rules<ClusterOptions> = {
  ...COMMON_RULES,
  primaries: integer(1, 1000),
  replicas:  integer(0, 100),
};

const DIRECTIVE_VALUE = rule('a string, a number or a boolean', (value) =>
  ['string', 'number', 'boolean'].includes(typeof value),
);

export function checkServerOptions(options: ServerOptions): void {
  checkStartOptions('startServer', options, SERVER_RULES);
}

export function checkClusterOptions(options: ClusterOptions): void {
  checkStartOptions('startCluster', options, CLUSTER_RULES);
}

/** Checks the options of any `start…` function. `rules` must include `COMMON_RULES`. */
export function checkStartOptions<O extends CommonOptions>(method: string, options: O, rules: Rules<O>): void {
  checkOptions(method, options, rules);
  for (const [name, value] of Object.entries(options.config ?? {}))
    if (!DIRECTIVE_VALUE.accepts(value) && !arrayOf(DIRECTIVE_VALUE).accepts(value))
      throw invalidOption(
        `The directive '${name}' must be ${DIRECTIVE_VALUE.expected}, or an array of them, not ${describeValue(value)}`,
      );
}

/** The options that a cluster passes on to each of its nodes. */
export function commonOptionsOf(options: CommonOptions): CommonOptions {
  return Object.fromEntries(Object.entries(options).filter(([name]) => name in COMMON_RULES));
}

/** The directives that the options stand for. `config` comes last, so it can override the others. */
function directivesOf(options: CommonOptions): readonly Config[] {
  return [options.config ?? {}];
}

export function configLines(options: CommonOptions): string[] {
  return directivesOf(options)
    .flatMap((directives) => Object.entries(directives))
    .flatMap(([name, value]) => [value].flat().map((each) => `${name} ${formatValue(each)}`));
}

function formatValue(value: string | number | boolean): string {
  if (typeof value === 'boolean') return value ? 'yes' : 'no';
  return value === '' ? '""' : String(value);
}
