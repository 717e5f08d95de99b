/** Reads a configuration file in the format of redis-cluster-proxy. */
import { readFileSync, realpathSync } from 'node:fs';
import { splitArguments } from '../../base/quoting.js';
import { decodeText } from '../../base/text.js';
import { linesOf } from '../../node/config/file/text.js';
import { type Address, parseAddress } from '../../proxy/routing/topology.js';
import { applySetting, findSetting, type Settings } from '../../proxy/settings.js';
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
    if (line === '' || line.startsWith('#')) continue;
    const words = splitArguments(Buffer.from(line, 'latin1'))?.map((word) => word.toString('latin1'));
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

function applyDirective({ settings, entryPoints }: ProxyConfig, directive: string, value: string): string | null {
  if (directive === 'cluster' || directive === 'entry-point') {
    const address = parseEntryPoint(value);
    if (address !== null) entryPoints.push(address);
    return address === null ? `${directive} must be host:port or the path of a Unix socket` : null;
  }
  const name = findSetting(directive);
  return name === null ? `unknown directive '${decodeText(directive)}'` : applySetting(settings, name, value);
}
