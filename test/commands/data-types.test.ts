/** Hashes, sets, lists and streams of the newer profiles, against the files in test/golden/data-types. */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { PROFILE_NAMES } from '../../src/base/profiles.js';
import { splitArguments } from '../../src/base/quoting.js';
import { formatReply } from '../conformance/formats/commands.mjs';
import { INCR, MANIFEST, serverWithAof } from '../node/persistence/aof/aof-server.js';
import { ServerWithFiles } from '../node/persistence/server-with-files.js';
import { datasetOf, withoutDeliveryTimes } from '../persistence/dataset.js';
import { decode, splitFrames } from '../support/resp.mjs';

const golden = (name: string): Buffer => readFileSync(new URL(`../golden/data-types/${name}`, import.meta.url));

/** Runs the lines of one test. Returns the server, and the lines with its replies and events. */
function replay(profile: string, lines: readonly string[]): { server: ServerWithFiles; replayed: string[] } {
  const server = new ServerWithFiles(new Map(), { conf: [`compat ${profile}`, 'notify-keyspace-events EAn'] });
  const [client, subscriber] = [server.connect(), server.connect()];
  subscriber.cmd('PSUBSCRIBE __keyevent*');
  const replayed = lines.map((line) => {
    if (line.startsWith('@wait ')) server.pass(Number(line.slice(6)));
    if (line.startsWith('@')) return line;
    const [command = ''] = line.split(' => ');
    const args = splitArguments(Buffer.from(command)) ?? [];
    const frame = client.runBytes(args);
    const reply = command.startsWith('DUMP') ? frame.toString('hex') : formatReply(String(args[0]), decode(frame));
    server.host.finishIteration();
    const { frames } = splitFrames(Buffer.from(subscriber.take(), 'latin1'));
    const events = frames.map((message) => (decode(message) as string[])[2]?.split(':')[1]);
    return `${command} => ${reply}${events.length === 0 ? '' : ` ! ${events.join(' ')}`}`;
  });
  return { server, replayed };
}

describe.each(['valkey-9', 'redis-8'])('%s', (profile) => {
  const cases = golden(`${profile}.txt`)
    .toString()
    .split('## ')
    .slice(1)
    .map((text) => text.split('\n').filter((line) => line !== ''))
    .map(([title = '', ...lines]) => ({ title, lines }));

  test.each(cases)('$title', ({ lines }) => {
    expect(replay(profile, lines).replayed).toEqual(lines);
  });

  describe.each(PROFILE_NAMES)('its files in the profile %s', (reader) => {
    const conf = [`compat ${reader}`];
    const contentOf = (server: ServerWithFiles): string => withoutDeliveryTimes(datasetOf(server.node.engine));
    const expected = (): string => contentOf(replay(profile, cases.at(-1)?.lines ?? []).server);

    test('the RDB file loads, and nothing is lost when it is saved again', () => {
      const server = new ServerWithFiles(new Map([['dump.rdb', golden(`${profile}.rdb`)]]), { conf });
      expect(contentOf(server)).toBe(expected());
      expect(server.cmd('DEBUG RELOAD')).toBe('+OK\r\n');
      expect(contentOf(server)).toBe(expected());
    });

    test('the AOF loads, with a manifest that has offsets', () => {
      const manifest = 'file appendonly.aof.1.incr.aof seq 1 type i startoffset 147 endoffset 200\n';
      const empty = serverWithAof(conf);
      empty.host.files.write(MANIFEST, Buffer.from(manifest));
      empty.host.files.write(INCR, golden(`${profile}.aof`));
      expect(contentOf(serverWithAof(conf, empty.disk))).toBe(expected());
    });
  });
});
