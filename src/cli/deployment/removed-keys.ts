/**
 * Undoes the keys that were removed from sextet.toml. A directory keeps the options of earlier starts, so without this
 * a deployment would differ from the one that the same file creates on another machine.
 */
import { WITH_TLS } from '../../tools/tls/local.js';
import type { Flags } from '../subcommand.js';
import { type DeploymentOptions, wantsProxy, wantsRest } from '../../deploy/spec.js';

/** Returns the keys that are set. Each directive and each module is a key of its own, such as `config maxmemory`. */
export function keysOf(flags: Flags): string[] {
  const keys = [...flags].flatMap(([flag, values]) => {
    if (flag === '--config') return values.map((text) => `config ${text.split('=')[0]?.trim().toLowerCase()}`);
    if (flag === '--modules') return values.flatMap((text) => text.split(',')).map((name) => `modules ${name.trim()}`);
    const isOff = values.length === 0 || (flag !== '--password' && values[0] === 'false');
    return isOff ? [] : [flag.slice(2)];
  });
  return [...new Set(keys)];
}

// biome-ignore format: a table
const DIRECTIVES: Readonly<Record<string, readonly string[]>> = {
  'password':           ['requirepass', 'masterauth'],
  'config requirepass': ['requirepass', 'masterauth'],
  'tls':                WITH_TLS.map(([name]) => name),
  'like':               ['compat', 'warn-newer-than', 'loadmodule', 'managed-service'],
  'compat':             ['compat'],
  'modules':            ['loadmodule'],
  'conf':               ['include'],
  'bind':               ['bind', 'metrics-bind', 'protected-mode', 'cluster-announce-rules'],
  'public-host':        ['cluster-announce-rules'],
  'announce':           ['cluster-announce-rules'],
  'metrics-port':       ['metrics-port'],
};

function directivesOf(key: string): readonly string[] {
  const [option = '', name = ''] = key.split(' ');
  return DIRECTIVES[key] ?? DIRECTIVES[option] ?? (option === 'config' ? [name] : []);
}

export interface Removal {
  /** The directives that return to their defaults. */
  readonly resets: readonly string[];
  readonly forgetsPorts: boolean;
  /** The removed keys that running nodes cannot lose. */
  readonly needsRestart: readonly string[];
}

export function forgetsShape(removed: readonly string[]): boolean {
  return ['primaries', 'replicas', 'nodes', 'ports'].some((key) => removed.includes(key));
}

/** Returns the options with the effect of the `removed` keys. */
export function withRemoval<Options extends DeploymentOptions>(
  options: Options,
  removed: readonly string[],
): Options & Removal {
  const lost = (...keys: string[]): boolean => keys.some((key) => removed.includes(key));
  const forgetsPorts = lost('port', 'ports') && (options.port ?? options.ports) === null;
  return {
    ...options,
    noRest: options.noRest || (lost('rest', 'rest-port', 'like') && !wantsRest(options)),
    noProxy: options.noProxy || (lost('proxy', 'proxy-port') && !wantsProxy(options) && !wantsRest(options)),
    durability: options.durability ?? (lost('durability') ? 'async' : null),
    resets: [...new Set(removed.flatMap(directivesOf))],
    forgetsPorts,
    needsRestart: removed.filter((key) => directivesOf(key).length > 0 || (forgetsPorts && /^ports?$/.test(key))),
  };
}
