/**
 * Generates and edits the redis.conf of a `sextet up` node. The file is generated once. After that the user and CONFIG
 * REWRITE may edit it, so later runs replace only the directives that they set.
 *
 * The file has only what a local cluster node needs, so it also serves as an example. It contains no paths: the node
 * changes to the file's directory at startup (`src/server/start/home.ts`).
 */
import { isUtf8 } from 'node:buffer';
import { decodeText } from '../base/text.js';
import { bytesOfText, textOfBytes } from '../base/raw-text.js';
import { textOf } from '../node/config/file/text.js';
import { splitArguments } from '../node/config/setting.js';
import { GENERATED_HEADER } from '../server/start/home.js';
import { UserError } from '../base/user-error.js';
import { quote } from '../base/quoting.js';
import { defaultDirectives } from './defaults.js';

/** A directive name and the rest of its line, verbatim. */
export type Setting = readonly [name: string, value: string];

export function newConfig(port: number, settings: readonly Setting[], isStandalone = false): string {
  const defaults = defaultDirectives('up', isStandalone ? 'standalone' : 'cluster');
  return withSettings(`${GENERATED_HEADER}\nport ${port}\n${defaults.map(lineOf).join('')}`, settings);
}

/** True if the node uses TLS, in which case it has no plaintext port. */
export function isSecure(config: string): boolean {
  return valueIn(config, 'tls-cluster') === 'yes';
}

/**
 * Prepends a `port` directive to `settings`, unless the file already has the right port. Uses `tls-port` if the file or
 * the settings enable TLS.
 */
export function withPort(config: string, settings: readonly Setting[], port: number): readonly Setting[] {
  const isTls = isSecure(withSettings(config, settings));
  const [plain, encrypted] = isTls ? ['0', String(port)] : [String(port), null];
  if (valueIn(config, 'port') === plain && valueIn(config, 'tls-port') === encrypted) return settings;
  const tls: Setting[] = encrypted !== null ? [['tls-port', encrypted]] : isSecure(config) ? [['tls-port', UNSET]] : [];
  return [['port', plain], ...tls, ...settings];
}

/** Quotes and escapes a value for redis.conf. Letters outside ASCII stay readable. */
export function inQuotes(value: string): string {
  return `"${value.replace(/[\0-\x7f\p{Surrogate}]+/gu, (part) => quote(bytesOfText(part)).slice(1, -1))}"`;
}

/**
 * Decodes a file as the server reads it. An argument that is not UTF-8 gets escapes, so that it keeps its bytes when
 * the text is written again. Throws a FileError if the server would refuse the encoding.
 */
export function configText(bytes: Uint8Array): string {
  const text = Buffer.from(textOf(bytes), 'latin1');
  return isUtf8(text) ? text.toString() : text.toString('latin1').split('\n').map(decodeLine).join('\n');
}

function decodeLine(line: string): string {
  const args = isUtf8(Buffer.from(line, 'latin1')) || /^\s*#/.test(line) ? null : splitArguments(line);
  if (args === null) return decodeText(line);
  return args.map((arg) => (/^[\w.-]+$/.test(arg) ? arg : inQuotes(textOfBytes(Buffer.from(arg, 'latin1'))))).join(' ');
}

/**
 * Appends the settings and removes existing lines for the same directives. Setting `requirepass` also removes the `user
 * default` line, because CONFIG REWRITE stores the old password there and that would override the new one.
 */
export function withSettings(config: string, settings: readonly Setting[]): string {
  const replaced = new Set(settings.map(([name]) => name));
  const isReplaced = (line: string): boolean =>
    replaced.has(nameIn(line)) || (replaced.has('requirepass') && isOfDefault(line));
  const kept = config.split('\n').filter((line) => !isReplaced(line));
  while (kept.at(-1) === '') kept.pop();
  const added = settings.filter(([, value]) => value !== UNSET);
  return `${kept.join('\n')}\n${added.map(lineOf).join('')}`;
}

/** With this value, `withSettings` removes a directive. No line of a file can have it. */
const UNSET = '\n';
export const NO_MODULES: Setting = ['loadmodule', UNSET];
/** Removes the release of an earlier `--like`. */
export const NO_RELEASE: Setting = ['warn-newer-than', UNSET];
export const NO_SERVICE: Setting = ['managed-service', UNSET];

export function hasService(config: string): boolean {
  return (valueIn(config, 'managed-service') ?? 'none') !== 'none';
}

/** True if sextet's tools must mark their connections, because the node restricts other clients. */
export function needsOwnMark(config: string): boolean {
  return hasService(config) || valueIn(config, 'rename-command') !== null;
}

/** Returns the setting that gives a directive the value it has in a new directory. */
export function defaultOf(name: string): Setting {
  return defaultDirectives('up', 'cluster').find(([other]) => other === name) ?? [name, UNSET];
}

/** Removes all lines of a directive. */
export function without(config: string, name: string): string {
  return config
    .split('\n')
    .filter((line) => nameIn(line) !== name)
    .join('\n');
}

/** Directives that name something which only one node can use. */
const PER_NODE_DIRECTIVES = [
  ...['dir', 'replicaof', 'unixsocket', 'pidfile', 'rest-port', 'tls-port', 'cluster-port'],
  ...['port', 'tls-port', 'bus-port', 'human-nodename'].map((name) => `cluster-announce-${name}`),
];

/** Returns the part of a node's file that a new node inherits. */
export function sharedPartOf(config: string): string {
  return PER_NODE_DIRECTIVES.reduce(without, config);
}

export function settingsIn(config: string): Setting[] {
  return config.split('\n').map((line) => [nameIn(line), line.trim().slice(nameIn(line).length).trim()]);
}

const isOfDefault = (line: string): boolean => /^\s*user\s+("?)default\1(\s|$)/i.test(line);

/** Returns a plaintext password from the `user default` line, which takes precedence over `requirepass`. */
function ownPassword(config: string): string | undefined {
  let passwords: string[] = [];
  for (const rule of argsOf(config.split('\n').find(isOfDefault) ?? '')) {
    if (rule.startsWith('>')) passwords.push(rule.slice(1));
    else if (rule.startsWith('<')) passwords = passwords.filter((one) => one !== rule.slice(1));
    else if (/^(nopass|resetpass|reset)$/i.test(rule)) passwords = [];
  }
  return passwords[0];
}

/** Returns the default user's password according to the file, or '' if there is none. */
export function passwordIn(config: string): string {
  return ownPassword(config) ?? valueIn(config, 'requirepass') ?? '';
}

/**
 * Returns a directive's unquoted value, or null if the directive is absent. If it occurs more than once, the last line
 * wins.
 */
export function valueIn(config: string, name: string): string | null {
  return valuesIn(config, name).at(-1) ?? null;
}

/** Returns the unquoted value of each line of a directive. */
export function valuesIn(config: string, name: string): string[] {
  const lines = config.split('\n').filter((line) => nameIn(line) === name);
  return lines.map((line) => argsOf(line).slice(1).join(' '));
}

/** Splits a line into arguments, removing the quotes and escapes that CONFIG REWRITE adds. */
export function argsOf(line: string): string[] {
  const bytes = Buffer.from(line.trim()).toString('latin1');
  const args = splitArguments(bytes) ?? bytes.split(/\s+/);
  return args.map((word) => textOfBytes(Buffer.from(word, 'latin1')));
}

/** Parses a `--config` argument such as `maxmemory=64mb`. The value goes into redis.conf verbatim, including quotes. */
export function parseSetting(text: string): Setting {
  const at = text.indexOf('=');
  const name = text.slice(0, Math.max(at, 0)).trim().toLowerCase();
  if (!/^[a-z][a-z0-9-]*$/.test(name)) throw new UserError(`--config expects name=value, got "${text}"`);
  const value = text.slice(at + 1).trim();
  if (/[\r\n]/.test(value)) throw new UserError(`--config ${name} must not contain a line break`);
  if (MANAGED_DIRECTIVES.has(name))
    throw new UserError(`--config ${name} is set by sextet itself${MANAGED_DIRECTIVES.get(name)}`);
  return [name, value];
}

const MANAGED_DIRECTIVES = new Map([
  ['port', ': use --port'],
  ['tls-port', ': use --tls'],
  ['rest-port', ': use --rest-port'],
  ['rest-token', ': use --rest'],
  ['rest-readonly-token', ': use --rest'],
  ['dir', ': use --dir'],
  ['cluster-enabled', ''],
  ['cluster-config-file', ''],
  ['daemonize', ': use --detach'],
]);

/**
 * Adds `masterauth` if the settings have a password but no `masterauth`. Otherwise the cluster would look healthy, but
 * replicas would never sync and failover would not work.
 */
export function withReplicaPassword(settings: readonly Setting[]): readonly Setting[] {
  const requirepass = settings.findLast(([name]) => name === 'requirepass')?.[1];
  const own = ownPassword(settings.map(lineOf).join(''));
  const password = own === undefined ? requirepass : /[\s"'\p{Surrogate}]/u.test(own) ? inQuotes(own) : own;
  if (password === undefined || settings.some(([name]) => name === 'masterauth')) return settings;
  return [...settings, ['masterauth', password]];
}

export function settingOf(name: string, value: string | number | boolean): Setting {
  return [name, typeof value === 'boolean' ? (value ? 'yes' : 'no') : String(value)];
}

export function linesOf(settings: readonly Setting[]): string[] {
  return settings.map((setting) => lineOf(setting).slice(0, -1));
}

export function lineOf([name, value]: Setting): string {
  return `${name} ${value === '' ? '""' : value}\n`;
}

function nameIn(line: string): string {
  const trimmed = line.trim();
  const end = trimmed.search(/\s/);
  return (end === -1 ? trimmed : trimmed.slice(0, end)).toLowerCase();
}
