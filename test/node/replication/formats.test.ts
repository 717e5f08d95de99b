/** The RDB format of a full sync, for replicas and for backups such as `valkey-cli --rdb`. */
import { expect, test } from 'vitest';
import { goldenFile } from '../../persistence/files.js';
import { follow, standaloneNodes } from '../../support/replication.js';
import { ServerWithFiles } from '../persistence/server-with-files.js';

const CLI = ['REPLCONF capa eof', 'REPLCONF rdb-only 1', 'SYNC'];
const FIELD_TTL = 'HSETEX h EX 1000 FIELDS 1 f v';

const magicOf = (text: string) => /REDIS\d{4}|VALKEY\d{3}/.exec(text)?.[0];

function request(server: ServerWithFiles, lines: readonly string[]): string {
  const client = server.connect();
  const reply = lines.map((line) => client.cmd(line)).at(-1);
  server.pass(1100);
  return reply + client.take();
}

// The first four rows are what Valkey 9.1 sends. In the fifth, it closes the connection.
// biome-ignore format: a table
test.each([
  [['SYNC'],                                 'SET k v', 'VALKEY080'],
  [['SYNC'],                                 FIELD_TTL, 'VALKEY080'],
  [['REPLCONF rdb-only 1', 'PSYNC ? -1'],    FIELD_TTL, 'VALKEY080'],
  [CLI,                                      'SET k v', 'REDIS0011'],
  [CLI,                                      FIELD_TTL, 'VALKEY080'],
  [['PSYNC ? -1'],                           'SET k v', 'REDIS0011'],
  [['PSYNC ? -1'],                           FIELD_TTL, 'REDIS0012'],
  [['REPLCONF version 9.0.0', 'PSYNC ? -1'], FIELD_TTL, 'VALKEY080'],
])('valkey-9 answers %j after %s with %s', (lines, write, magic) => {
  const server = new ServerWithFiles(new Map(), { conf: ['compat valkey-9', 'repl-diskless-sync-delay 0'] });
  server.cmd(write);
  expect(magicOf(request(server, lines))).toBe(magic);
});

test("a backup fails if the profile's server could not open it, and a replica still gets the data", () => {
  const pages = new Map([['dump.rdb', goldenFile('of-7.4-mortal.rdb').bytes]]);
  const server = new ServerWithFiles(pages, { conf: ['repl-diskless-sync-delay 0'] });
  expect(request(server, CLI)).toMatch(/^-ERR Redis 7.0.15 could not open this backup, .* hash fields with a TTL\./);
  expect(server.field('connected_slaves')).toBe('0');
  expect(magicOf(request(server, ['PSYNC ? -1']))).toBe('REDIS0012');
});

test("the file of a full sync becomes dump.rdb only if the profile's server can open it", () => {
  const network = standaloneNodes(2, 'compat valkey-9', 'repl-diskless-sync no', 'save 3600 1');
  const [primary, replica] = network.nodes;
  // The replica announces no version, like one of Redis, so it gets REDIS0012.
  Object.defineProperty(replica.node.config, 'profile', { value: { ...replica.node.profile, replconfVersion: false } });
  primary.run(...FIELD_TTL.split(' '));
  follow(replica, primary);
  network.advance(200);
  expect(replica.run('HGET', 'h', 'f')).toBe('$1\r\nv\r\n');
  expect(network.nodes.map(({ host }) => host.pages.has('dump.rdb'))).toEqual([false, false]);
  expect(replica.node.engine.dirty).toBeGreaterThan(0);
});
