/** The modes in which the client poses as a replica. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { withServer } from '../../../support/launcher.mjs';
import { queryDump } from '../dump.mjs';
import { Diagnosis } from '../problems.mjs';
import { OTHER_DB } from '../servers.mjs';
import { check } from '../session.mjs';

const LIBRARY = `cli_${process.pid}`;
const DONE = /^Transfer finished with success/m;
const STRING = 'SET cli:string in-the-dump';

async function prepare(t, ...commands) {
  // Saves five seconds in each check. A server that refuses this setting is still checked.
  await t.configure('repl-diskless-sync-delay', '0').catch((error) => {
    if (error.message.includes('No reply')) throw error;
  });
  await t.given(...commands);
}

/** Each row has a command, and its reply on a server that has loaded the dump. */
async function expectDump(t, run, bytes, rows) {
  const commands = rows.map(([command]) => command);
  const replies = await queryDump(bytes, t.profile, commands);
  for (const [i, [command, reply]] of rows.entries()) run.expectSame(replies[i], reply, `${command} in the dump`);
}

async function fetchDump(t, option, rows) {
  const run = await t.prints(`${option} dump.rdb`, DONE);
  await expectDump(t, run, readFileSync(join(t.dir, 'dump.rdb')), rows);
}

/** Two writes mark the part of the stream to compare. The client discards the first command that it receives. */
const streamed = (name, commands, stream) =>
  check(name, async (t) => {
    await prepare(t);
    const run = await t.start('--replica', { input: '' }).until(/Logging commands from (master|primary)/);
    await t.given('SET cli:first v', ...commands, 'SET cli:last v');
    await run.until(/^"SET","cli:last"/im);
    const lines = String(run.stdout).trimEnd().split('\n');
    const found = lines.map((line) => line.replace(/^"\w+"/, (command) => command.toUpperCase()));
    run.expectSame(
      found.slice(found.indexOf('"SET","cli:first","v"') + 1).filter((line) => line !== '"PING"'),
      [...stream, '"SET","cli:last","v"'],
      'the stream',
    );
  });

export const REPLICATION = {
  name: 'replication',
  about: '--rdb, --functions-rdb and --replica',
  checks: [
    check('--rdb writes a complete dump', async (t) => {
      await prepare(t, STRING, 'SET cli:volatile v', 'EXPIREAT cli:volatile 4102444801');
      await fetchDump(t, '--rdb', [
        ['DBSIZE', 2],
        ['GET cli:string', 'in-the-dump'],
        ['PEXPIRETIME cli:string', -1],
        ['PEXPIRETIME cli:volatile', 4_102_444_801_000],
      ]);
    }),
    check('the dump has each type, in its database', async (t) => {
      const writes = ['RPUSH cli:l b', 'RPUSH cli:l a', 'HSET cli:h f v', 'SADD cli:u m', 'ZADD cli:z -1.5 m'];
      await prepare(t, `SELECT ${OTHER_DB}`, ...writes);
      await fetchDump(t, '--rdb', [
        ['DBSIZE', 0],
        [`SELECT ${OTHER_DB}`, 'OK'],
        ['LRANGE cli:l 0 -1', ['b', 'a']],
        ['HGETALL cli:h', ['f', 'v']],
        ['SMEMBERS cli:u', ['m']],
        ['ZRANGE cli:z 0 -1 WITHSCORES', ['m', '-1.5']],
      ]);
    }),
    check('--rdb - writes to standard output', async (t) => {
      await prepare(t, STRING);
      const run = await t.prints('--rdb -', []);
      // The client cannot truncate a pipe, so the mark that ends a diskless transfer stays.
      const hasMark = /^[0-9a-f]{40}$/.test(run.stdout.subarray(-40).toString('latin1'));
      await expectDump(t, run, run.stdout.subarray(0, hasMark ? -40 : undefined), [['GET cli:string', 'in-the-dump']]);
    }),
    check(
      'a new server loads the dump',
      async (t) => {
        await prepare(t, STRING);
        await t.prints('--rdb dump.rdb', DONE);
        const read = ({ port }) => t.prints('get cli:string', 'in-the-dump', { port });
        await withServer({ ...t.servers.options, dir: t.dir }, read).catch((error) => {
          throw error.run ? error : new Diagnosis('the server does not start with its own dump', error.message);
        });
      },
      { startsServer: true },
    ),
    check('--functions-rdb has the functions and no keys', async (t) => {
      await prepare(t, STRING);
      const source = `#!lua name=${LIBRARY}\nredis.register_function('${LIBRARY}', function() return 73 end)`;
      await t.change(['FUNCTION', 'LOAD', source], ['FUNCTION', 'DELETE', LIBRARY]);
      await fetchDump(t, '--functions-rdb', [
        [`FCALL ${LIBRARY} 0`, 73],
        ['DBSIZE', 0],
      ]);
    }),
    streamed(
      '--replica prints the writes, and no reads',
      [`SELECT ${OTHER_DB}`, 'SET cli:k v', 'GET cli:k', 'DEL cli:none', 'SELECT 0', 'INCR cli:n'],
      [`"SELECT","${OTHER_DB}"`, '"SET","cli:k","v"', '"SELECT","0"', '"INCR","cli:n"'],
    ),
    streamed(
      '--replica gets the effects of SPOP and INCRBYFLOAT',
      ['SADD cli:set only', 'SPOP cli:set', 'INCRBYFLOAT cli:n 1.5'],
      ['"SADD","cli:set","only"', '"SREM","cli:set","only"', '"SET","cli:n","1.5","KEEPTTL"'],
    ),
  ],
};
