import { existsSync, mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { withServer } from '../support/launcher.mjs';
import { until } from '../support/until.mjs';

/** Above the largest pid of Linux and macOS. */
const DEAD = 5_000_000;
const PARTIAL = 'REDIS0010 and some keys';

const ABANDONED = {
  [`temp-${DEAD}.rdb`]: PARTIAL,
  [`temp-${DEAD + 1}.rdb`]: '',
  [`temp-1700000000.${DEAD}.rdb`]: PARTIAL,
  [`temp-1700000000.${DEAD}.4711.rdb`]: PARTIAL,
  [`temp-rewriteaof-${DEAD}.aof`]: PARTIAL,
  [`temp-rewriteaof-bg-${DEAD}.aof`]: PARTIAL,
  'appendonlydir/temp-appendonly.aof.incr': '',
};
const DBFILENAME = `temp-${DEAD + 2}.rdb`;
const RECENT = `temp-${DEAD + 3}.rdb`;
const SOON_IDLE = `temp-${DEAD + 4}.rdb`;
const KEPT = {
  [DBFILENAME]: PARTIAL,
  [RECENT]: PARTIAL,
  [`temp-${process.pid}.rdb`]: PARTIAL,
  [`temp-${DEAD + 5}.rdb`]: `REDIS0010\xff${'\0'.repeat(8)}`,
  [`temp-${DEAD + 6}.rdb`]: 'not an RDB file',
  'temp-backup.rdb': PARTIAL,
  'appendonlydir/temp-other.aof.incr': '',
};

test('a server removes abandoned temporary files, and keeps those of users and of other servers', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'sextet-temp-files-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  mkdirSync(join(dir, 'appendonlydir'));
  const files = { ...ABANDONED, ...KEPT, [SOON_IDLE]: PARTIAL };
  const ageSeconds = { [RECENT]: -3600, [SOON_IDLE]: 59 };
  for (const [name, content] of Object.entries(files)) {
    writeFileSync(join(dir, name), content, 'latin1');
    utimesSync(join(dir, name), 0, Date.now() / 1000 - (ageSeconds[name] ?? 3600));
  }
  const exists = (name: string) => existsSync(join(dir, name));
  await withServer({ dir, config: { appendonly: 'yes', dbfilename: DBFILENAME } }, async () => {
    expect(Object.keys(ABANDONED).filter(exists)).toEqual([]);
    await until(() => !exists(SOON_IDLE));
    expect(Object.keys(files).filter(exists)).toEqual(Object.keys(KEPT));
  });
});

test('a server that cannot load its data keeps the temporary files for the recovery', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'sextet-temp-files-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  mkdirSync(join(dir, 'appendonlydir'));
  const files = { ...ABANDONED, 'appendonlydir/appendonly.aof.manifest': 'corrupt\n' };
  for (const [name, content] of Object.entries(files)) {
    writeFileSync(join(dir, name), content);
    utimesSync(join(dir, name), 0, 0);
  }
  await expect(withServer({ dir, config: { appendonly: 'yes' } }, () => {})).rejects.toThrow('manifest');
  expect(Object.keys(files).filter((name) => !existsSync(join(dir, name)))).toEqual([]);
});
