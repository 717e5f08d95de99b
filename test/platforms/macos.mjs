/**
 * Runs a Node.js program in an imitation of a Mac: with like-macos.cjs in every Node.js process, a temporary directory
 * behind a symbolic link, and an HTTP server in the place of AirPlay on port 7000.
 *
 *    node test/platforms/macos.mjs node_modules/vitest/vitest.mjs run --project e2e
 *
 * A network namespace keeps that fixed port away from other runs.
 */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { skipRun } from '../support/checks.mjs';

const INSIDE = '--inside';
const AIRPLAY_PORT = 7000;
const [first, ...rest] = process.argv.slice(2);

if (first !== INSIDE) {
  const unshare = (...args) =>
    spawnSync('unshare', ['--net', 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh', ...args], { stdio: 'inherit' });
  if (unshare('true').status !== 0) skipRun('cannot create a network namespace');
  process.exit(unshare(process.execPath, import.meta.filename, INSIDE, first, ...rest).status ?? 1);
}

const dir = mkdtempSync(join(tmpdir(), 'mac-'));
mkdirSync(join(dir, 'private'));
symlinkSync('private', join(dir, 'T'));
const airPlay = createServer((_, response) => response.writeHead(403, { Server: 'AirTunes' }).end());
await once(airPlay.listen(AIRPLAY_PORT, '127.0.0.1'), 'listening');

const preload = `--require ${JSON.stringify(join(import.meta.dirname, 'like-macos.cjs'))}`;
const env = { ...process.env, NODE_OPTIONS: preload, SEXTET_NODE_OPTIONS: preload, TMPDIR: join(dir, 'T/') };
env.WILDCARD_PORT = String(AIRPLAY_PORT);
const [code] = await once(spawn(process.execPath, rest, { env, stdio: 'inherit' }), 'exit');
rmSync(dir, { recursive: true, force: true });
process.exit(code ?? 1);
