/** What `sextet up` takes from `--config` and from the user's redis.conf. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { ClusterDirectory } from '../../../src/deploy/directory/cluster-directory.js';
import { inQuotes, NO_MODULES, parseSetting, type Setting, valuesIn } from '../../../src/deploy/redis-conf.js';
import {
  editedDirectives,
  readUserConf,
  resolvedSettings,
  userSettingsOf,
} from '../../../src/deploy/directory/user-settings.js';

const NODE = { name: 'node-1', port: 7000 };
let temp = '';
let dir = new ClusterDirectory('.');
beforeEach(() => {
  temp = mkdtempSync(join(tmpdir(), 'sextet conf-'));
  dir = new ClusterDirectory(join(temp, 'data'));
});
afterEach(() => rmSync(temp, { recursive: true }));

function write(name: string, content: string | Buffer): string {
  mkdirSync(dirname(join(temp, name)), { recursive: true });
  writeFileSync(join(temp, name), content);
  return join(temp, name);
}

/** Writes the node's file as a start does, and returns a reader for it. */
async function start(conf: string | null, ...settings: Setting[]): Promise<(name: string) => string[]> {
  const user = userSettingsOf(dir, { conf, settings }, 1);
  await dir.prepare({ replicas: 0, members: [NODE], ...(user.record && { conf: user.record }) }, user.settings);
  const config = dir.configOf(NODE) ?? '';
  return (name) => valuesIn(config, name);
}

test("a container's ports, addresses and files are left out, and named", () => {
  const own = [
    ...['PORT 6379', 'dir /data', 'bind 0.0.0.0', 'protected-mode no', 'daemonize yes', 'pidfile /run/r.pid'],
    ...['logfile /var/log/r.log', 'cluster-enabled yes', 'cluster-config-file /data/n.conf', 'cluster-port 16379'],
    ...['cluster-announce-ip 172.18.0.2', 'cluster-announce-port 6379', 'slaveof redis 6379', 'unixsocket /r.sock'],
    ...['replica-announce-ip redis', 'appendfilename "a.aof"', 'cluster-preferred-endpoint-type hostname'],
  ];
  const text = `\ufeff${own.join('\r\n')}\r\n# note\r\nrequirepass "a b"\r\nsave 1 1\r\nsave 2 2\r\n`;
  for (const bytes of [Buffer.from(text), Buffer.from(text, 'utf16le')]) {
    const { settings, notes } = readUserConf([write('redis.conf', bytes)]);
    expect(settings.map((pair) => pair.join(' '))).toEqual([
      'requirepass "a b"',
      'save 1 1',
      'save 2 2',
      'masterauth "a b"',
    ]);
    expect(notes).toEqual([expect.stringMatching(/^Ignoring port, dir, bind, .*Only --bind opens/)]);
  }
});

test('a path is relative to the file that has it', () => {
  write('conf/more/a.conf', 'tls-cert-file ../my.crt\nport 1\n');
  const { settings } = readUserConf([write('conf/redis.conf', 'dir /data\naclfile "my users"\ninclude more/*.conf\n')]);
  expect(settings).toEqual([
    ['aclfile', inQuotes(join(temp, 'conf/my users'))],
    ['tls-cert-file', inQuotes(join(temp, 'conf/my.crt'))],
  ]);
});

test.each([
  ['tls-key-file=my key', 6, inQuotes(resolve('my key'))],
  ['tls-ca-cert-dir="certs"', 6, inQuotes(resolve('certs'))],
  ['tls-key-file-pass=secret', 6, 'secret'],
  ['aclfile=""', 6, '""'],
  ['unixsocket=r.sock', 1, inQuotes(resolve('r.sock'))],
  ['unixsocket=r.sock', 2, 'r.sock'],
])('--config %s for %i servers', (text, count, value) => {
  expect(resolvedSettings([parseSetting(text)], count)[0]?.[1]).toBe(value);
});

test.each([
  ['include redis.conf', /redis\.conf includes itself/],
  ['include /etc/missing.conf', /missing\.conf, which .*redis\.conf includes: No such file/],
])('%s is an error', (text, message) => {
  expect(() => readUserConf([write('redis.conf', text)])).toThrow(message);
});

test('an option wins over the file, also at a later start without options', async () => {
  const conf = write(
    'redis.conf',
    'user default on >a ~* +@all\nmaxmemory 1mb\nloadmodule /x/rejson.so\nloadmodule redisbloom.so',
  );
  const options: Setting[] = [['requirepass', 'b'], ['maxmemory', '2mb'], NO_MODULES, ['loadmodule', 'rejson.so']];
  for (const read of [await start(conf, ...options), await start(null)]) {
    expect(['user', 'requirepass', 'masterauth', 'maxmemory'].flatMap(read)).toEqual(['b', 'b', '2mb']);
    expect(read('loadmodule')).toEqual(['redisbloom.so', 'rejson.so']);
  }
});

test.each([true, false])('an edit takes effect at the next start (file named again: %s)', async (isNamed) => {
  const path = write('redis.conf', 'requirepass a\nappendonly no\nhz 20\ntls-port 1\nport 0\n');
  expect((await start(path))('tls-port')).toEqual(['7000']);
  const options = { conf: isNamed ? path : null, settings: [] };
  write('redis.conf', '# only a comment is new\nrequirepass a\nappendonly no\nhz 20\ntls-port 1\nport 0\n');
  expect(editedDirectives(dir, options)).toEqual([]);
  write('redis.conf', 'hz 30\n');
  expect(editedDirectives(dir, options)).toContain('hz');
  const names = ['requirepass', 'masterauth', 'tls-port', 'tls-cluster', 'port', 'appendonly', 'hz'];
  expect(names.flatMap(await start(options.conf))).toEqual(['7000', 'yes', '30']);
  expect(editedDirectives(dir, options)).toEqual([]);
});

test('a remembered file that is gone leaves the password in place', async () => {
  await start(write('redis.conf', 'requirepass a\n'));
  rmSync(join(temp, 'redis.conf'));
  expect(userSettingsOf(dir, { settings: [] }, 1).notes).toEqual([expect.stringContaining('keep the settings')]);
  expect((await start(null))('requirepass')).toEqual(['a']);
});

test('the file cannot turn off what durability quorum needs', async () => {
  await start(null, ['durability', 'quorum'], ['appendonly', 'yes']);
  expect((await start(write('redis.conf', 'appendonly no\n')))('appendonly')).toEqual(['yes']);
});

test('a directive without a value also stops a start that only remembers the file', async () => {
  await start(write('redis.conf', 'hz 20\n'));
  write('redis.conf', 'hz 30\nrequirepass\n');
  await expect(start(null)).rejects.toThrow('at line 2: requirepass has no value');
});
