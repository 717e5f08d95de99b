/**
 * Serves the page of the lab to the browsers of this machine, and to nobody else.
 *
 *   another machine                          the port is open on 127.0.0.1 only
 *   a name that was made to lead here        Host is another one: refused (DNS rebinding)
 *   a script from elsewhere in our page      Content-Security-Policy: nothing but what this server has
 *   a path out of the folder                 a file is served if the list of the folder has it
 *
 * Nothing is kept by a browser: the next start has another port anyway, and a page that was built anew is seen at once.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type OutgoingHttpHeaders, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { extname, join, relative, sep } from 'node:path';
import { LOCALHOST } from '../../tools/ports.js';

const FRONT = 'index.html';

const TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.json': 'application/json',
  '.map': 'application/json',
  '.txt': 'text/plain; charset=utf-8',
  '.wasm': 'application/wasm',
  '.svg': 'image/svg+xml',
  '.png': 'image/png',
  '.ico': 'image/x-icon',
  '.woff2': 'font/woff2',
};

/** Scripts run in Lua's WebAssembly, and the cluster in a worker of the page. */
const POLICY = [
  "default-src 'none'",
  "script-src 'self' 'wasm-unsafe-eval'",
  "worker-src 'self'",
  "connect-src 'self'",
  "style-src 'self'",
  "img-src 'self' data:",
  "font-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
].join('; ');

const HEADERS: OutgoingHttpHeaders = {
  'Content-Security-Policy': POLICY,
  'Cross-Origin-Opener-Policy': 'same-origin',
  'Cross-Origin-Resource-Policy': 'same-origin',
  'Referrer-Policy': 'no-referrer',
  'X-Content-Type-Options': 'nosniff',
  'Cache-Control': 'no-store',
};

/** Answers what is not in the folder. */
export interface Annex {
  readonly path: string;
  answer(request: IncomingMessage, response: ServerResponse): Promise<void>;
}

export class PageServer {
  private readonly server = createServer((request, response) => this.answer(request, response));

  constructor(
    private readonly folder: string,
    private readonly annex: Annex | null,
  ) {}

  /** Opens a port, any free one for 0. Returns the address of the page; rejects where the port is taken. */
  listen(port: number): Promise<string> {
    return new Promise((resolve, reject) => {
      this.server.once('error', reject);
      this.server.listen(port, LOCALHOST, () => resolve(`http://${LOCALHOST}:${this.port}/`));
    });
  }

  close(): void {
    this.server.close();
    this.server.closeAllConnections();
  }

  private get port(): number {
    return (this.server.address() as AddressInfo).port;
  }

  private answer(request: IncomingMessage, response: ServerResponse): void {
    for (const [name, value] of Object.entries(HEADERS)) response.setHeader(name, value ?? '');
    const hosts = hostsOf(this.port);
    const { method = '', headers } = request;
    if (!hosts.includes(headers.host ?? '')) return refuse(response, 403, `The lab is at http://${hosts[0]}/ only.`);
    const isFromElsewhere = headers.origin !== undefined && !hosts.some((host) => headers.origin === `http://${host}`);
    if (isFromElsewhere) return refuse(response, 403, 'Other pages get nothing here.');
    const path = pathOf(request);
    if (path === this.annex?.path) return void this.annex.answer(request, response);
    if (method !== 'GET' && method !== 'HEAD') return refuse(response, 405, 'There are only files here.');
    const name = path === '' ? FRONT : path;
    const bytes = read(this.folder, name);
    if (bytes === null) return refuse(response, 404, 'There is no such file.');
    const type = TYPES[extname(name)] ?? 'application/octet-stream';
    response.writeHead(200, { 'Content-Type': type, 'Content-Length': bytes.length });
    response.end(method === 'HEAD' ? undefined : bytes);
  }
}

/** Names by which a browser calls this server. It leaves the usual port away. */
function hostsOf(port: number): string[] {
  const names = [LOCALHOST, 'localhost'];
  return [...names.map((name) => `${name}:${port}`), ...(port === 80 ? names : [])];
}

/** The path without `/` in front; one that cannot be read is the name of no file. */
function pathOf({ url = '/' }: IncomingMessage): string {
  const [path = ''] = url.split('?');
  try {
    return decodeURIComponent(path.slice(1));
  } catch {
    return path;
  }
}

export function refuse(response: ServerResponse, status: number, sentence: string): void {
  response.writeHead(status, { 'Content-Type': TYPES['.txt'] });
  response.end(`${sentence}\n`);
}

/** A file of the folder; null if its list does not have it, or while it is built anew. */
function read(folder: string, name: string): Buffer | null {
  try {
    const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
    const paths = files.map((entry) => relative(folder, join(entry.parentPath, entry.name)).split(sep).join('/'));
    return paths.includes(name) ? readFileSync(join(folder, name)) : null;
  } catch {
    return null;
  }
}
