/**
 * Records the golden files of this directory from Valkey 9.1 and Redis 8.8.
 *
 *   node test/golden/data-types/record.mjs
 *
 * In `<profile>.txt`, each command is followed by ` => ` and its reply, and by ` ! ` and its keyspace events if it has
 * any. A line that starts with `##` begins a test on an empty server, and `@wait 10` waits 10 ms. Only the part after
 * the command is replaced. The data of the last test is also saved, as `<profile>.rdb` and `<profile>.aof`.
 */
import { copyFileSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { formatReply } from '../../conformance/formats/commands.mjs';
import { withServer } from '../../support/launcher.mjs';
import { decode, splitFrames } from '../../support/resp.mjs';
import { until } from '../../support/until.mjs';

const CONFIG = { 'enable-debug-command': 'yes', 'notify-keyspace-events': 'EAn', 'aof-use-rdb-preamble': 'no' };

async function record(client, subscriber, line) {
  if (line.startsWith('## ')) await client.call('FLUSHALL');
  if (line.startsWith('@wait ')) await sleep(Number(line.slice(6)));
  if (line === '' || '#@'.includes(line[0])) return line;
  const [command] = line.split(' => ');
  const frame = await client.inline(command);
  const reply = command.startsWith('DUMP') ? frame.toString('hex') : formatReply(command.split(' ')[0], decode(frame));
  subscriber.send('PING');
  const { frames } = splitFrames(await subscriber.readUntil('*2\r\n$4\r\npong\r\n$0\r\n\r\n'));
  const events = frames.map((message) => decode(message)[2].split(':')[1]);
  return `${command} => ${reply}${events.length === 0 ? '' : ` ! ${events.join(' ')}`}`;
}

for (const [profile, kind] of Object.entries({ 'valkey-9': 'valkey', 'redis-8': 'redis8' })) {
  const path = (extension) => join(import.meta.dirname, `${profile}.${extension}`);
  await withServer({ kind, config: CONFIG }, async (server, client) => {
    const subscriber = await server.connect();
    await subscriber.call('PSUBSCRIBE', '__keyevent*');
    const lines = [];
    for (const line of readFileSync(path('txt'), 'utf8').split('\n'))
      lines.push(await record(client, subscriber, line));
    writeFileSync(path('txt'), lines.join('\n'));
    await client.call('SAVE');
    copyFileSync(join(server.dir, 'dump.rdb'), path('rdb'));
    await client.call('CONFIG', 'SET', 'appendonly', 'yes');
    const dir = join(server.dir, 'appendonlydir');
    const base = await until(() => readdirSync(dir).find((name) => name.endsWith('.base.aof')));
    copyFileSync(join(dir, base), path('aof'));
    subscriber.close();
  });
}
