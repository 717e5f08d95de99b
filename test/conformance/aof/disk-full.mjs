/**
 * Checks the behaviour on a full disk: existing files stay intact, clients get an error that explains why writes fail,
 * and the server recovers when space is freed. It mounts an 8 MiB tmpfs, and is skipped if that is not permitted.
 *
 *    node test/conformance/aof/disk-full.mjs [--only rdb,everysec,always] [--server real]
 *
 *    write and save ▸ fill the disk ▸ check the errors ▸ free the space ▸ check the recovery
 */
import { spawnSync } from 'node:child_process';
import { appendFileSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, skipRun } from '../../support/checks.mjs';
import { callOnce, Client } from '../../support/client.mjs';
import { startServer } from '../../support/launcher.mjs';
import { until } from '../../support/until.mjs';
import { runSuites } from '../../support/suites.mjs';

const NO_SPACE = 'No space left on device';
const CLOSED = '(connection closed)';
const REWRITE_DONE = ['aof_rewrite_in_progress:0', 'aof_rewrite_scheduled:0', 'aof_last_bgrewrite_status:ok'];
const BIG = 'y'.repeat(20_000);

await runSuites('disk-full', ['mount', 'umount'], {
  rdb: (checks, kind) => onSmallDisk(checks, kind, { save: '3600 1' }, checkRdb),
  everysec: (checks, kind) => onSmallDisk(checks, kind, { appendonly: 'yes', appendfsync: 'everysec' }, checkEverysec),
  always: (checks, kind) => onSmallDisk(checks, kind, { appendonly: 'yes', appendfsync: 'always' }, checkAlways),
});

async function onSmallDisk(checks, kind, config, prove) {
  const disk = mkdtempSync(join(tmpdir(), 'disk-full-'));
  const filler = join(disk, 'filler');
  const mount = spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=8m', 'tmpfs', disk], { encoding: 'utf8' });
  if (mount.status !== 0) {
    rmSync(disk, { recursive: true });
    const reason = `cannot mount a tmpfs: ${mount.stderr.split('\n')[0]}`;
    expect(checks.passed + checks.failed === 0, reason); // a skip must not hide earlier results
    skipRun(reason);
  }
  const start = () => startServer({ kind, config: { ...config, dir: disk } });
  let server = await start();
  try {
    checks.heading(`${Object.values(config).join(' ')}, ${kind}`);
    await prove(checks, {
      disk,
      says: async (line, reply) => {
        const client = new Client(server.port);
        const answer = String(await client.callRaw(...line.split(' ')).catch(() => CLOSED));
        client.close();
        expect(answer.includes(reply), `${line.slice(0, 40)} replied ${answer.slice(0, 200)}`);
      },
      untilInfo: async (...fields) => {
        const info = () => callOnce(server.port, 'INFO', 'persistence');
        const hasFields = (text) => fields.every((field) => text.includes(`\n${field}\r`));
        await until(async () => hasFields(await info()), { describe: info });
      },
      fill: () => fill(filler),
      makeRoom: () => rmSync(filler, { force: true }),
      again: async () => {
        await server.stop();
        server = await start();
      },
    });
  } finally {
    await server.stop();
    spawnSync('umount', ['-l', disk]);
    rmSync(disk, { recursive: true, force: true });
  }
}

function fill(path) {
  const page = Buffer.alloc(4096, 'x');
  try {
    for (;;) appendFileSync(path, page);
  } catch (error) {
    expect(error.code === 'ENOSPC', String(error));
  }
}

/** Returns the contents of each file by name. */
function filesOf(disk) {
  const entries = readdirSync(disk, { recursive: true, withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile() && entry.name !== 'filler');
  return new Map(files.map(({ parentPath, name }) => [name, readFileSync(join(parentPath, name), 'latin1')]));
}

async function checkRdb(checks, { disk, says, untilInfo, fill: fillUp, makeRoom, again }) {
  await says('SET a 1', '+OK');
  await says('SAVE', '+OK');
  const before = filesOf(disk).get('dump.rdb');
  fillUp();
  await says(`SET big ${BIG}`, '+OK');
  await checks.check('SAVE fails, keeps dump.rdb and leaves no temporary file', async () => {
    await says('SAVE', '-ERR');
    const now = filesOf(disk);
    expect(now.size === 1 && now.get('dump.rdb') === before, [...now.keys()].join(' '));
  });
  await checks.check('BGSAVE fails, and writes get a MISCONF error', async () => {
    await says('BGSAVE', '+Background saving started');
    await untilInfo('rdb_bgsave_in_progress:0', 'rdb_last_bgsave_status:err');
    await says('SET x 1', '-MISCONF Redis is configured to save RDB snapshots');
    expect(filesOf(disk).get('dump.rdb') === before, 'dump.rdb has changed');
  });
  makeRoom();
  await checks.check('after space is freed, saving works and a restart loads all keys', async () => {
    await says('BGSAVE', '+Background saving started');
    await untilInfo('rdb_bgsave_in_progress:0', 'rdb_last_bgsave_status:ok');
    await says('SET x 1', '+OK');
    await says('SAVE', '+OK');
    await again();
    await says('DBSIZE', ':3');
    await says('STRLEN big', ':20000');
  });
}

async function checkEverysec(checks, { disk, says, untilInfo, fill: fillUp, makeRoom, again }) {
  await says('SET a 1', '+OK');
  await says('BGREWRITEAOF', '+Background');
  await untilInfo(...REWRITE_DONE);
  const manifest = filesOf(disk).get('appendonly.aof.manifest');
  fillUp();
  await checks.check('after a failed AOF write, further writes get a MISCONF error', async () => {
    await says(`SET big ${BIG}`, '+OK');
    await untilInfo('aof_last_write_status:err');
    await says('SET x 1', `-MISCONF Errors writing to the AOF file: ${NO_SPACE}`);
    await says('GET a', '1');
  });
  await checks.check('BGREWRITEAOF fails and keeps the manifest', async () => {
    await says('BGREWRITEAOF', "-ERR Can't execute an AOF background rewriting");
    expect(filesOf(disk).get('appendonly.aof.manifest') === manifest, 'the manifest has changed');
  });
  makeRoom();
  await checks.check('after space is freed, the AOF buffer is flushed and a restart loads all keys', async () => {
    await untilInfo('aof_last_write_status:ok', 'aof_buffer_length:0');
    await says('SET x 2', '+OK');
    await says('BGREWRITEAOF', '+Background');
    await untilInfo(...REWRITE_DONE);
    await says('SET x 3', '+OK');
    await untilInfo('aof_buffer_length:0');
    await again();
    await says('GET x', '3');
    await says('STRLEN big', ':20000');
  });
}

async function checkAlways(checks, { says, fill: fillUp, makeRoom, again }) {
  await says('SET a 1', '+OK');
  fillUp();
  await checks.check('the server exits instead of acknowledging a write that is not on disk', async () => {
    await says(`SET big ${BIG}`, CLOSED);
  });
  makeRoom();
  await checks.check('a restart loads exactly the acknowledged writes', async () => {
    await again();
    await says('GET a', '1');
    await says('STRLEN big', ':0');
  });
}
