/** Sends the requests of a `.http` file. Redirects are not followed, so no request can leave the application. */
import { type IncomingMessage, request as httpRequest } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { errorAt, type HttpFile, isSetup, type Request } from './http-file.js';
import type { Response } from './response.js';
import { Variables } from './variables.js';

interface Message {
  /** Starts with a slash if the file names no host. */
  readonly url: string;
  readonly headers: Record<string, string>;
  readonly body: Buffer;
}

const LOOPBACK = /^(localhost|127(\.\d+){3}|0\.0\.0\.0|\[::1\])$/;

/** Checks every request, and returns their origin, or null if they name none. */
export function originOf(file: HttpFile): URL | null {
  let first: URL | null = null;
  for (const request of file.requests) {
    const { url } = messageOf(request, new Variables(file, request, null));
    if (url.startsWith('/')) continue;
    if (!URL.canParse(url)) throw errorAt(request, 'the URL is invalid');
    const { protocol, hostname, origin, port } = new URL(url);
    if (protocol !== 'http:' || !LOOPBACK.test(hostname))
      throw errorAt(request, `${origin} is not supported. Use http://localhost with the port of the application`);
    first ??= new URL(origin);
    if (port !== first.port) throw errorAt(request, `all requests must go to ${first.origin}, as the first one does`);
  }
  return first;
}

/** The client of one run. Only the setup leaves cookies and responses, so a request is the same in every order. */
export class HttpClient {
  private readonly responses = new Map<Request, Response>();
  private readonly cookies = new Map<string, string>();

  constructor(
    private readonly file: HttpFile,
    private readonly origin: URL,
  ) {}

  async send(request: Request): Promise<Response> {
    const { url, headers, body } = messageOf(request, new Variables(this.file, request, this.responses));
    const { pathname, search } = new URL(url.startsWith('/') ? this.origin.origin + url : url);
    const usesJar = !request.tags.has('no-cookie-jar');
    const own = headers.cookie?.split(/; */) ?? [];
    const stored = [...this.cookies].filter(([name]) => !own.some((each) => each.startsWith(`${name}=`)));
    if (usesJar && stored.length > 0) headers.cookie = [...own, ...stored.map(([, each]) => each)].join('; ');
    // A kept connection could time out just as it is used again.
    const options = { method: request.method, path: pathname + search, headers, agent: false };
    const incoming = await new Promise<IncomingMessage>((resolve, reject) =>
      httpRequest(this.origin, options, resolve).on('error', reject).end(body),
    );
    const text = String(await buffer(incoming));
    const response = { path: pathname, status: incoming.statusCode!, headers: incoming.headers, text };
    if (!isSetup(request)) return response;
    this.responses.set(request, response);
    if (usesJar) for (const cookie of response.headers['set-cookie'] ?? []) this.store(cookie);
    return response;
  }

  private store(cookie: string): void {
    const name = cookie.split('=')[0]!;
    const maxAge = /; *max-age=(-?\d+)/i.exec(cookie)?.[1];
    const expiresAt = Date.parse(/; *expires=([^;]+)/i.exec(cookie)?.[1] ?? '');
    if (maxAge === undefined ? expiresAt <= Date.now() : Number(maxAge) <= 0) this.cookies.delete(name);
    else this.cookies.set(name, cookie.split(';')[0]!);
  }
}

function messageOf(request: Request, variables: Variables): Message {
  const headers: Record<string, string> = {};
  for (const [key, value] of request.headers) {
    const name = variables.expand(key);
    const values = [headers[name], Buffer.from(variables.expand(value)).toString('latin1')];
    headers[name] = values.filter(Boolean).join(name === 'cookie' ? '; ' : ', ');
    if (/[\r\n]/.test(headers[name])) throw errorAt(request, `the header ${name} contains a line break`);
  }
  const [, user, password] = /^Basic +([^ :]+)(?::| +)(.*)$/i.exec(headers.authorization ?? '') ?? [];
  if (user !== undefined) headers.authorization = `Basic ${btoa(`${user}:${password}`)}`;
  const lines = request.body.map((line) => (typeof line === 'string' ? variables.expand(line) : line));
  const body = bodyOf(lines, headers['content-type']?.toLowerCase() ?? '');
  if (body.length > 0 || 'content-length' in headers) headers['content-length'] = String(body.length);
  headers['accept-encoding'] = 'identity';
  headers['user-agent'] ??= 'sextet';
  const target = variables.expand(request.url);
  const url = target.startsWith('/') ? (headers.host ?? '') + target : target;
  return { url: /^(\/|\w+:\/\/)/.test(url) ? url : `http://${url}`, headers, body };
}

function bodyOf(lines: Request['body'], type: string): Buffer {
  if (type.includes('x-www-form-urlencoded') && lines.every((line) => typeof line === 'string')) {
    const form = lines
      .join('\n')
      .trim()
      .replace(/\s*([&=])\s*/g, '$1');
    return Buffer.from(form.replace(/[^!-~]+/g, encodeURIComponent));
  }
  const parts = lines.flatMap((line) => [line, type.startsWith('multipart/') ? '\r\n' : '\n']);
  if (!/^multipart\/|ndjson/.test(type)) parts.pop();
  return Buffer.concat(parts.map((part) => Buffer.from(part)));
}
