/** Tests which requests the lab's HTTP server serves and which it rejects. */
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { type IncomingMessage, type RequestOptions, request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { browserCommand } from '../../../src/learn/lab-server/browser.js';
import { PageServer } from '../../../src/learn/lab-server/page-server.js';

let tempDir: string;
let address: URL;
let server: PageServer;

beforeAll(async () => {
  tempDir = mkdtempSync(join(tmpdir(), 'sextet-lab-'));
  const dir = join(tempDir, 'lab');
  mkdirSync(join(dir, 'assets'), { recursive: true });
  writeFileSync(join(tempDir, 'secret.txt'), 'secret');
  writeFileSync(join(dir, 'index.html'), '<!doctype html>');
  writeFileSync(join(dir, 'assets', 'a b.js'), 'export {};');
  writeFileSync(join(dir, 'assets', 'lua.wasm'), '\0asm');
  writeFileSync(join(dir, 'assets', 'grader-a_1.js'), '');
  if (process.platform !== 'win32') symlinkSync(join(tempDir, 'secret.txt'), join(dir, 'link.txt'));
  server = new PageServer(dir, null);
  address = new URL(await server.listen(0));
});

afterAll(() => {
  server.close();
  rmSync(tempDir, { recursive: true, force: true });
});

interface HttpResponse {
  readonly status: number | undefined;
  readonly headers: IncomingMessage['headers'];
  readonly text: string;
}

/** Sends the path verbatim. `fetch` would normalize it. */
function get(path: string, options: RequestOptions = {}): Promise<HttpResponse> {
  const { hostname, port } = address;
  return new Promise((resolve, reject) => {
    const sent = request({ hostname, port, path, ...options }, async (response) => {
      const chunks: Buffer[] = [];
      for await (const chunk of response) chunks.push(chunk as Buffer);
      resolve({ status: response.statusCode, headers: response.headers, text: Buffer.concat(chunks).toString() });
    });
    sent.on('error', reject);
    sent.end();
  });
}

describe('page server', () => {
  // biome-ignore format: a table
  test.each([
    // path                            type                              text
    ['/',                              'text/html; charset=utf-8',       '<!doctype html>'],
    ['/?x=1',                          'text/html; charset=utf-8',       '<!doctype html>'],
    ['/index.html',                    'text/html; charset=utf-8',       '<!doctype html>'],
    ['/assets/a%20b.js',               'text/javascript; charset=utf-8', 'export {};'],
    ['/assets/lua.wasm',               'application/wasm',               '\0asm'],
  ])('serves %s', async (path, type, text) => {
    const response = await get(path);
    expect(response).toMatchObject({ status: 200, text });
    expect(response.headers['content-type']).toBe(type);
    expect(response.headers['cache-control']).toBe('no-store');
    expect(response.headers['content-security-policy']).toMatch(/^default-src 'none'; /);
  });

  test('only the grader may evaluate code, and it may load nothing', async () => {
    const policyOf = async (path: string): Promise<unknown> => (await get(path)).headers['content-security-policy'];
    expect(await policyOf('/assets/grader-a_1.js')).toBe("default-src 'none'; script-src 'unsafe-eval'");
    for (const path of ['/', '/assets/a%20b.js', '/?assets/grader-a_1.js', '/assets/grader-missing.js'])
      expect(await policyOf(path)).toContain("; script-src 'self' 'wasm-unsafe-eval';");
  });

  test.each([
    '/assets',
    '/assets/',
    '/nothing.js',
    '/../secret.txt',
    '/assets/../../secret.txt',
    '/%2e%2e/secret.txt',
    '/..%2fsecret.txt',
    '/..%5csecret.txt',
    '//secret.txt',
    '/link.txt',
    '/index.html%00',
    '/%',
    '/%ff',
  ])('replies 404 to %s', async (path) => {
    expect(await get(path)).toMatchObject({ status: 404, text: 'File not found.\n' });
  });

  test('accepts only 127.0.0.1 and localhost with its own port as the Host header', async () => {
    const { port } = address;
    expect(await get('/', { headers: { host: `localhost:${port}` } })).toMatchObject({ status: 200 });
    for (const host of ['lab.example', `lab.example:${port}`, '127.0.0.1', `127.0.0.1:${port}.example`])
      expect(await get('/', { headers: { host } })).toMatchObject({
        status: 403,
        text: `The lab is available only at http://127.0.0.1:${port}/.\n`,
      });
  });

  test('rejects cross-origin requests', async () => {
    const { origin } = address;
    expect(await get('/', { headers: { origin } })).toMatchObject({ status: 200 });
    for (const other of ['null', 'http://lab.example', origin.replace('http:', 'https:'), 'http://127.0.0.1:1'])
      expect(await get('/', { headers: { origin: other } })).toMatchObject({ status: 403 });
  });

  test('allows HEAD and rejects PUT and POST', async () => {
    expect(await get('/', { method: 'HEAD' })).toMatchObject({ status: 200, text: '' });
    expect(await get('/', { method: 'PUT' })).toMatchObject({ status: 405 });
    expect(await get('/live', { method: 'POST' })).toMatchObject({ status: 405 });
  });

  test('listen rejects if the port is in use', async () => {
    const second = new PageServer(tempDir, null);
    await expect(second.listen(Number(address.port))).rejects.toMatchObject({ code: 'EADDRINUSE' });
  });
});

// biome-ignore format: a table
test.each([
  ['darwin', {},                                'open'],
  ['win32',  {},                                'rundll32'],
  ['linux',  { DISPLAY: ':0' },                 'xdg-open'],
  ['linux',  { WAYLAND_DISPLAY: 'wayland-0' },  'xdg-open'],
  ['linux',  {},                                undefined],
] as const)('the browser command on %s with %o is %s', (platform, environment, program) => {
  expect(browserCommand(platform, environment)?.[0]).toBe(program);
});
