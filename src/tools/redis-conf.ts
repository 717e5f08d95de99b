/**
 * The redis.conf of a node of ours, as text in and out. Written once, when the cluster is made; afterwards the file is
 * the user's and the server's (CONFIG REWRITE), and only the directives that someone gives are replaced in it.
 *
 * It holds nothing but what makes the node a cluster node on this machine, so that it also serves as an example, and
 * no path: the node runs in its folder, from wherever it is started (`src/server/start/home.ts`).
 */
import { textOf } from '../node/config/file/text.js';
import { splitArguments } from '../node/config/setting.js';
import { HEAD_OF_OURS } from '../server/start/home.js';
import { UserError } from './trouble.js';

/** A directive and the rest of its line, as it stands in the file. */
export type Setting = readonly [name: string, value: string];

// biome-ignore format: a table
const LOCAL_CLUSTER: readonly Setting[] = [
  ['bind', '127.0.0.1 -::1'],               // for this machine only
  ['cluster-enabled', 'yes'],
  ['cluster-config-file', 'nodes.conf'],
  ['cluster-node-timeout', '5000'],         // as in the tutorials; a failover then takes about six seconds
  ['repl-diskless-sync-delay', '0'],        // no other replica is going to ask for the same snapshot
];

export function newConfig(port: number, settings: readonly Setting[]): string {
  return withSettings(`${HEAD_OF_OURS}\nport ${port}\n${LOCAL_CLUSTER.map(lineOf).join('')}`, settings);
}

/** Whether the node has TLS, and clients come in with it alone. */
export function isSecure(config: string): boolean {
  return valueIn(config, 'tls-cluster') === 'yes';
}

/**
 * The settings, with the port of the node in front unless its file has it: that with TLS, if the file or the settings
 * want TLS.
 */
export function withPort(config: string, settings: readonly Setting[], port: number): readonly Setting[] {
  const isTls = isSecure(withSettings(config, settings));
  const [plain, encrypted] = isTls ? ['0', String(port)] : [String(port), null];
  if (valueIn(config, 'port') === plain && valueIn(config, 'tls-port') === encrypted) return settings;
  return [['port', plain], ...(encrypted === null ? [] : [['tls-port', encrypted] as const]), ...settings];
}

/** A value as it has to stand in redis.conf, whatever it is made of. */
export function inQuotes(value: string): string {
  return `"${value.replaceAll(/["\\]/g, (letter) => `\\${letter}`)}"`;
}

/** The text of a file, whatever editor has saved it. */
export function configText(bytes: Uint8Array): string {
  return Buffer.from(textOf(bytes), 'latin1').toString('utf8');
}

/**
 * The settings in place of all lines of the same directives, at the end of the file. CONFIG REWRITE has written the
 * password into a line of the user `default` as well, which would outdo a new requirepass.
 */
export function withSettings(config: string, settings: readonly Setting[]): string {
  const replaced = new Set(settings.map(([name]) => name));
  const isOutdone = (line: string): boolean =>
    replaced.has(nameIn(line)) || (replaced.has('requirepass') && isOfDefault(line));
  const kept = config.split('\n').filter((line) => !isOutdone(line));
  while (kept.at(-1) === '') kept.pop();
  return `${kept.join('\n')}\n${settings.map(lineOf).join('')}`;
}

/** The file without any line of a directive. */
export function without(config: string, name: string): string {
  return config
    .split('\n')
    .filter((line) => nameIn(line) !== name)
    .join('\n');
}

const isOfDefault = (line: string): boolean => /^\s*user\s+default(\s|$)/i.test(line);

/** A password that a line of the user `default` gives it in plain letters: it counts, whatever requirepass is. */
function ownPassword(config: string): string | undefined {
  let passwords: string[] = [];
  for (const rule of wordsOf(config.split('\n').find(isOfDefault) ?? '')) {
    if (rule.startsWith('>')) passwords.push(rule.slice(1));
    else if (rule.startsWith('<')) passwords = passwords.filter((one) => one !== rule.slice(1));
    else if (/^(nopass|resetpass|reset)$/i.test(rule)) passwords = [];
  }
  return passwords[0];
}

/** The password that a client has to give, as far as the file tells; '' if none is needed. */
export function passwordIn(config: string): string {
  return ownPassword(config) ?? valueIn(config, 'requirepass') ?? '';
}

/** The value of a directive's last line, without quotes; null where the file has no such line. */
export function valueIn(config: string, name: string): string | null {
  const line = config
    .split('\n')
    .filter((one) => nameIn(one) === name)
    .at(-1);
  return line === undefined ? null : wordsOf(line).slice(1).join(' ');
}

/** Without quotes and escapes, which CONFIG REWRITE puts around whatever is not a plain word. */
function wordsOf(line: string): string[] {
  const bytes = Buffer.from(line.trim()).toString('latin1');
  const words = splitArguments(bytes) ?? bytes.split(/\s+/);
  return words.map((word) => Buffer.from(word, 'latin1').toString());
}

/** `maxmemory=64mb` as people type it. The value is the rest of the line in redis.conf, quotes and all. */
export function parseSetting(text: string): Setting {
  const at = text.indexOf('=');
  const name = text.slice(0, Math.max(at, 0)).trim().toLowerCase();
  if (!/^[a-z][a-z0-9-]*$/.test(name)) throw new UserError(`--config takes name=value, not "${text}"`);
  const value = text.slice(at + 1).trim();
  if (/[\r\n]/.test(value)) throw new UserError(`--config ${name} holds a line end`);
  if (OURS.has(name)) throw new UserError(`--config ${name} is set by "sextet up" itself${OURS.get(name)}`);
  return [name, value];
}

const OURS = new Map([
  ['port', ': use --port'],
  ['tls-port', ': use --tls'],
  ['dir', ': use --dir'],
  ['cluster-enabled', ''],
  ['cluster-config-file', ''],
  ['daemonize', ': use --detach'],
]);

/**
 * Adds `masterauth` where only `requirepass` is given. Otherwise replicas would never sync and nothing would ever fail
 * over, while all looks well.
 */
export function withReplicaPassword(settings: readonly Setting[]): readonly Setting[] {
  const requirepass = settings.findLast(([name]) => name === 'requirepass')?.[1];
  const password = ownPassword(settings.map(lineOf).join('')) ?? requirepass;
  if (password === undefined || settings.some(([name]) => name === 'masterauth')) return settings;
  return [...settings, ['masterauth', password]];
}

function lineOf([name, value]: Setting): string {
  return `${name} ${value === '' ? '""' : value}\n`;
}

function nameIn(line: string): string {
  const trimmed = line.trim();
  const end = trimmed.search(/\s/);
  return (end === -1 ? trimmed : trimmed.slice(0, end)).toLowerCase();
}
