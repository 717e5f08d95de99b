import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { pathOf } from '../../scripts/apt.mjs';
import { fetchDebianFile } from './debian-snapshot.mjs';

/** The download is synchronous, so the mock needs its own thread. */
const MOCK = `
  const server = require('node:http').createServer(({ url }, response) => {
    if (url === '/file/kept') return response.writeHead(302, { location: '/file/kept/name' }).end();
    const body = { '/file/kept/name': 'source', '/file/changed': 'other' }[url];
    response.writeHead(body ? 200 : 404).end(body);
  });
  server.listen(0, '127.0.0.1', () => require('node:worker_threads').parentPort.postMessage(server.address().port));`;

describe.runIf(pathOf('curl'))('a file of a Debian source package', () => {
  const sha256 = createHash('sha256').update('source').digest('hex');
  let [dir, path, origin] = ['', '', ''];
  let mock: Worker;
  const get = (sha1: string, fromMirror = () => {}) => {
    fetchDebianFile(path, { sha1, sha256 }, fromMirror, origin);
    return readFileSync(path, 'utf8');
  };

  beforeAll(async () => {
    dir = mkdtempSync(join(tmpdir(), 'sextet-snapshot-'));
    path = join(dir, 'source.tar.gz');
    mock = new Worker(MOCK, { eval: true });
    origin = `http://127.0.0.1:${(await once(mock, 'message'))[0]}`;
    vi.stubEnv('no_proxy', '127.0.0.1');
  });
  beforeEach(() => rmSync(path, { force: true }));
  afterAll(async () => {
    vi.unstubAllEnvs();
    await mock.terminate();
    rmSync(dir, { recursive: true });
  });

  test('comes from the mirror, once', () => {
    const fromMirror = vi.fn(() => writeFileSync(path, 'source'));
    expect([get('absent', fromMirror), get('absent', fromMirror)]).toEqual(['source', 'source']);
    expect(fromMirror).toHaveBeenCalledOnce();
  });

  test.each([
    ['has only a newer version', () => {}],
    ['has other contents', () => writeFileSync(path, 'repacked')],
    ['fails', () => expect.unreachable('no such package')],
  ])('comes from the permanent address if the mirror %s', (_, fromMirror) => {
    const log = vi.spyOn(console, 'error').mockImplementation(() => {});
    onTestFinished(() => log.mockRestore());
    expect(get('kept', fromMirror)).toBe('source');
  });

  test('is refused if it has another checksum or is missing', () => {
    expect(() => get('changed')).toThrow('does not have the SHA-256');
    expect(() => get('absent')).toThrow(/404.*\nSave that file as /);
  });
});
