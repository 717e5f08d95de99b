/**
 * Runs redis-server for the RDB checks, and generates random data of every type and encoding.
 *
 *   random ─▶ commands ─┬─▶ redis-server ─▶ dump.rdb, DEBUG DIGEST
 *                       └─▶ our keyspace  ─▶ dump.rdb, DEBUG DIGEST
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { withServer } from '../../support/launcher.mjs';

export interface RealServer {
  ask(...args: (string | Uint8Array)[]): Promise<Buffer>;
  /** Sends any number of encoded requests and returns all replies. */
  askBytes(requests: Uint8Array): Promise<Buffer>;
  askAll(commands: readonly (readonly (string | Uint8Array)[])[]): Promise<void>;
}

/** Starts Redis in the directory, where it loads dump.rdb if present, runs the callback, and stops the server. */
export async function withRealServer<T>(
  dir: string,
  run: (server: RealServer) => Promise<T>,
  ...options: string[]
): Promise<T> {
  const config = { 'enable-debug-command': 'yes' };
  return withServer({ kind: 'real', dir, config, args: options }, (_, client) =>
    run({
      ask: (...command) => client.callRaw(...command),
      askBytes: (requests) => client.exchange(requests),
      async askAll(commands) {
        for (let i = 0; i < commands.length; i += 500) await client.pipeline(commands.slice(i, i + 500));
      },
    }),
  );
}

export function makeTempDir(): string {
  return mkdtempSync(join(tmpdir(), 'rdb-proof-'));
}

export function removeDir(dir: string): void {
  rmSync(dir, { recursive: true, force: true });
}

/** Runs redis-check-rdb. Returns '' for a valid file, otherwise the output. */
export function checkRdb(path: string): string {
  const { status, stdout } = spawnSync('redis-check-rdb', [path], { encoding: 'utf8' });
  return status === 0 && stdout.includes('RDB looks OK') ? '' : stdout;
}

// ── Random data ─────────────────────────────────────────────────────────────

type RandomSource = () => number;

const pick = <T>(random: RandomSource, from: readonly T[]): T => from[Math.floor(random() * from.length)] as T;
const upTo = (random: RandomSource, n: number): number => Math.floor(random() * n);

const INTEGERS = ['0', '-1', '12', '127', '128', '-128', '-129', '4095', '-4096', '4096', '32767', '32768', '-32769'];
const WIDE = [
  '8388607',
  '8388608',
  '2147483647',
  '-2147483648',
  '2147483648',
  '9223372036854775807',
  '-9223372036854775808',
];
const ODD = ['', ' ', '00', '-0', '01', '+1', '1.5', '9223372036854775808', '99999999999', '-99999999999'];

/** Returns a random string: an integer of any width, or compressible or random bytes of any length. */
export function randomText(random: RandomSource): Buffer {
  const kind = upTo(random, 10);
  if (kind < 2) return Buffer.from(pick(random, [...INTEGERS, ...WIDE]));
  if (kind === 2) return Buffer.from(pick(random, ODD));
  if (kind === 3) return Buffer.from(String(upTo(random, 1e9) - 5e8));
  const n = kind < 8 ? upTo(random, 70) : random() < 0.97 ? upTo(random, 600) : upTo(random, 20_000);
  const letters = pick(random, [1, 2, 4, 256]);
  const bytes = Buffer.alloc(n);
  for (let i = 0; i < n; i++) bytes[i] = letters === 256 ? upTo(random, 256) : 97 + upTo(random, letters);
  return bytes;
}

const SCORES = [
  '0',
  '-0',
  '1',
  '-1.5',
  'inf',
  '-inf',
  '3.0000000000000004',
  '1e300',
  '-1e-300',
  '9007199254740993',
  '0.1',
];

function randomScore(random: RandomSource): string {
  return random() < 0.3 ? pick(random, SCORES) : String((random() - 0.5) * 10 ** upTo(random, 20));
}

/** Returns an element count, often near an encoding threshold. */
function randomCount(random: RandomSource): number {
  return pick(random, [1, 2, 5, 20, 100, 127, 128, 129, 130, 300, 511, 512, 513, 514, 1500]);
}

/** Returns commands that create one key. */
function randomKey(random: RandomSource, key: Buffer): (string | Buffer)[][] {
  const kind = upTo(random, 8);
  const count = kind < 2 ? 1 : randomCount(random);
  const elements = Array.from({ length: count }, (_, i) => {
    if (kind === 3) return Buffer.from(String((i - 30) * pick(random, [1, 1000, 1e6, 1e13])));
    return random() < 0.7 ? Buffer.from(`element:${i}`) : Buffer.concat([randomText(random), Buffer.from(String(i))]);
  });
  if (kind < 2) return [['SET', key, randomText(random)]];
  if (kind === 2)
    return [
      ['RPUSH', key, ...elements],
      ['LPUSH', key, randomText(random), randomText(random)],
    ];
  if (kind < 5) return [['SADD', key, ...elements]];
  if (kind === 5) return [['HSET', key, ...elements.flatMap((field) => [field, randomText(random)])]];
  if (kind === 6) return [['HSET', key, ...elements.flatMap((field) => [field, 'v'])]];
  return [['ZADD', key, ...elements.flatMap((member) => [randomScore(random), member])]];
}

/** Returns commands that fill two databases with keys of all types and encodings, some with a TTL. */
export function randomCommands(random: RandomSource, keys: number, now: number): (string | Buffer)[][] {
  const commands: (string | Buffer)[][] = [];
  for (const database of ['0', '3']) {
    commands.push(['SELECT', database]);
    for (let i = 0; i < keys; i++) {
      const key = random() < 0.8 ? Buffer.from(`key:${i}`) : Buffer.concat([Buffer.from(`${i}`), randomText(random)]);
      commands.push(...randomKey(random, key));
      if (random() < 0.3) commands.push(['PEXPIREAT', key, String(now + 100_000 + upTo(random, 1e9))]);
    }
  }
  commands.push(['SELECT', '0']);
  return commands;
}
