/** The modes in which the client poses as a replica. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { withServer } from '../../../support/launcher.mjs';
import { check } from '../session.mjs';

const DATA = ['SET cli:string in-the-dump', 'RPUSH cli:list a b', 'HSET cli:hash f v', 'EXPIREAT cli:hash 4102444800'];
const LIBRARY = `cli_${process.pid}`;
const DONE = /^Transfer finished with success/m;

/** Saves five seconds in each check. A server without this setting is still checked. */
async function prepare(t) {
  await t.configure('repl-diskless-sync-delay', '0').catch(() => {});
  await t.given(...DATA);
}

/** Short strings are not compressed, so they appear in the file as they are. */
function expectDump(run, bytes, texts) {
  const text = bytes.toString('latin1');
  run.expectSame(text.replace(/^(REDIS\d{4}|VALKEY\d{3}).*/s, 'a version'), 'a version', 'the start of the dump');
  for (const [part, isThere] of Object.entries(texts))
    run.expectSame(text.includes(part), isThere, `whether the dump has "${part}"`);
}

async function fetchDump(t, option, texts) {
  const run = await t.prints(`${option} dump.rdb`, DONE);
  const bytes = readFileSync(join(t.dir, 'dump.rdb'));
  expectDump(run, bytes, texts);
  run.expectSame(bytes.at(-9), 0xff, 'the EOF opcode before the checksum');
}

export const REPLICATION = {
  name: 'replication',
  about: '--rdb, --functions-rdb and --replica',
  checks: [
    check('--rdb writes a complete dump', async (t) => {
      await prepare(t);
      await fetchDump(t, '--rdb', { 'cli:string': true, 'in-the-dump': true, 'cli:list': true });
    }),
    check('--rdb - writes to standard output', async (t) => {
      await prepare(t);
      const run = await t.prints('--rdb -', []);
      expectDump(run, run.stdout, { 'in-the-dump': true });
    }),
    check(
      'a new server loads the dump',
      async (t) => {
        await prepare(t);
        await t.prints('--rdb dump.rdb', DONE);
        const input = 'dbsize\nget cli:string\nlrange cli:list 0 -1\nhgetall cli:hash\nexpiretime cli:hash\n';
        await withServer({ ...t.servers.options, dir: t.dir }, ({ port }) =>
          t.prints('--csv', '3\n"in-the-dump"\n"a","b"\n"f","v"\n4102444800', { input, port }),
        );
      },
      { startsServer: true },
    ),
    check('--functions-rdb has the functions and no keys', async (t) => {
      await prepare(t);
      await t.configure('rdbcompression', 'no');
      const source = `#!lua name=${LIBRARY}\nredis.register_function('${LIBRARY}', function() return 1 end)`;
      await t.change(['FUNCTION', 'LOAD', source], ['FUNCTION', 'DELETE', LIBRARY]);
      await fetchDump(t, '--functions-rdb', { [source]: true, 'cli:string': false });
    }),
    check('--replica prints the replication stream', async (t) => {
      await prepare(t);
      const run = await t.start('--replica', { input: '' }).until(/Logging commands from (master|primary)/);
      await t.given('SADD cli:set only', 'GET cli:string', 'SPOP cli:set', 'INCRBYFLOAT cli:n 1.5');
      const stream = ['"SADD","cli:set","only"', '"SREM","cli:set","only"', '"SET","cli:n","1.5","KEEPTTL"'];
      await run.until(new RegExp(stream.join('\\n("ping"\\n)*'), 'i'));
    }),
  ],
};
