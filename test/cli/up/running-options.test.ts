/** Tests which options of `sextet up` are in effect on nodes that are already running. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { unmetOptions } from '../../../src/cli/up/running-options.js';
import { parseOptions } from '../../../src/cli/command-line.js';
import { upCommand } from '../../../src/cli/up/up.js';
import { ClusterDirectory } from '../../../src/deploy/directory/cluster-directory.js';

const dir = new ClusterDirectory(mkdtempSync(join(tmpdir(), 'sextet-running-')));
const members = [1, 2, 3].map((n) => ({ name: `node-${n}`, port: 7000 + n }));
const settings = { requirepass: '"a b"', loadmodule: 'rejson.so', maxmemory: '64mb', save: '' };
await dir.prepare({ replicas: 0, members }, Object.entries(settings), 9121);
afterAll(() => rmSync(dir.path, { recursive: true }));

const unmet = (arg) => unmetOptions(parseOptions(upCommand, [arg], {}), dir).map(({ name }) => name);

// biome-ignore format: a table
test.each([
  ['nodes',       '--nodes=6',              ['--nodes=3']],
  ['replicas',    '--replicas=1',           ['--replicas=0']],
  ['standalone',  '--standalone',           []],
  ['sentinel',    '--sentinel',             []],
  ['port',        '--port=7000',            ['--port=0', '--port=7001']],
  ['ports',       '--ports=7001,7002,7004', ['--ports=7001-7003']],
  ['primaries',   '--primaries=2',          ['--primaries=3', '--cluster']],
  ['password',    '--password=abc',         ['--password=a b']],
  ['password',    '--password=',            []],
  ['tls',         '--tls',                  []],
  ['modules',     '--modules=json,bloom',   ['--modules=json']],
  ['compat',      '--compat=redis-8',       ['--compat=redis-7.0']],
  ['bind',        '--bind=0.0.0.0',         ['--bind=127.0.0.1']],
  ['publicHost',  '--public-host=db',       []],
  ['announce',    '--announce=any=db',      []],
  ['metricsPort', '--metrics-port=0',       ['--metrics-port=9121']],
  ['rest',        '--rest',                 ['--no-rest']],
  ['restPort',    '--rest-port=0',          []],
  ['settings',    '--config=maxmemory=1mb', ['--config=maxmemory="64mb"', '--config=save=']],
])('%s: %s is not in effect, unlike %j', (name, other, same) => {
  expect(unmet(other)).toEqual([name]);
  expect(same.flatMap(unmet)).toEqual([]);
});
