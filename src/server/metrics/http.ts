/**
 * A minimal HTTP server for a port without authentication: one request per connection, and nothing but its first line.
 * Node's HTTP server would run every pipelined request despite `Connection: close`, and refuses new connections while
 * idle ones fill its limit.
 */
import { createServer, type Server, type Socket } from 'node:net';

export type Page = readonly [status: keyof typeof REASONS, text: string];
export type PageSource = (path: string) => Promise<Page>;

const REASONS = {
  200: 'OK',
  400: 'Bad Request',
  404: 'Not Found',
  405: 'Method Not Allowed',
  431: 'Request Header Fields Too Large',
  503: 'Service Unavailable',
} as const;

/** Clients get few of the process's file descriptors, and not for long. */
const MAX_CONNECTIONS = 16;
const LIFETIME_MS = 10_000;
const MAX_REQUEST_BYTES = 16 * 1024;
const REQUEST_LINE = /^(\S+) (?:https?:\/\/[^/\s]+)?(\/[^?\s]*)\S* HTTP\/1\.[01]\r?\n/;

export function createHttpServer(pageAt: PageSource): Server {
  const open = new Map<Socket, string | undefined>();
  return createServer({ allowHalfOpen: true }, (socket) => {
    const deadline = setTimeout(() => socket.destroy(), LIFETIME_MS);
    socket.on('error', () => {}); // `close` follows
    socket.on('close', () => {
      clearTimeout(deadline);
      open.delete(socket);
    });
    open.set(socket, socket.remoteAddress);
    if (open.size > MAX_CONNECTIONS) evict(open);
    serve(socket, pageAt);
  });
}

/** Closes the oldest connection of the address that has the most, so that no other host can displace a probe. */
function evict(open: Map<Socket, string | undefined>): void {
  const addresses = [...open.values()];
  const counts = addresses.map((address) => addresses.filter((other) => other === address).length);
  const socket = [...open.keys()][counts.indexOf(Math.max(...counts))] as Socket;
  open.delete(socket);
  socket.destroy();
}

function serve(socket: Socket, pageAt: PageSource): void {
  let head = '';
  let isAnswered = false;
  socket.on('end', () => isAnswered || socket.destroy());
  socket.on('data', (bytes: Buffer) => {
    // Reading goes on after the request, to notice the client's close, but not for a client that keeps sending.
    if (socket.bytesRead > MAX_REQUEST_BYTES) socket.pause();
    if (isAnswered) return;
    head += bytes.toString('latin1', 0, MAX_REQUEST_BYTES - head.length);
    const isComplete = head.includes('\n\r\n') || head.includes('\n\n');
    if (!isComplete && head.length < MAX_REQUEST_BYTES) return;
    isAnswered = true;
    const [, method, path] = REQUEST_LINE.exec(head) ?? [];
    const send = (page: Page): void => void socket.end(responseOf(page, method !== 'HEAD'));
    if (!isComplete) send([431, 'The request is too large\n']);
    else if (path === undefined) send([400, 'This is an HTTP port\n']);
    else if (method !== 'GET' && method !== 'HEAD') send([405, 'Use GET\n']);
    else void pageAt(path).then(send);
  });
}

function responseOf([status, text]: Page, hasBody: boolean): string {
  return [
    `HTTP/1.1 ${status} ${REASONS[status]}`,
    'Content-Type: text/plain; version=0.0.4; charset=utf-8',
    `Content-Length: ${Buffer.byteLength(text)}`,
    'Connection: close',
    'Allow: GET, HEAD',
    '',
    hasBody ? text : '',
  ].join('\r\n');
}
