/**
 * Records RDB files that redis-server saves for the command files in this directory, with their DEBUG DIGEST. Also
 * records the digests of the older formats in old-formats.mjs.
 *
 *   node test/golden/rdb/record.mjs        needs Redis 7.0.15; writes the .rdb files and digests.txt
 */
import { copyFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { OLD_FILES } from './old-formats.mjs';
import { commandsOf, here, noteDigests, recordWith } from './recorder.mjs';

const SERVER = 'redis-server';

async function record(name, commands, ...options) {
  const digest = await recordWith(
    SERVER,
    options,
    () => {},
    async (client, dir) => {
      for (const line of commandsOf(commands)) await client.inline(line);
      await client.inline('SAVE');
      copyFileSync(join(dir, 'dump.rdb'), here(name));
    },
  );
  return `${name} ${digest}`;
}

async function recordOld([name, bytes]) {
  writeFileSync(here(name), bytes);
  const digest = await recordWith(
    SERVER,
    [],
    (dir) => copyFileSync(here(name), join(dir, 'dump.rdb')),
    () => {},
  );
  return `${name} ${digest}`;
}

noteDigests([
  await recordOld(OLD_FILES[0]),
  await recordOld(OLD_FILES[1]),
  await record('seven.rdb', 'commands.txt'),
  await record('lfu.rdb', 'commands.txt', '--maxmemory-policy', 'allkeys-lfu'),
  await record('strange.rdb', 'strange.txt'),
  await record('libraries.rdb', 'libraries.txt'),
  await record('streams.rdb', 'streams.txt', '--stream-node-max-entries', '4'),
]);
