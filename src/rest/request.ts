/** Turns an HTTP request of Upstash's REST protocol into commands. The head is checked before the body is read. */
import { type Command, CommandReader, EMPTY_COMMAND } from './json-commands.js';
import { Refusal } from './refusal.js';

export interface HttpHead {
  readonly method?: string | undefined;
  readonly url?: string | undefined;
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
}

export interface Tokens {
  readonly token: string;
  /** '' if there is none. */
  readonly readOnlyToken: string;
}

export type RequestKind = 'command' | 'pipeline' | 'transaction' | 'stream';
export type Encoding = 'json' | 'base64' | 'resp2' | 'events';

export interface RestRequest {
  readonly kind: RequestKind;
  readonly encoding: Encoding;
  readonly isReadOnly: boolean;
  /** The arguments before and after the body. */
  readonly path: readonly string[];
  readonly query: readonly string[];
}

export const METHODS: readonly string[] = ['POST', 'GET', 'PUT', 'HEAD'];

const KINDS = new Map<string, RequestKind>([
  ['pipeline', 'pipeline'],
  ['multi-exec', 'transaction'],
  ['subscribe', 'stream'],
  ['psubscribe', 'stream'],
  ['monitor', 'stream'],
]);

export function readHead({ method = '', url = '', headers }: HttpHead, tokens: Tokens): RestRequest | Refusal {
  // The endpoint serves no pages, so every page is of another origin. `none` means that the user typed the URL.
  if (headers.origin !== undefined || (headers['sec-fetch-site'] ?? 'none') !== 'none')
    return new Refusal('ERR requests from web pages are not allowed', 403);
  if (!METHODS.includes(method)) return new Refusal(`ERR the method must be one of ${METHODS.join(', ')}`, 405);
  if (url[0] !== '/' || /%(?![\da-f]{2})/i.test(url)) return new Refusal('ERR invalid URL');
  const [pathname, search] = splitAt(url, '?');
  const { query, urlToken } = readQuery(search ?? '');
  const token = /^bearer +(.*)/i.exec(String(headers.authorization))?.[1] ?? urlToken;
  const isReadOnly = !isToken(token, tokens.token);
  if (isReadOnly && !isToken(token, tokens.readOnlyToken))
    return new Refusal('WRONGPASS invalid or missing auth token', 401);
  const path = pathname === '/' ? [] : pathname.replace(/\/$/, '').slice(1).split('/').map(percentDecode);
  const kind = KINDS.get(path[0]?.toLowerCase() ?? '') ?? 'command';
  const isBatch = kind === 'pipeline' || kind === 'transaction';
  if (isBatch ? path.length + query.length > 1 : path.length === 0 && query.length > 0)
    return new Refusal('ERR a request with its commands in the body takes no arguments in the URL');
  if (kind === 'stream' && method === 'HEAD') return new Refusal('ERR an event stream needs GET or POST');
  const encoding = encodingOf(headers, kind);
  return encoding instanceof Refusal ? encoding : { kind, encoding, isReadOnly, path, query };
}

/** `body` is a byte string. */
export function readCommands(
  { kind, path, query }: RestRequest,
  body: string,
  hasHeap: (bytes: number) => boolean,
): Command[] | Refusal {
  // @upstash/redis subscribes with the body `[]`, which is not a channel.
  if (kind === 'stream') return [[...path, ...query]];
  if (kind === 'command' && path.length > 0) return [body === '' ? [...path, ...query] : [...path, body, ...query]];
  if (body === '') return EMPTY_COMMAND;
  const reader = new CommandReader(body, hasHeap);
  return kind === 'command' ? reader.readOne() : reader.readMany();
}

/** Returns the reason why an endpoint cannot use these tokens, or null. */
export function checkTokens({ token, readOnlyToken }: Tokens): string | null {
  if (token === '') return 'rest-port needs a rest-token';
  if (token === readOnlyToken) return 'rest-readonly-token must differ from rest-token';
  return /[^!-~]/.test(token + readOnlyToken) ? 'A REST token must be printable ASCII without spaces' : null;
}

function encodingOf(headers: HttpHead['headers'], kind: RequestKind): Encoding | Refusal {
  const format = String(headers['upstash-response-format'] ?? 'json').toLowerCase();
  const encoding = String(headers['upstash-encoding'] ?? '').toLowerCase();
  if (format !== 'json' && format !== 'resp2') return new Refusal('ERR Upstash-Response-Format must be json or resp2');
  if (encoding !== '' && encoding !== 'base64') return new Refusal('ERR Upstash-Encoding must be base64');
  if (encoding !== '' && format === 'resp2') return new Refusal('ERR the format resp2 cannot be encoded in base64');
  if (kind === 'stream') return 'events';
  return encoding || (kind === 'transaction' ? 'json' : format);
}

function readQuery(search: string): { query: string[]; urlToken: string } {
  const query: string[] = [];
  let urlToken = '';
  for (const parameter of search === '' ? [] : search.split('&')) {
    const [name, value = ''] = splitAt(parameter, '=');
    if (name === '_token') urlToken = percentDecode(value);
    else for (const word of [name, value]) if (word !== '') query.push(percentDecode(word.replaceAll('+', ' ')));
  }
  return { query, urlToken };
}

function splitAt(text: string, separator: string): [string, string?] {
  const at = text.indexOf(separator);
  return at < 0 ? [text] : [text.slice(0, at), text.slice(at + 1)];
}

/** Unlike `decodeURIComponent`, accepts bytes that are not UTF-8. */
function percentDecode(text: string): string {
  return text.replace(/%(..)/g, (_, digits) => String.fromCharCode(Number.parseInt(digits, 16)));
}

/** The duration depends only on the length of `given`. */
function isToken(given: string, token: string): boolean {
  if (token === '') return false;
  let difference = given.length ^ token.length;
  for (let i = 0; i < given.length; i++) difference |= given.charCodeAt(i) ^ token.charCodeAt(i % token.length);
  return difference === 0;
}
