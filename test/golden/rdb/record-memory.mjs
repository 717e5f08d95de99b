/**
 * Records Redis' MEMORY USAGE for the keys of seven.rdb and streams.rdb, after loading those files.
 *
 *   node test/golden/rdb/record-memory.mjs        needs Redis 7.0.15; writes memory.txt and memory-of-streams.txt
 */
import { copyFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { commandsOf, here, recordWith } from './recorder.mjs';

async function record(file, commands, into) {
  const lines = new Set();
  await recordWith(
    'redis-server',
    [],
    (dir) => copyFileSync(here(file), join(dir, 'dump.rdb')),
    async (client) => {
      let database = '0';
      for (const [command, key] of commandsOf(commands).map((line) => line.split(' '))) {
        if (command === 'SELECT') await client.inline(`SELECT ${(database = key)}`);
        else if (/^\w+$/.test(key) && !/^PEXPIRE|^XGROUP|^XREADGROUP/.test(command)) {
          const usage = String(await client.inline(`MEMORY USAGE ${key} SAMPLES 0`)).trim();
          lines.add(`${database} ${key} ${usage.slice(1)}`);
        }
      }
    },
  );
  writeFileSync(here(into), `${[...lines].join('\n')}\n`);
}

await record('seven.rdb', 'commands.txt', 'memory.txt');
await record('streams.rdb', 'streams.txt', 'memory-of-streams.txt');
