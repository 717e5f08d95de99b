/** FT.CONFIG, and the arguments of `loadmodule`. Both are older names for the directives in schema/settings.ts. */
import type { Profile } from '../../../base/profiles.js';
import { displayText } from '../../../base/text.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import type { ModuleContext } from '../../module.js';
import { isInteger } from '../../scanning.js';
import { checkArity, fail, MISSING_ARGUMENT, OUT_OF_BOUNDS, toInteger, WRONG_TYPE } from '../arguments.js';
import { record, type ReplyValue, simple, writeValue } from '../reply-value.js';
import { ALL_SETTINGS, MAX_WORKERS, type SettingName, STARTUP_SETTINGS, UNLIMITED } from '../schema/settings.js';
import type { Search } from '../search.js';

type Setting = (typeof ALL_SETTINGS)[number];

const NOT_MODIFIABLE = 'Not modifiable at runtime';

/** The names that do not follow from the directive's. */
const IRREGULAR_NAMES: Partial<Record<SettingName, readonly string[]>> = {
  'search-min-prefix': ['MINPREFIX'],
  'search-min-stem-len': ['MINSTEMLEN'],
  'search-max-search-results': ['MAXSEARCHRESULTS'],
  'search-max-aggregate-results': ['MAXAGGREGATERESULTS'],
  'search-max-prefix-expansions': ['MAXEXPANSIONS', 'MAXPREFIXEXPANSIONS'],
  'search-max-doctablesize': ['MAXDOCTABLESIZE'],
  'search-ext-load': ['EXTLOAD'],
  'search-friso-ini': ['FRISOINI'],
  'search-no-gc': ['NOGC'],
  'search-gc-scan-size': ['GCSCANSIZE'],
  'search-fork-gc-sleep-before-exit': ['FORKGC_SLEEP_BEFORE_EXIT'],
  'search-workers-priority-bias-threshold': ['WORKERS_PRIORITY_BIAS_THRESHOLD', 'PRIVILEGED_THREADS_NUM'],
  'search-threads': ['SEARCH_THREADS'],
  'search-io-threads': ['SEARCH_IO_THREADS'],
  'search-max-timeout': [],
  'search-max-build-wait': [],
  'search-tie-order': [],
  'search-monitor-expiration': [],
  'search-disk-buffer-percentage': [],
  'search-_info-on-zero-indexes': [],
};

const OPTIONS: ReadonlyMap<string, Setting> = new Map(
  ALL_SETTINGS.flatMap((setting) => {
    const regular = setting[0].slice('search-'.length).replaceAll('-', '_').toUpperCase();
    return (IRREGULAR_NAMES[setting[0]] ?? [regular]).map((name) => [name, setting] as const);
  }),
);

/** The options that Redis 8 has given no directive, with their defaults. None has an effect. */
const RETIRED_OPTIONS: ReadonlyMap<string, string | null> = new Map([
  ['GC_POLICY', 'fork'],
  ['FORK_GC_CLEAN_NUMERIC_EMPTY_NODES', 'true'],
  ['_FORK_GC_CLEAN_NUMERIC_EMPTY_NODES', 'true'],
  ['WORKER_THREADS', '0'],
  ['MT_MODE', 'MT_MODE_OFF'],
  ['OSS_GLOBAL_PASSWORD', 'Password: *******'],
  ['UPGRADE_INDEX', null],
]);

/** The directive that WORKER_THREADS stands for, by the value of MT_MODE. */
const THREADS_OF_MODE = new Map<string | undefined, SettingName>([
  ['MT_MODE_FULL', 'search-workers'],
  ['MT_MODE_ONLY_ON_OPERATIONS', 'search-min-operation-workers'],
]);

/** The arguments that take no value. */
const FLAGS = ['NOGC', 'NO_MEM_POOLS', 'FORK_GC_CLEAN_NUMERIC_EMPTY_NODES'];

const TOO_MANY_WORKERS = `Number of worker threads cannot exceed ${MAX_WORKERS}`;
const TOO_HIGH: Partial<Record<SettingName, string>> = {
  'search-default-dialect': 'Default dialect version cannot be higher than 4',
  'search-workers': TOO_MANY_WORKERS,
  'search-min-operation-workers': TOO_MANY_WORKERS,
  'search-_numeric-ranges-parents': 'Max depth for range cannot be higher than max depth for balance',
  'search-_bg-index-mem-pct-thr': 'Memory limit for indexing cannot be greater then 100%',
  'search-bm25std-tanh-factor': 'BM25STD_TANH_FACTOR must be between 1 and 10000 inclusive',
  'search-bg-index-sleep-duration-us': 'BG_INDEX_SLEEP_DURATION_US must be between 1 and 999999',
};

export function ftConfig({ context }: Search, args: readonly string[], reply: ReplyWriter): void {
  const { searchDeprecatesOptions } = context.engine.profile;
  const action = args[1]?.toUpperCase();
  if (searchDeprecatesOptions && args.length > 1 && !['GET', 'SET', 'HELP'].includes(action))
    fail(`ERR unknown subcommand '${args[1].slice(0, 128)}'. Try FT.CONFIG HELP.`);
  checkArity(args, 3);
  const name = args[2].toUpperCase();
  if (searchDeprecatesOptions && action !== 'HELP') warnOfDeprecation(context, action, name);
  if (action === 'SET') {
    setOption(context, name, args[3]);
    return reply.simple(args.length > 4 ? 'EXCESSARGS' : 'OK');
  }
  if (action !== 'GET' && action !== 'HELP') fail('No such configuration action');
  const rows = [...OPTIONS.keys(), ...RETIRED_OPTIONS.keys()]
    .filter((option) => name === '*' || option === name)
    .map((option): ReplyValue[] => {
      const value = optionValue(context, option);
      if (action === 'GET') return [simple(option), value];
      const help = record({ Description: simple(OPTIONS.get(option)?.[4] ?? 'No effect.'), Value: value });
      return reply.resp === 3 ? [simple(option), help] : [simple(option), ...help.map];
    });
  writeValue(reply, reply.resp === 3 ? { map: rows.flat() } : rows);
}

function warnOfDeprecation(context: ModuleContext, action: string, name: string): void {
  const directive = OPTIONS.get(name)?.[0];
  if (directive !== undefined)
    context.log('notice', `FT.CONFIG is deprecated, please use CONFIG ${action} ${directive} instead`);
  else if (RETIRED_OPTIONS.has(name))
    context.log('notice', `FT.CONFIG is deprecated and its parameter \`${name}\` is deprecated`);
}

function optionValue(context: ModuleContext, name: string): string | null {
  const setting = OPTIONS.get(name);
  if (setting === undefined) return retiredValue(context, name);
  const text = context.settingText(setting[0]);
  if (setting[1] === 'yes/no') return String(text === 'yes');
  if (setting[0].endsWith('results') && Number(text) === UNLIMITED) return 'unlimited';
  return text === '' ? null : text;
}

function retiredValue(context: ModuleContext, name: string): string | null {
  const threads = THREADS_OF_MODE.get(argumentOf(context.args, 'MT_MODE')?.toUpperCase());
  if (name === 'WORKER_THREADS' && threads !== undefined) return context.settingText(threads);
  const isShown = name === 'MT_MODE' || name === '_FORK_GC_CLEAN_NUMERIC_EMPTY_NODES';
  return (isShown ? argumentOf(context.args, name) : undefined) ?? RETIRED_OPTIONS.get(name) ?? null;
}

function argumentOf(args: readonly string[], name: string): string | undefined {
  const at = args.findLastIndex((arg) => arg.toUpperCase() === name);
  return at < 0 ? undefined : args[at + 1];
}

export function defaultsOf(
  profile: Profile,
  args: readonly string[],
  cpus: number,
): Partial<Record<SettingName, string>> {
  const defaults: Partial<Record<SettingName, string>> = { 'search-default-scorer': profile.searchDefaultScorer };
  if (profile.searchWorkerPerCpu) defaults['search-workers'] = String(Math.min(cpus, MAX_WORKERS));
  const mode = argumentOf(args, 'MT_MODE')?.toUpperCase();
  const count = argumentOf(args, 'WORKER_THREADS') ?? '0';
  const threads = THREADS_OF_MODE.get(mode);
  if (threads !== undefined && count !== '0') defaults[threads] = count;
  if (mode === 'MT_MODE_OFF' && count === '0')
    defaults['search-workers'] = defaults['search-min-operation-workers'] = '0';
  return defaults;
}

function setOption(context: ModuleContext, name: string, text: string | undefined): void {
  const setting = OPTIONS.get(name);
  if (setting === undefined) {
    if (!RETIRED_OPTIONS.has(name)) fail('Invalid option');
    if (!name.includes('FORK_GC')) fail(NOT_MODIFIABLE);
    return;
  }
  const [directive] = setting;
  // RediSearch lets FT.CONFIG change GCSCANSIZE.
  if (STARTUP_SETTINGS.includes(directive) && name !== 'GCSCANSIZE') fail(NOT_MODIFIABLE);
  const value = directiveValue(directive, text ?? fail(MISSING_ARGUMENT));
  checkValue(name, setting, value);
  const error = context.changeSetting(directive, value);
  if (error !== null) fail(error);
}

function checkValue(name: string, setting: Setting, value: string): void {
  if (setting[1] === 'yes/no' && value !== 'yes' && value !== 'no') fail('Could not parse boolean value');
  if (setting[1] === 'one of' && !setting[3].some((choice) => choice === value.toLowerCase()))
    fail(`Invalid ${name} value`);
  if (setting[1] !== 'integer') return;
  if (!isInteger(value, '-')) fail(WRONG_TYPE);
  const [number, [min, max]] = [BigInt(value), setting[3]];
  if (number > max) fail(TOO_HIGH[setting[0]] ?? OUT_OF_BOUNDS);
  if (name === 'MINSTEMLEN' && number < min) fail(`Minimum stem length cannot be lower than ${min}`);
  if (number < min) fail(OUT_OF_BOUNDS);
}

export function directiveOf(argument: string): string | null {
  return OPTIONS.get(argument.toUpperCase())?.[0] ?? null;
}

/** For a flag, `text` is the next argument. */
export function directiveValue(directive: string, text: string): string {
  const [name, setting] = [...OPTIONS].find(([, [known]]) => known === directive)!;
  if (FLAGS.includes(name)) return 'yes';
  const value = toInteger(text);
  if (setting[1] === 'yes/no') {
    if (!Number.isNaN(value)) return value === 0 ? 'no' : 'yes';
    return text.toLowerCase() === 'true' ? 'yes' : text.toLowerCase() === 'false' ? 'no' : text;
  }
  if (setting[1] !== 'integer' || Number.isNaN(value)) return text;
  if (directive.endsWith('results')) return String(value === -1 ? UNLIMITED : Math.min(value, UNLIMITED));
  return String(isInteger(text) ? BigInt(text) : BigInt(value));
}

export function warnOfArguments(context: ModuleContext): void {
  const { args, engine } = context;
  for (let i = 0; i < args.length; i++) {
    const name = args[i].toUpperCase();
    const directive = directiveOf(name);
    const isKnown = directive !== null || RETIRED_OPTIONS.has(name);
    if (!FLAGS.includes(name) && !OPTIONS.has(args[i + 1]?.toUpperCase())) i++;
    if (directive === null) context.log('warning', `The Search argument ${displayText(name)} has no effect`);
    if (!isKnown || !engine.profile.searchDeprecatesOptions) continue;
    const advice = directive === null ? '' : `, consider using CONFIG parameter \`${directive}\` instead`;
    context.log('notice', `\`${name}\` was set, but module arguments are deprecated${advice}`);
  }
}
