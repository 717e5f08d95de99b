/**
 * Records the append-only files of a real redis-server: after the commands of ../rdb/commands.txt, rewritten in the
 * form of commands, and what comes behind; and what streams.rdb and the streams of set-back.txt are when they are
 * rewritten.
 *
 *   node test/golden/aof/record.mjs        needs Debian's redis; fills first.aof, base.aof, incr.aof, streams.aof,
 *                                          set-back.aof, the manifests (before and after the rewrite, and with an odd
 *                                          name), digests.txt
 */
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { withServer } from '../../support/launcher.mjs';
import { until } from '../../support/until.mjs';

const here = (name) => new URL(name, import.meta.url);
const CONFIG = { 'enable-debug-command': 'yes', appendonly: 'yes' };
const COMMANDS = ['--aof-use-rdb-preamble', 'no', '--aof-timestamp-enabled', 'yes'];
/** In one go: the mark behind each question would be queued. */
const TRANSACTION = 'MULTI\r\nINCR later\r\nRPUSH behind a b\r\nEXEC';
/** What comes behind the rewrite. */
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

/** Asks all commands of a file, one a line. */
async function askAll(client, file) {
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
  await askAll(client, '../rdb/commands.txt');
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

/** The same streams, so that both forms of a file can be compared. */
await record([...COMMANDS, '--appendonly', 'no', '--dbfilename', 'streams.rdb'], async (client, copy, folder) => {
  copyFileSync(here('../rdb/streams.rdb'), join(folder, 'streams.rdb'));
  await client.inline('DEBUG RELOAD NOSAVE');
  await client.inline('CONFIG SET appendonly yes');
  await untilRewritten(client);
  copy('appendonly.aof.1.base.aof', 'streams.aof');
});

await record(COMMANDS, async (client, copy) => {
  await askAll(client, 'set-back.txt');
  await rewrite(client);
  copy('appendonly.aof.2.base.aof', 'set-back.aof');
});

const ODD = 'an "odd" \x01é name';
await record(['--appendfilename', ODD], async (_client, copy) => copy(`${ODD}.manifest`, 'odd.manifest'));
