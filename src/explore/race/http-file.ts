/**
 * Parses the `.http` format of VS Code's REST Client and JetBrains' HTTP Client. Variables stay in the text.
 *
 *   ### title ─▶ comments, `# @tag`, `@name = value` ─▶ request line ─▶ headers ─▶ empty line ─▶ body ─▶ `> {% … %}`
 */
import { readFileSync } from 'node:fs';
import { METHODS } from 'node:http';
import { dirname, resolve } from 'node:path';
import { fileText } from '../../base/file-text.js';
import { messageOf } from '../../base/host.js';
import { asFileError } from '../../server/file-error.js';
import { UsageError } from '../../terminal/subcommand.js';
import { capturesOf } from './http-handler.js';

export interface Request {
  /** Unique in the file, and safe in a shell. */
  readonly name: string;
  readonly title: string;
  /** The file and line, for messages. */
  readonly place: string;
  readonly tags: ReadonlyMap<string, string>;
  readonly method: string;
  readonly url: string;
  readonly headers: readonly (readonly [string, string])[];
  /** The lines of the body. A Buffer is a file that is sent unchanged. */
  readonly body: readonly (string | Buffer)[];
  /** The variables that the response handler sets, each with a part of the response such as `body.$.token`. */
  readonly captures: ReadonlyMap<string, string>;
}

export interface HttpFile {
  readonly path: string;
  readonly requests: Request[];
  readonly variables: Map<string, string>;
}

interface Line {
  readonly text: string;
  readonly place: string;
}

const COMMENT = /^\s*(#|\/\/)/;
const TAG = /^\s*(?:#+|\/\/)\s*@([\w-]+)\s*=?\s*(.*)$/;
const TAGS = ['name', 'setup', 'skip', 'no-cookie-jar', 'no-redirect', 'no-log', 'note'];
const VARIABLE = /^\s*@([^\s=]+)\s*=(.*)$/;
const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' };
const URL_START = /^(\/|\{\{|https?:\/\/|(localhost|[\d.]+|\[::1\])[:/])/i;
const HEADER = /^\s*([\w!$%&'*+.^`|~{}-]+)\s*:(.*)$/;
const AFTER_BODY = /^(>\s*\{%|> .*\.js\s*$|>>!? |<> )/;
const COMMENTED_REQUEST = /^[\s#/]+(GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS) +(\/|http|localhost|\{\{)/;

export function readHttpFile(path: string): HttpFile {
  const file: HttpFile = { path, requests: [], variables: new Map() };
  const blocks = [{ title: '', lines: [] as Line[] }];
  for (const [i, text] of readText(path)
    .split(/\r\n?|\n/)
    .entries()) {
    const title = /^\s*#{3,}(.*)/.exec(text)?.[1];
    if (title !== undefined) blocks.push({ title: TAG.test(text) ? '' : title.trim(), lines: [] });
    blocks.at(-1)!.lines.push({ text, place: `${path}:${i + 1}` });
  }
  for (const { title, lines } of blocks) parseBlock(file, title, lines);
  if (file.requests.every(isSetup)) throw new UsageError(`${path} has no request to race`);
  return file;
}

export function isSetup({ tags }: Request): boolean {
  return tags.has('setup');
}

export function errorAt({ place }: { readonly place: string }, problem: string): UsageError {
  return new UsageError(`${place}: ${problem}`);
}

function readBytes(path: string): Buffer {
  try {
    return readFileSync(path);
  } catch (error) {
    throw new UsageError(`Cannot open file ${path}: ${asFileError(error).message}`);
  }
}

export function readText(path: string, options?: { fatal: boolean }): string {
  const bytes = readBytes(path);
  try {
    return fileText(bytes, options);
  } catch (error) {
    throw errorAt({ place: path }, messageOf(error));
  }
}

function parseBlock(file: HttpFile, title: string, block: readonly Line[]): void {
  const lines = block.filter(({ text }) => !COMMENT.test(text));
  for (const line of takeWhile(lines, (text) => text.trim() === '' || VARIABLE.test(text))) define(file, line);
  while (lines.length > 0 && (lines.at(-1)!.text.trim() === '' || VARIABLE.test(lines.at(-1)!.text)))
    define(file, lines.pop()!);
  const first = lines.shift();
  const start = first === undefined ? 0 : block.indexOf(first);
  checkHasNoTag(block.slice(start));
  const tags = new Map(block.slice(0, start).flatMap(({ text }) => (TAG.test(text) ? [tagOf(text)] : [])));
  if (first === undefined || tags.has('skip')) return;
  // `# @host = …` is a variable that was commented out.
  for (const line of block.filter(({ text }) => TAG.test(text) && !text.includes('='))) {
    const [tag] = tagOf(line.text);
    if (!TAGS.includes(tag)) throw errorAt(line, `@${tag} is not supported. The tags are @${TAGS.join(', @')}`);
  }
  const { method, url } = parseRequestLine(
    first,
    takeWhile(lines, (text) => /^(\s*[?&]|\s+\/)/.test(text)),
  );
  const headers = takeWhile(lines, (text) => text.trim() !== '' && !AFTER_BODY.test(text)).map(parseHeader);
  const body = parseBody(
    takeWhile(lines, (text) => !AFTER_BODY.test(text)),
    dirname(file.path),
  );
  const wanted = slugOf(tags.get('name') ?? title) || slugOf(`${method} ${url.replace(/^(\w+:\/\/)?[^/]*|\?.*/g, '')}`);
  let name = wanted;
  for (let i = 2; file.requests.some((each) => each.name === name); i++) name = `${wanted}-${i}`;
  const captures = parseHandler(lines);
  file.requests.push({ name, title, place: first.place, tags, method, url, headers, body, captures });
}

/** Checks lines that no request follows. A request that was commented out may keep its tags. */
function checkHasNoTag(lines: readonly Line[]): void {
  for (const line of lines.slice(lines.findLastIndex(({ text }) => COMMENTED_REQUEST.test(text)) + 1)) {
    const tag = TAG.exec(line.text)?.[1] ?? '';
    // `# @name = Ann` may be a variable that was commented out.
    if (TAGS.includes(tag) && !/@\w+\s*=/.test(line.text))
      throw errorAt(line, `no request follows @${tag} in its block. Put it between ### and the request line`);
  }
}

function tagOf(text: string): [string, string] {
  const [, name = '', value = ''] = TAG.exec(text)!;
  return [name, value.trim()];
}

function define({ variables }: HttpFile, line: Line): void {
  const [, name, text = ''] = VARIABLE.exec(line.text) ?? [];
  if (name === undefined) return;
  const value = text.trim().replace(/\\(.)/g, (_, letter: string) => ESCAPES[letter] ?? letter);
  // The editors disagree about which definition a request gets.
  if ((variables.get(name) ?? value) !== value) throw errorAt(line, `@${name} already has another value. Rename one`);
  variables.set(name, value);
}

function takeWhile(lines: Line[], accepts: (text: string) => boolean): Line[] {
  const end = lines.findIndex(({ text }) => !accepts(text));
  return lines.splice(0, end < 0 ? lines.length : end);
}

function parseRequestLine(first: Line, rest: readonly Line[]): Pick<Request, 'method' | 'url'> {
  const line = [first, ...rest].map(({ text }) => text.trim().replace(/\s+HTTP\/[\d.]+$/i, '')).join('');
  if (line.startsWith('<')) throw errorAt(first, 'pre-request scripts are not supported. Use "@name = value"');
  const [, word = 'GET', url = ''] = /^(?:([a-z]+)\s+)?(.*)$/is.exec(line)!;
  const method = word.toUpperCase();
  if (METHODS.includes(method) && URL_START.test(url)) return { method, url };
  throw errorAt(first, 'expected an HTTP request, such as "POST http://localhost:3000/orders"');
}

function parseHeader(line: Line): [string, string] {
  const [, name, value = ''] = HEADER.exec(line.text) ?? [];
  if (name === undefined || /^\{\w/.test(name))
    throw errorAt(line, 'expected a header. Put an empty line before a body, and ### before a request');
  if (/^x-request-type: *graphql/i.test(line.text)) throw errorAt(line, 'write a GraphQL request with a JSON body');
  const scheme = /^authorization: *(digest|aws|cognito) /i.exec(line.text)?.[1];
  if (scheme !== undefined) throw errorAt(line, `${scheme} authentication is not supported`);
  return [name.toLowerCase(), value.trim()];
}

function parseBody(lines: Line[], dir: string): Request['body'] {
  takeWhile(lines, (text) => text.trim() === '');
  while (lines.at(-1)?.text.trim() === '') lines.pop();
  return lines.map((line) => {
    if (/^(GET|POST|PUT|PATCH|DELETE) +(\/|http|\{\{)/.test(line.text)) throw errorAt(line, 'put ### before a request');
    const [, mark, name] = /^<(@\w*)?\s+(\S.*)$/.exec(line.text.trimEnd()) ?? [];
    if (name === undefined) return line.text;
    const path = resolve(dir, name);
    if (mark === undefined) return readBytes(path);
    const encoding = mark.slice(1);
    if (encoding === '') return readText(path);
    if (!Buffer.isEncoding(encoding)) throw errorAt(line, `the encoding ${encoding} is not supported`);
    return readBytes(path).toString(encoding);
  });
}

/** `<> file` is the editor's link to an earlier response, and has no effect on the request. */
function parseHandler(all: readonly Line[]): Request['captures'] {
  const lines = all.filter(({ text }) => !text.startsWith('<> '));
  const captures = capturesOf(lines.map(({ text }) => text).join('\n'));
  if (captures !== null) return captures;
  throw errorAt(
    lines[0]!,
    'a response handler may only set variables with unconditional calls like ' +
      '> {% client.global.set("a", response.body.a) %}, and must end its block',
  );
}

function slugOf(text: string): string {
  return (text.match(/[\p{L}\p{N}_]+/gu) ?? []).join('-');
}
