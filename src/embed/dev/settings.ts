/** Turns the options of development mode into a server's settings, and compares those with a running server's. */
import { percentEncoded } from '../../base/raw-text.js';
import { type LoadableModuleName, moduleOfPath } from '../../base/modules.js';
import { type RestChoices, restLines } from '../../deploy/rest-endpoint.js';
import { affectsReplies, COMMON_RULES, checkStartOptions, configLines, PORT, REST, restOptionsOf } from '../options.js';
import { HOST } from '../ports.js';
import type { DevOptions } from '../public-dev.js';
import { BOOLEAN, invalidOption, type Rules, TEXT } from '../validate.js';
import { defaultDirectives } from '../../deploy/defaults.js';
import { linesOf } from '../../deploy/redis-conf.js';

export interface Settings {
  /** 0 stands for any port. A running server has its actual port here. */
  readonly port: number;
  readonly password: string | undefined;
  /** The redis.conf lines that the options stand for. */
  readonly lines: readonly string[];
  /** Absent if there is no REST endpoint. A running server has its actual port and tokens here. */
  readonly rest?: RestChoices | undefined;
}

const { like, compat, modules, password, config } = COMMON_RULES;
const RULES: Rules<DevOptions> = {
  dir: TEXT,
  port: PORT,
  like,
  compat,
  modules,
  password,
  config,
  rest: REST,
  allowInProduction: BOOLEAN,
};

const REST_DIRECTIVES = ['rest-port', 'rest-token', 'rest-readonly-token'].map((name) => [name, 'rest'] as const);

/** The directives on which the URL, the locks and the log depend, and the option to use instead. */
const RESERVED_DIRECTIVES = new Map([
  ['port', 'port'],
  ['dir', 'dir'],
  ['requirepass', 'password'],
  ...REST_DIRECTIVES,
  ['daemonize', null],
  ['cluster-enabled', null],
  ['logfile', null],
]);

const OPTION_OF_DIRECTIVE = new Map([
  ...REST_DIRECTIVES,
  ['loadmodule', 'modules'],
  ['managed-service', 'like'],
  ['requirepass', 'password'],
  ['masterauth', 'password'],
]);

export function settingsOf(options: DevOptions): Settings {
  checkStartOptions('redisUrl', options, RULES);
  for (const name of Object.keys(options.config ?? {})) {
    const option = RESERVED_DIRECTIVES.get(name.toLowerCase());
    if (option === undefined) continue;
    const advice = option === null ? '' : ` Use the option '${option}'.`;
    throw invalidOption(`A development server does not accept the directive '${name}'.${advice}`);
  }
  const rest = restOptionsOf(options) ?? undefined;
  return { port: options.port ?? 0, password: options.password, lines: configLines(options), rest };
}

function directiveOf(line: string): string {
  return line.slice(0, line.indexOf(' ')).toLowerCase();
}

/** Returns the modules that the server loads. */
export function modulesOf({ lines }: Settings): LoadableModuleName[] {
  const words = lines.filter((line) => directiveOf(line) === 'loadmodule').flatMap((line) => line.split(/[\s"']/));
  return words.flatMap((word) => moduleOfPath(word) ?? []) as LoadableModuleName[];
}

/** Returns the server's whole redis.conf. */
export function allLinesOf({ port, lines, rest = {} }: Settings): string[] {
  const given = lines.map(directiveOf);
  const defaults = linesOf(defaultDirectives('dev', 'standalone')).filter((line) => !given.includes(directiveOf(line)));
  return [`port ${port}`, ...defaults, ...restLines(rest), ...lines];
}

/** Adds `appendfsync always`, unless the settings have chosen a policy. */
export function withSyncAlways(settings: Settings): Settings {
  const hasPolicy = settings.lines.some((line) => directiveOf(line) === 'appendfsync');
  return hasPolicy ? settings : { ...settings, lines: [...settings.lines, 'appendfsync always'] };
}

/** Names the options of `wanted` that `actual` lacks. It leaves out their values, which may be secret. */
export function missingOptions(wanted: Settings, actual: Settings): string[] {
  const present = allLinesOf(actual);
  const lines = [
    ...(wanted.port === 0 ? [] : [`port ${wanted.port}`]),
    ...wanted.lines.filter(affectsReplies),
    ...restLines(wanted.rest ?? {}),
  ];
  const directives = lines.filter((line) => !present.includes(line)).map(directiveOf);
  if (wanted.rest && !actual.rest) directives.push('rest');
  return [...new Set(directives.map((name) => OPTION_OF_DIRECTIVE.get(name) ?? name))];
}

/** True if a new server with the settings `wanted` would be configured like the running one. */
export function isEquivalent(wanted: Settings, running: Settings): boolean {
  const anywhere = { ...running, port: 0, rest: running.rest && {} };
  return missingOptions(wanted, running).length + missingOptions(anywhere, wanted).length === 0;
}

export function urlOf({ port, password }: Settings): string {
  return `redis://${password === undefined ? '' : `default:${percentEncoded(password)}@`}${HOST}:${port}`;
}
