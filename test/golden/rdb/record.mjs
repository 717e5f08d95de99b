/**
 * Records what a real redis-server saves after the commands of a file beside this one, and its DEBUG DIGEST; and that
 * of what it reads from files of older versions (old-forms.mjs).
 *
 *   node test/golden/rdb/record.mjs        needs Debian's redis; fills the .rdb files and digests.txt
 */
import { copyFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { OLD_FILES } from './old-forms.mjs';
import { commandsOf, here, noteDigests, recordWith } from './recorder.mjs';

const SERVER = 'redis-server';

async function record(name, commands, ...options) {
  const digest = await recordWith(
    SERVER,
    options,
    () => {},
    async (client, folder) => {
      for (const line of commandsOf(commands)) await client.inline(line);
      await client.inline('SAVE');
      copyFileSync(join(folder, 'dump.rdb'), here(name));
    },
  );
  return `${name} ${digest}`;
}

async function recordOld([name, bytes]) {
  writeFileSync(here(name), bytes);
  const digest = await recordWith(
    SERVER,
    [],
    (folder) => copyFileSync(here(name), join(folder, 'dump.rdb')),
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
