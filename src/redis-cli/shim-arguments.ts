/**
 * Translates a command line of redis-cli into one of `sextet cli`, which is stricter.
 *
 * In redis-cli, a later option overrides an earlier one, also if one of them is part of a URL. A number ends at its
 * first invalid character. A user without a password has no effect.
 */
import { isAddress } from '../terminal/endpoints.js';
import { UsageError } from '../terminal/subcommand.js';
import { ALIASES, ENDS_ADDRESS, OPTIONS } from './options.js';
import { programOf } from './program.js';

export interface ShimLine {
  /** `--name` or `--name=value`. An unknown option, or an argument of --cluster, is unchanged. */
  readonly options: readonly string[];
  readonly command: readonly string[];
}

interface Flag {
  /** The key in OPTIONS. */
  readonly key: string;
  readonly long: string;
  readonly hasValue: boolean;
}

/** By short and by long name. */
export const FLAGS = new Map<string, Flag>();
for (const [key, { flags }] of Object.entries(OPTIONS)) {
  const [names = '', value] = flags.split(' <');
  const flag = { key, long: names.slice(names.indexOf('--')), hasValue: value !== undefined };
  for (const name of names.split(', ')) FLAGS.set(name, flag);
}

const INTEGER_OPTION = /^--(port|db|count|pipe-timeout|intrinsic-latency|cluster-(replicas|slots|timeout|pipeline))$/;
const IMPLY_TLS = ['--insecure', '--cacert', '--cert', '--key'];
const URL = /^(?:redis|valkey)(s)?:\/\/(?:(?:([^:]*):)?(.*)@)?(\[.*?\]|[^:/?#]*)(?::([^/?#]*))?(?:\/(.+))?/is;
/** Several hosts, or a parameter that only sextet knows. */
const EXTENDED_URL = /^\w+:\/\/(.*@)?[^@/?]*,[^@]*$|[?&](cacert|cert|key|insecure)\b/s;

export function nameOf(option: string): string {
  return option.split('=', 1)[0] as string;
}

export function translateArguments(args: readonly string[], env: NodeJS.ProcessEnv): ShimLine {
  const { options, command } = readOptions(args);
  const names = options.map(nameOf);
  const has = (pattern: RegExp): boolean => names.some((name) => pattern.test(name));
  const inVariable = env.REDISCLI_AUTH || (env.VALKEYCLI_AUTH && programOf(env).isValkey);
  const ineffective = [
    ...(inVariable || has(/^-(-pass|-askpass|-url|a|u)/) ? [] : ['--user']),
    ...(names.includes('--socket') ? ['--host', '--port', ...IMPLY_TLS] : []),
  ];
  const applies = (name: string, i: number): boolean =>
    !FLAGS.has(name) || name === '--cluster-weight' || (!ineffective.includes(name) && !names.includes(name, i + 1));
  return { options: options.filter((option, i) => applies(nameOf(option), i)), command };
}

function readOptions(args: readonly string[]): ShimLine {
  const options: string[] = [];
  for (let i = 0; i < args.length; i++) {
    const word = args[i] as string;
    const flag = FLAGS.get(ALIASES.get(word) ?? word);
    if (word === '--') return { options, command: args.slice(i + 1) };
    if (word === '--help' || (word === '-h' && i === args.length - 1)) return { options: ['--help'], command: [] };
    if (flag?.long === '--version') return { options: [flag.long], command: [] };
    if (flag) options.push(...(flag.hasValue ? withValue(flag.long, args[++i]) : [flag.long]));
    else if (word.startsWith('-') || options.some((option) => option.startsWith('--cluster='))) options.push(word);
    else if (namesServer(word, options)) options.push(`--url=${word}`);
    else return { options, command: args.slice(i) };
  }
  return { options, command: [] };
}

/** As in `sextet cli`, an address may precede the command. The 0 of `--scan 0` is not a port. */
function namesServer(word: string, before: readonly string[]): boolean {
  return (
    word !== '0' && /[\d:.]|^localhost$/.test(word) && !before.some((one) => ENDS_ADDRESS.test(one)) && isAddress(word)
  );
}

function withValue(name: string, text: string | undefined): string[] {
  if (text === undefined) throw new UsageError(`Unrecognized option or bad number: ${name} needs a value`);
  if (name === '--url') return optionsOfUrl(text) ?? [`--url=${text}`];
  if (name === '--show-pushes') return /^[yn]/i.test(text) ? [`${name}=${text.charAt(0).toLowerCase()}`] : [];
  if (name === '--interval') return [`${name}=${(Number.parseFloat(text) || 0).toFixed(6)}`];
  if (name === '--repeat') return [`${name}=${Math.max(integerOf(text), -1)}`];
  return [`${name}=${INTEGER_OPTION.test(name) ? integerOf(text) : text}`];
}

/** C's atoi. */
function integerOf(text: string): number {
  return Number.parseInt(text, 10) || 0;
}

/** Returns null for an address that server-url.ts must parse or refuse. */
function optionsOfUrl(text: string): string[] | null {
  const [matched, secure, user, password, host, port, path] = URL.exec(text) ?? [];
  if (matched === undefined || EXTENDED_URL.test(text)) return null;
  try {
    return [
      ...(secure ? ['--tls'] : []),
      ...(user ? [`--user=${decodeURIComponent(user)}`] : []),
      ...(password === undefined ? [] : [`--pass=${decodeURIComponent(password)}`]),
      ...(host ? [`--host=${host}`] : []),
      ...(port === undefined ? [] : withValue('--port', port)),
      ...(path === undefined ? [] : withValue('--db', path)),
    ];
  } catch {
    return null; // an invalid escape
  }
}
