/**
 * A failed `sextet up` leaves nothing that blocks the corrected one. Each option gets a wrong value and then a right
 * one, on a new directory and on one with data. The seed picks the kind of deployment, and the cases of a short run.
 */
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { provideCertificates } from '../../../src/deploy/tls/local.js';
import { seeded } from '../../golden/seeded.mjs';
import { reservePorts } from '../../support/ports.mjs';
import { LONG } from '../../support/tries.js';
import { CLI_PATH, CliRunner, ENVIRONMENT, RunningProcess } from '../cli/cli-runner.js';

const cli = new CliRunner();
const BASE = await reservePorts();
const [FREE, BUSY] = [BASE + 8, BASE + 16];
const owner = createServer((socket) => socket.destroy());

const KINDS = {
  cluster: { options: '--nodes 2 --replicas 1', count: 2 },
  standalone: { options: '--standalone --replicas 1', count: 2 },
  sentinel: { options: '--sentinel --replicas 1', count: 5 },
};
type Kind = keyof typeof KINDS;

const OWN_TLS = '--tls --config tls-key-file=tls/node.key --config tls-ca-cert-file=tls/ca.crt --config tls-cert-file=';

/** In a value, PORTS stands for free ports for all nodes but one. */
// biome-ignore format: a table
const CASES: [wrong: string, right: string, reason: RegExp, kinds?: Kind[]][] = [
  [`--port ${BUSY}`,                     `--port ${FREE}`,                   /is in use/],
  ['--port 65535',                       `--port ${FREE}`,                   /too high/],
  [`--ports PORTS,${BUSY}`,              `--ports PORTS,${BASE + 6}`,        /is in use/],
  [`--ports PORTS,${FREE}`,              `--ports PORTS,${BASE + 6}`,        /twice|more than once/],
  [`--proxy-port ${BUSY}`,               `--proxy-port ${FREE}`,             /is in use/, ['cluster']],
  [`--proxy-port ${BASE}`,               `--proxy-port ${FREE}`,             /twice/, ['cluster']],
  [`--proxy-port 0 --metrics-port ${BUSY + 1}`, '--proxy-port 0',            /Cannot start the proxy/, ['cluster']],
  [`--rest-port ${BUSY}`,                `--rest-port ${FREE}`,              /Port \d+ is/, ['cluster', 'standalone']],
  [`--metrics-port ${BUSY}`,             `--metrics-port ${FREE}`,           /in use/],
  ['--bind 192.0.2.1',                   '--bind 127.0.0.1',                 /192\.0\.2\.1/],
  ['--tls --public-host a=b=c',          '--tls --public-host localhost',    /a=b=c/, ['cluster']],
  ['--announce nowhere',                 '--announce any=localhost',         /nowhere/, ['cluster']],
  [`${OWN_TLS}typo.crt`,                 `${OWN_TLS}tls/node.crt`,           /typo\.crt/],
  [`${OWN_TLS}tls/ca.crt`,               '--tls',                            /Cannot load the TLS/],
  ['--tls --config tls-ca-cert-file=other/tls/ca.crt', '--tls',              /certificate/],
  ['--config maxmemory=plenty',          '--config maxmemory=64mb',          /maxmemory/],
  ['--config maxmemroy=64mb',            '--config maxmemory=64mb',          /maxmemroy/],
  ['--config aclfile=typo.acl',          '--config aclfile=users.acl',       /typo\.acl/],
  ['--config aclfile=locked.acl',        '--password secret',                /denies access/],
  ['--config include=typo.conf',         '--config include=good.conf',       /typo\.conf/],
  ['--seed typo.redis',                  '--seed seed.redis',                /typo\.redis/],
  ['--conf typo.conf',                   '--conf good.conf',                 /typo\.conf/],
  ['--conf bad.conf',                    '--conf good.conf',                 /maxmemory/],
  ['--conf loop.conf',                   '--conf good.conf',                 /includes itself/],
  ['--password a --config hz=often',     '--password b',                     /hz/],
  ['--config loadmodule=unknown.so',     '--modules json',                   /unknown/],
  ['--modules jsno',                     '--modules json',                   /jsno/],
  ['--compat redis-5',                   '--compat valkey-9',                /redis-5/],
  ['--like mongo',                       '--like redis:8',                   /mongo/],
  ['--durability quorum --config hz=often', '--durability async',            /hz|cannot change/, ['cluster']],
  ['--primaries 3',                      '--primaries 1',                    /primaries/, ['cluster']],
  ['--nodes 2 --replicas 2',             '--nodes 2 --replicas 1',           /replicas/, ['cluster']],
];

const FILES = {
  'good.conf': 'port 6379\ndir /data\nrequirepass secret\n',
  'bad.conf': 'requirepass other\nmaxmemory plenty\n',
  'loop.conf': 'include loop.conf\n',
  'seed.redis': 'SET seeded 1\n',
  'users.acl': 'user default on nopass ~* &* +@all\n',
  'locked.acl': 'user default off\n',
};

let cwd = '';
beforeAll(async () => {
  await once(owner.listen(BUSY, '127.0.0.1'), 'listening');
  cwd = join(cli.dir, '..', 'project');
  mkdirSync(cwd);
  for (const [name, text] of Object.entries(FILES)) writeFileSync(join(cwd, name), text);
  for (const path of [cwd, join(cwd, 'other')]) await provideCertificates(path, Date.now());
});
afterAll(() => void owner.close());

async function sextet(command: string, line = ''): Promise<{ code: number | null; text: string }> {
  const args = [CLI_PATH, command, '--dir', cli.dir, ...line.split(' ').filter(Boolean)];
  const run = new RunningProcess(process.execPath, args, { cwd, env: ENVIRONMENT });
  return { code: await run.ended, text: run.out + run.err };
}

async function succeed(command: string, line = ''): Promise<string> {
  const { code, text } = await sextet(command, line);
  expect(code, `${command} ${line}\n${text}`).toBe(0);
  return text;
}

function settingsFiles(): Record<string, string> | null {
  if (!existsSync(cli.dir)) return null;
  const names = readdirSync(cli.dir, { recursive: true, encoding: 'utf8' });
  const settings = names.filter((name) => /(redis\.conf|cluster\.json|proxy\.conf|\.env|\.crt)$/.test(name));
  return Object.fromEntries(settings.map((name) => [name, readFileSync(join(cli.dir, name), 'utf8')]));
}

const random = seeded(Number(process.env.SEXTET_SEED ?? 1));
const runs = CASES.flatMap(([wrong, right, reason, kinds = Object.keys(KINDS) as Kind[]]) =>
  ['a new directory', 'data'].map((state) => {
    const kind = kinds[Math.floor(random() * kinds.length)]!;
    return { wrong, right, reason, kind, state, rank: random() };
  }),
);
const sample = LONG ? runs : runs.toSorted((a, b) => a.rank - b.rank).slice(0, 3);

const titled = sample.map((run) => [`${run.kind}, ${run.state}: ${run.wrong}`, run] as const);

test.each(titled)('%s', { timeout: 120_000 }, async (_, { wrong, right, reason, kind, state, rank }) => {
  cli.dir = cli.newDir(String(rank));
  const ports = Array.from({ length: KINDS[kind].count - 1 }, (_, i) => FREE + 2 * i).join();
  const lineOf = (options: string) => {
    const port = /--ports? /.test(options) ? '' : `--port ${BASE}`;
    return `--detach ${KINDS[kind].options} ${port} ${options.replace('PORTS', ports)}`;
  };
  if (state === 'data') {
    await succeed('up', lineOf(''));
    await succeed('cli', 'SET key kept');
    await succeed('down');
  }
  const before = settingsFiles();
  const failed = await sextet('up', lineOf(wrong));
  expect(failed.code, failed.text).toBeGreaterThan(0);
  expect(failed.text).toMatch(reason);
  expect(failed.text).not.toMatch(/^\s+at /m);
  expect(settingsFiles()).toEqual(before);
  await succeed('up', lineOf(right));
  await succeed('status');
  expect(await succeed('cli', 'GET key')).toBe(state === 'data' ? 'kept\n' : '\n');
  await succeed('down', '--delete');
  expect(existsSync(cli.dir)).toBe(false);
});

test('each option of up that takes a value has a case', async () => {
  const names = (await succeed('up', '--help')).match(/(?<=^ +)--\S+(?= <)/gm) ?? [];
  const tried = CASES.flatMap(([wrong]) => wrong.split(' '));
  expect(names.filter((name) => !tried.includes(name))).toEqual(['--dir']);
});
