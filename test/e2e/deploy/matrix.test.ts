/**
 * What each launcher makes of a matrix of options: the generated files or the servers' settings, and the refusals.
 * After an intended change, update the records with `--update` and read their diff.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { freePort } from '../../support/ports.mjs';
import { CLI_PATH, ENVIRONMENT, isWindows, ROOT } from '../cli/cli-runner.js';
import { describeSentinel, describeServer } from './describe.mjs';

const BOTH = [
  '--standalone',
  '--standalone --replicas 1 --password a"b --config maxmemory=64mb',
  '--primaries 1 --replicas 1 --tls',
  '--sentinel --replicas 1 --password secret',
  '--standalone --like redis:7.4 --modules json',
  '--like elasticache-serverless --tls',
  '--nodes 2 --replicas 1 --durability quorum --compat redis-8',
  '--standalone --like upstash --rest-port 0',
  '--primaries 1 --rest --rest-port 0 --announce 10.0.0.0/8=db',
  '--standalone --conf user.conf --config maxmemory=8mb',
  '--standalone --cluster --nodes 1',
  '--standalone --primaries 2',
  '--sentinel --proxy',
  '--sentinel --rest',
  '--rest --no-rest',
  '--proxy --no-proxy',
  '--cluster --rest --no-proxy',
  '--nodes 2 --replicas 2',
  '--primaries 2 --nodes 7',
  '--primaries 600 --replicas 1',
  '--like elasticache --sentinel',
  '--like elasticache-serverless --primaries 3',
  '--like elasticache-serverless --proxy',
  '--like elasticache-serverless --standalone --replicas 1',
];
const ONLY_EXEC = ['', '--cluster', '--nodes 1 --port PORT', '--replicas 1', '--nodes 3 --replicas 1'];
const FILES = ['[main]', '[main]\nreplicas = 0', '[main]\nsentinel = true', '[main]\nports = [1, 2]\nprimaries = 3'];

const member = (n: number, more = {}) => ({ name: `node-${n}`, port: 1, ...more });
const EXISTING = {
  cluster: { replicas: 1, members: [member(1), member(2), member(3, { isAdded: true })] },
  standalone: { replicas: 0, standalone: true, members: [member(1)] },
};
const ON_EXISTING = [
  '',
  '--standalone',
  '--sentinel',
  '--cluster',
  '--nodes 2',
  '--replicas 2',
  '--primaries 2',
  '--durability quorum',
  '--like elasticache-serverless',
];

const API = [
  ['startServer', {}],
  ['startServer', { password: 'a"b', tls: true, config: { maxmemory: '64mb', appendonly: true } }],
  ['startServer', { like: 'redis:8.0', modules: 'json', onLog() {} }],
  ['startCluster', {}],
  ['startCluster', { primaries: 1, replicas: 1, durability: 'quorum', rest: true }],
  ['startCluster', { like: 'elasticache-serverless', tls: true }],
  ['startCluster', { like: 'elasticache-serverless', replicas: 2 }],
  ['startCluster', { like: 'elasticache-serverless', proxy: true }],
  ['startCluster', { port: 65_535 }],
  ['startCluster', { ports: [1, 2] }],
  ['startCluster', { port: 1, ports: [1, 2, 3] }],
  ['startSentinel', { password: 'secret' }],
  ['startSentinel', { name: 'cache', replicas: 1, sentinels: 2, quorum: 1, downAfterMs: 2000 }],
  ['startSentinel', { like: 'elasticache' }],
  ['startSentinel', { ports: [1] }],
] as const;

/** Stands in for the server, so that `up` writes its files and starts nothing. The first node saves them all. */
const RECORDER = '#!/bin/sh\n[ "$(basename "$PWD")" = node-1 ] || exec sleep 60\ncp -R .. "$RECORD"\nexit 1\n';

function inProject<T>(files: Record<string, string>, use: (dir: string) => T): T {
  const dir = mkdtempSync(join(tmpdir(), 'sextet-matrix-'));
  const all = { recorder: RECORDER, 'user.conf': 'port 1\nmaxmemory 4mb\nrequirepass own\n', ...files };
  try {
    mkdirSync(join(dir, 'sextet-data'));
    for (const [name, text] of Object.entries(all)) writeFileSync(join(dir, name), text, { mode: 0o700 });
    return use(dir);
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
}

function sextet(cwd: string, args: string[], variables = {}): string {
  const env = { ...ENVIRONMENT, SEXTET_WARM_UP: '0', ...variables };
  const { status, stdout, stderr } = spawnSync(process.execPath, [CLI_PATH, ...args], { cwd, env, encoding: 'utf8' });
  return status === 0 ? stdout : `exit code ${status}: ${/^sextet: (?!No profile).*/m.exec(stderr)?.[0]}`;
}

const wordsOf = (line: string) => line.split(' ').filter(Boolean);

function up(line: string, files = {}): string {
  return inProject(files, (dir) => {
    const record = join(dir, 'record');
    const port = String(Object.values(files)).includes('ports') ? [] : ['--port', '0'];
    const variables = { SEXTET_SERVER_BIN: join(dir, 'recorder'), RECORD: record };
    const refusal = sextet(dir, ['up', '--detach', ...port, ...wordsOf(line)], variables);
    if (!existsSync(record)) return refusal;
    const { members } = JSON.parse(readFileSync(join(record, 'cluster.json'), 'utf8'));
    const nameOf = (port: string) => members.find((one) => one.port === Number(port))?.name ?? 'any';
    const shown = [members[0], members.findLast((one) => !one.isSentinel), members.at(-1)];
    const confs = [...new Set(shown)].map(({ name }) => {
      const lines = readFileSync(join(record, name, 'redis.conf'), 'utf8').split('\n');
      return [`${name}:`, ...lines.filter((one) => /^\w/.test(one)).map((one) => `  ${one}`)].join('\n');
    });
    return [
      readdirSync(record)
        .join(' ')
        .replace(/ running\.json\S*/g, ''),
      ...confs,
    ]
      .join('\n')
      .replace(/\b[\da-f]{40,}\b/g, 'ID')
      .replace(/(?<=port "?|127\.0\.0\.1 )\d{4,}/g, (found) => `<${nameOf(found)}>`);
  });
}

function exec(line: string, files = {}): string {
  const describe = [process.execPath, join(import.meta.dirname, 'describe.mjs')];
  return inProject(files, (dir) => sextet(dir, ['exec', ...wordsOf(line), '--', ...describe]));
}

async function api(method: string, options: object): Promise<string> {
  const started = await createRequire(import.meta.url)(join(ROOT, 'lib', 'sextet.cjs'))
    [method](options)
    .catch((error) => error);
  if (started instanceof Error) return `${started.code}: ${started.message}`;
  try {
    const { url } = started.nodes?.[0] ?? started.primary ?? started;
    const sentinel = started.sentinels && Object.assign(new URL(url), { port: started.sentinels[0].port }).href;
    const lines = await describeServer(url, started.tls?.ca);
    return [...lines, ...(sentinel ? await describeSentinel(sentinel) : [])].join('\n');
  } finally {
    await started.close();
  }
}

const section = (title: string, text: string) => `## ${title}\n${text.trim()}\n`;
const ofFiles = (run: typeof up) =>
  FILES.map((text) => section(JSON.stringify(text), run('', { 'sextet.toml': text })));
const recordOf = (name: string) => join(ROOT, 'test', 'golden', 'deployments', `${name}.txt`);

test.skipIf(isWindows)('up writes the recorded files', async () => {
  const existing = Object.entries(EXISTING).flatMap(([kind, description]) =>
    ON_EXISTING.map((line) =>
      section(`existing ${kind}: ${line}`, up(line, { 'sextet-data/cluster.json': JSON.stringify(description) })),
    ),
  );
  const sections = [...['', ...BOTH].map((line) => section(line, up(line))), ...ofFiles(up), ...existing];
  await expect(sections.join('\n')).toMatchFileSnapshot(recordOf('up'));
});

test('exec starts the recorded servers', async () => {
  const port = String(await freePort());
  const sections = [...ONLY_EXEC, ...BOTH].map((line) => section(line, exec(line.replace('PORT', port))));
  await expect([...sections, ...ofFiles(exec)].join('\n')).toMatchFileSnapshot(recordOf('exec'));
});

test('the API for tests starts the recorded servers', async () => {
  const sections: string[] = [];
  for (const [method, options] of API)
    sections.push(section(`${method} ${JSON.stringify(options)}`, await api(method, options)));
  await expect(sections.join('\n')).toMatchFileSnapshot(recordOf('api'));
});

test('development mode writes the recorded files', async () => {
  const sections = ['', '--like redis:8 --password secret --config appendfsync=always'].map((line) =>
    inProject({}, (dir) => {
      const text = sextet(dir, ['exec', '--dir', 'dev', ...wordsOf(line), '--', process.execPath, '-e', '']);
      const conf = readFileSync(join(dir, 'dev', 'redis.conf'), 'utf8').replace(/^port \d+/m, 'port <any>');
      sextet(dir, ['down', '--dir', 'dev']);
      return section(line, text + conf);
    }),
  );
  await expect(sections.join('\n')).toMatchFileSnapshot(recordOf('dev'));
});
