/**
 * The keys of sextet.toml: which of them set the same thing, and how each is undone. A directory keeps the options of
 * earlier starts, so without that a deployment would differ from the one that the same file creates on another machine.
 */
import { createHash } from 'node:crypto';
import { type DeploymentOptions, wantsProxy, wantsRest } from '../../deploy/spec.js';
import { WITH_TLS } from '../../deploy/tls/local.js';
import type { Entries } from '../../deploy/directory/cluster-directory.js';
import type { Flags } from '../../terminal/subcommand.js';

/** Keys that say the same in different ways. One from a stronger source replaces the others. */
export const ALTERNATIVES: readonly (readonly (readonly string[])[])[] = [
  [['cluster'], ['standalone'], ['sentinel']],
  [['port'], ['ports']],
  [['nodes'], ['primaries']],
  [['proxy', 'proxy-port'], ['no-proxy']],
  [['rest', 'rest-port'], ['no-rest']],
];

export const SHAPE_KEYS = ['primaries', 'replicas', 'nodes'];
export const PORT_KEYS = ['port', 'ports'];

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
  return DIRECTIVES[key] ?? (key.startsWith('config ') ? [key.slice('config '.length)] : []);
}

/** True if the nodes must restart when the key changes. New ports are found by comparing them. */
export function needsRestart(key: string): boolean {
  return directivesOf(key).length > 0 || /^(no-)?rest/.test(key);
}

/** True if two keys set the same thing. */
export function overlap(a: string, b: string): boolean {
  const areAlternatives = ALTERNATIVES.some((ways) => ways.flat().includes(a) && ways.flat().includes(b));
  return a === b || areAlternatives || directivesOf(a).some((name) => directivesOf(b).includes(name));
}

/** Each directive is a key of its own, such as `config maxmemory`. */
export function keyOf(flag: string, value: string): string {
  return flag === '--config' ? `config ${value.split('=')[0]?.trim().toLowerCase()}` : flag.slice(2);
}

export function isSecret(key: string): boolean {
  return /^(password|config (\S*(pass|auth|token)|user))$/.test(key);
}

/** Returns the value of each key that is set, or a hash in place of a secret. */
export function entriesOf(flags: Flags): Entries {
  const values = new Map<string, string[]>();
  for (const [flag, texts] of flags) {
    for (const text of texts) {
      const key = keyOf(flag, text);
      if (text === 'false' && !isSecret(key)) continue;
      const value = flag === '--config' ? text.slice(text.indexOf('=') + 1).trim() : text;
      values.set(key, [...(values.get(key) ?? []), value]);
    }
  }
  const hashOf = (text: string): string => createHash('sha256').update(text).digest('hex');
  return Object.fromEntries([...values].map(([key, all]) => [key, isSecret(key) ? hashOf(all.join()) : all.join()]));
}

export function withoutKeys(flags: Flags, isDropped: (key: string) => boolean): Flags {
  const kept = [...flags].map(([flag, texts]) => [flag, texts.filter((one) => !isDropped(keyOf(flag, one)))] as const);
  return new Map(kept.filter(([, texts]) => texts.length > 0));
}

export interface Removal {
  /** The directives that return to their defaults, unless the options set them. */
  readonly resets: readonly string[];
  readonly forgetsPorts: boolean;
}

/** Returns the options with the effect of the keys whose earlier values no longer hold. */
export function withRemoval<Options extends DeploymentOptions>(
  options: Options,
  outdated: readonly string[],
  flags: Entries,
): Options & Removal {
  const lost = (...keys: string[]): boolean =>
    keys.some((key) => outdated.includes(key)) && !keys.some((key) => key in flags);
  return {
    ...options,
    noRest: options.noRest || (lost('rest', 'rest-port', 'like') && !wantsRest(options)),
    noProxy: options.noProxy || (lost('proxy', 'proxy-port') && !wantsProxy(options) && !wantsRest(options)),
    durability: options.durability ?? (lost('durability') ? 'async' : null),
    resets: [...new Set(outdated.flatMap(directivesOf))],
    forgetsPorts: lost(...PORT_KEYS) && (options.port ?? options.ports) === null,
  };
}
