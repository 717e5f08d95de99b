/** Reads a configuration file in the format of redis-cluster-proxy. */
import { readFileSync, realpathSync } from 'node:fs';
import { splitArguments } from '../../base/quoting.js';
import { decodeText } from '../../base/text.js';
import { type Address, parseAddress } from '../../parsers/address.js';
import { linesOf } from '../../node/config/file/text.js';
import { applySetting, findSetting, SETTINGS, type Settings } from '../../proxy/settings.js';
import { asFileError } from '../file-error.js';

export interface ProxyConfig {
  readonly settings: Settings;
  readonly entryPoints: Address[];
  /** The absolute path of the configuration file as a byte string, or ''. */
  readonly file: string;
}

/** Parses `host:port`, `:port`, or the path of a Unix socket. */
export function parseEntryPoint(text: string): Address | null {
  if (/[/\\]|\.sock$/.test(text)) return text.includes('://') ? null : { host: text, port: 0 };
  const address = parseAddress(text);
  return address === null || address.port === 0 ? null : { host: address.host || '127.0.0.1', port: address.port };
}

/** Applies a file, or standard input for `-`. Returns null, or a message that names the file and the line. */
export function loadConfigFile(config: ProxyConfig, path: string): string | null {
  const binds: string[] = [];
  const problem = load(config, path, binds, []);
  if (binds.length > 0) config.settings.bind = binds.join(' ');
  return problem;
}

function load(config: ProxyConfig, path: string, binds: string[], including: readonly string[]): string | null {
  let lines: string[];
  let identity: string;
  try {
    identity = path === '-' ? path : realpathSync(path);
    if (including.includes(identity)) return `${path} includes itself`;
    lines = linesOf(readFileSync(path === '-' ? 0 : path));
  } catch (error) {
    return `Cannot read ${path}: ${asFileError(error).message}`;
  }
  for (const [index, line] of lines.entries()) {
    const words = splitArguments(Buffer.from(withoutComment(line), 'latin1'))?.map((word) => word.toString('latin1'));
    if (words?.length === 0) continue;
    const [name = '', ...values] = words ?? [];
    const [value = ''] = values;
    const directive = name.toLowerCase();
    let problem: string | null = null;
    if (words === undefined) problem = 'unbalanced quotes';
    else if (directive === 'bind' && values.length > 0) binds.push(...values);
    else if (values.length !== 1) problem = `${decodeText(name)} takes one value`;
    else if (directive === 'include') problem = load(config, decodeText(value), binds, [...including, identity]);
    else problem = applyDirective(config, directive, value);
    if (problem !== null) return `${path}, line ${index + 1}: ${problem}`;
  }
  return null;
}

/**
 * Removes a comment, which starts at a `#` outside quotes. A `#` in the value of a password or a path belongs to that
 * value, so there a comment must follow a space.
 */
function withoutComment(line: string): string {
  for (const { 0: token, index } of line.matchAll(/"(?:\\.|[^"\\])*"|'(?:\\'|[^'])*'|#/g)) {
    if (token !== '#') continue;
    const before = line.slice(0, index);
    const [name = '', ...values] = before.split(/\s+/);
    if (index === 0 || (values.length > 0 && !isInsideText(name, values))) return before;
  }
  return line;
}

function isInsideText(name: string, values: readonly string[]): boolean {
  const setting = findSetting(name);
  const isText = setting === null ? /^include$/i.test(name) : SETTINGS[setting].parse('#') !== undefined;
  return isText && values.length === 1 && !/["']$/.test(values.join(''));
}

function applyDirective({ settings, entryPoints }: ProxyConfig, directive: string, value: string): string | null {
  if (directive === 'cluster' || directive === 'entry-point') {
    const address = parseEntryPoint(value);
    if (address !== null) entryPoints.push(address);
    return address === null ? `${directive} must be host:port or the path of a Unix socket` : null;
  }
  const name = findSetting(directive);
  return name === null ? `unknown directive '${decodeText(directive)}'` : applySetting(settings, name, value);
}
