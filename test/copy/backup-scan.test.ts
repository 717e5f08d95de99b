import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { formatAddress } from '../../src/parsers/address.js';
import { parseOptions } from '../../src/cli/command-line.js';
import { backupCommand } from '../../src/cli/copy/backup.js';
import { Terminal } from '../../src/terminal/terminal.js';
import { RdbFile } from '../../src/datafiles/rdb-file.js';
import { FakeStream } from '../terminal/fake-stream.js';
import { closeServers, serve } from '../support/mock-server.js';

const PAGES = [['a', 'b', 'a'], ['c'], [], ['d', 'b'], ['a']];
/** The reply of Redis 7.0.15 to DUMP for the string "v". */
const PAYLOAD = '\x00\x01v\x0a\x00\x91\x08\xce\xb2\x19\x38\x8a\xce';
const bulk = (text: string) => `$${text.length}\r\n${text}\r\n`;

function answer([name, argument]: string[], count: number): string {
  if (name === 'INFO') return bulk(`redis_version:7.0.15\r\nrole:master\r\ndb0:keys=${count}\r\n`);
  if (name === 'FUNCTION') return '*0\r\n';
  if (name === 'EXEC') return `*2\r\n${bulk(PAYLOAD)}:-1\r\n`;
  if (name !== 'SCAN') return '+OK\r\n';
  const [keys, next] = [PAGES[Number(argument)], (Number(argument) + 1) % PAGES.length];
  return `*2\r\n${bulk(String(next))}*${keys.length}\r\n${keys.map(bulk).join('')}`;
}

// The second count makes the backup divide the keys into parts, which wait in a temporary file.
test.each([4, 1_000_000])(
  'backup --scan writes each key once if SCAN repeats keys and INFO counts %i',
  async (count) => {
    const dir = mkdtempSync(join(tmpdir(), 'backup-scan-'));
    onTestFinished(() => {
      closeServers();
      rmSync(dir, { recursive: true, force: true });
    });
    const source = await serve((requests) =>
      requests
        .split(/^\*\d+\r\n/m)
        .slice(1)
        .map((request) =>
          answer(
            request.split('\r\n').filter((_, i) => i % 2 === 1),
            count,
          ),
        )
        .join(''),
    );
    const out = new FakeStream(false);
    const options = parseOptions(backupCommand, [formatAddress(source), dir, '--scan'], {});
    expect(await backupCommand.run(options, new Terminal(out, out, {}), '')).toBe(0);
    const keys: string[] = [];
    const file = new RdbFile(join(dir, 'shard-1.rdb'), {
      key: ({ key }) => keys.push(Buffer.from(key).toString()),
      note() {},
    });
    while (await file.step());
    expect([file.damage, keys.sort()]).toEqual([null, ['a', 'b', 'c', 'd']]);
    expect(out.text).toContain('Saved 4 keys');
  },
);
