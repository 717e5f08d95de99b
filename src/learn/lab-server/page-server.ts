/**
 * The HTTP server for the lab's static files. It serves only browsers on this machine.
 *
 *   remote access        it listens on 127.0.0.1 only
 *   DNS rebinding        it rejects requests with any other Host header
 *   script injection     the Content-Security-Policy allows only this origin
 *   path traversal       it serves only files that appear in the directory listing
 *
 * Caching is disabled, so that a rebuilt page shows immediately. The port usually changes on each start anyway.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type OutgoingHttpHeaders, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { extname, join, relative, sep } from 'node:path';
import { findSharedPort } from '../../server/net/port-probe.js';
import { LOCALHOST } from '../../deploy/ports.js';

const INDEX_FILE = 'index.html';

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

/** The Content-Security-Policy. It allows WebAssembly for Lua scripts, and a web worker for the simulated cluster. */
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

/**
 * A worker has the policy of its own script. The grader may evaluate a student's code, and may not use the network.
 * scripts/build-lab.mjs names the file.
 */
const GRADER_POLICY = "default-src 'none'; script-src 'unsafe-eval'";
const GRADER_FILE = /^assets\/grader-[\w-]+\.js$/;

const HEADERS: OutgoingHttpHeaders = {
  'Content-Security-Policy': POLICY,
  'Cross-Origin-Opener-Policy': 'same-origin',
  'Cross-Origin-Resource-Policy': 'same-origin',
  'Referrer-Policy': 'no-referrer',
  'X-Content-Type-Options': 'nosniff',
  'Cache-Control': 'no-store',
};

/** Handles requests for one dynamic path instead of serving a static file. */
export interface RouteHandler {
  readonly path: string;
  handle(request: IncomingMessage, response: ServerResponse): Promise<void>;
}

export class PageServer {
  private readonly server = createServer((request, response) => this.handle(request, response));

  constructor(
    private readonly dir: string,
    private readonly route: RouteHandler | null,
  ) {}

  /** Listens on `port`, or on a free port if it is 0. Resolves to the page's URL; rejects if the port is in use. */
  async listen(port: number): Promise<string> {
    if ((await findSharedPort([port])) !== null)
      throw Object.assign(new Error(`Port ${port} is in use`), { code: 'EADDRINUSE' });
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

  private handle(request: IncomingMessage, response: ServerResponse): void {
    for (const [name, value] of Object.entries(HEADERS)) response.setHeader(name, value ?? '');
    const hosts = hostsOf(this.port);
    const { method = '', headers } = request;
    if (!hosts.includes(headers.host ?? ''))
      return sendError(response, 403, `The lab is available only at http://${hosts[0]}/.`);
    const isCrossOrigin = headers.origin !== undefined && !hosts.some((host) => headers.origin === `http://${host}`);
    if (isCrossOrigin) return sendError(response, 403, 'Cross-origin requests are not allowed.');
    const path = pathOf(request);
    if (path === this.route?.path) return void this.route.handle(request, response);
    if (method !== 'GET' && method !== 'HEAD') return sendError(response, 405, 'Only GET and HEAD are allowed.');
    const name = path === '' ? INDEX_FILE : path;
    const bytes = read(this.dir, name);
    if (bytes === null) return sendError(response, 404, 'File not found.');
    if (GRADER_FILE.test(name)) response.setHeader('Content-Security-Policy', GRADER_POLICY);
    const type = TYPES[extname(name)] ?? 'application/octet-stream';
    response.writeHead(200, { 'Content-Type': type, 'Content-Length': bytes.length });
    response.end(method === 'HEAD' ? undefined : bytes);
  }
}

/** Returns the accepted values of the Host header. Browsers omit port 80. */
function hostsOf(port: number): string[] {
  const names = [LOCALHOST, 'localhost'];
  return [...names.map((name) => `${name}:${port}`), ...(port === 80 ? names : [])];
}

/** Returns the decoded path without its leading slash. An undecodable path is returned as is and matches no file. */
function pathOf({ url = '/' }: IncomingMessage): string {
  const [path = ''] = url.split('?');
  try {
    return decodeURIComponent(path.slice(1));
  } catch {
    return path;
  }
}

export function sendError(response: ServerResponse, status: number, message: string): void {
  response.writeHead(status, { 'Content-Type': TYPES['.txt'] });
  response.end(`${message}\n`);
}

/**
 * Reads a file in `dir`. Returns null if the file is not in the directory listing, or cannot be read because the lab is
 * being rebuilt.
 */
function read(dir: string, name: string): Buffer | null {
  try {
    const files = readdirSync(dir, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
    const paths = files.map((entry) => relative(dir, join(entry.parentPath, entry.name)).split(sep).join('/'));
    return paths.includes(name) ? readFileSync(join(dir, name)) : null;
  } catch {
    return null;
  }
}
