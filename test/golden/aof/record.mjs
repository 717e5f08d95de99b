/**
 * Records AOF files from redis-server: the commands of ../rdb/commands.txt, their rewrite without an RDB preamble, and
 * later writes. Also records the rewrites of streams.rdb and set-back.txt.
 *
 *   node test/golden/aof/record.mjs
 *
 * Needs Redis 7.0.15. Writes first.aof, base.aof, incr.aof, streams.aof, set-back.aof, digests.txt and the manifests
 * (before and after the rewrite, and with an unusual file name).
 */
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { withServer } from '../../support/launcher.mjs';
import { until } from '../../support/until.mjs';

const here = (name) => new URL(name, import.meta.url);
const CONFIG = { 'enable-debug-command': 'yes', appendonly: 'yes' };
const COMMANDS = ['--aof-use-rdb-preamble', 'no', '--aof-timestamp-enabled', 'yes'];
/** Sent in one piece, because MULTI would queue the end marker that `inline` sends after each command. */
const TRANSACTION = 'MULTI\r\nINCR later\r\nRPUSH behind a b\r\nEXEC';
/** The commands that run after the rewrite. */
const LATER = ['SELECT 3', 'SET later 1', TRANSACTION, 'SELECT 0', 'DEL behind'];

function record(args, run) {
  return withServer({ kind: 'real', config: CONFIG, args }, ({ dir }, client) =>
    run(client, (from, to) => copyFileSync(join(dir, 'appendonlydir', from), here(to)), dir),
  );
}

const digest = async (client) =>
  String(await client.inline('DEBUG DIGEST'))
    .trim()
    .slice(1);

/** Runs the commands of a file, one per line. */
async function runAll(client, file) {
  for (const line of readFileSync(here(file), 'utf8').split('\n'))
    if (line !== '' && !line.startsWith('#')) await client.inline(line);
}

function untilRewritten(client) {
  return until(async () => (await client.call('INFO', 'persistence')).includes('aof_rewrite_in_progress:0'));
}

async function rewrite(client) {
  await client.inline('BGREWRITEAOF');
  await untilRewritten(client);
}

await record(COMMANDS, async (client, copy) => {
  await runAll(client, '../rdb/commands.txt');
  copy('appendonly.aof.manifest', 'first.manifest');
  copy('appendonly.aof.1.incr.aof', 'first.aof');
  const rewritten = await digest(client);
  await rewrite(client);
  for (const line of LATER) await client.inline(line);
  copy('appendonly.aof.manifest', 'rewritten.manifest');
  copy('appendonly.aof.2.base.aof', 'base.aof');
  copy('appendonly.aof.2.incr.aof', 'incr.aof');
  writeFileSync(here('digests.txt'), `base.aof ${rewritten}\nincr.aof ${await digest(client)}\n`);
});

/** Uses the same streams, so that the RDB and AOF formats can be compared. */
await record([...COMMANDS, '--appendonly', 'no', '--dbfilename', 'streams.rdb'], async (client, copy, dir) => {
  copyFileSync(here('../rdb/streams.rdb'), join(dir, 'streams.rdb'));
  await client.inline('DEBUG RELOAD NOSAVE');
  await client.inline('CONFIG SET appendonly yes');
  await untilRewritten(client);
  copy('appendonly.aof.1.base.aof', 'streams.aof');
});

await record(COMMANDS, async (client, copy) => {
  await runAll(client, 'set-back.txt');
  await rewrite(client);
  copy('appendonly.aof.2.base.aof', 'set-back.aof');
});

const ODD = 'an "odd" \x01é name';
await record(['--appendfilename', ODD], async (_client, copy) => copy(`${ODD}.manifest`, 'odd.manifest'));
