/** Every file that is rewritten keeps its mode and owner. Only root can give files away, so others check the mode. */
import { chmodSync, chownSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { ClusterDirectory } from '../../src/deploy/directory/cluster-directory.js';
import { writeFiles } from '../../src/system/durable-files.js';
import { startServer } from '../support/launcher.mjs';

const [UID, GID] = process.getuid?.() === 0 ? [1234, 4321] : [process.getuid?.() ?? 0, process.getgid?.() ?? 0];
const RESTRICTED = `640 ${UID}:${GID}`;
const SOON = { timeout: 20_000 };

function accessOf(path: string): string {
  const { mode, uid, gid } = statSync(path);
  return `${(mode & 0o777).toString(8)} ${uid}:${gid}`;
}

function restrict(path: string): void {
  chownSync(path, UID, GID);
  chmodSync(path, 0o640);
}

function temporaryDirectory(): string {
  const dir = mkdtempSync(join(tmpdir(), 'sextet-modes-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  return dir;
}

const filesIn = (dir: string) =>
  readdirSync(dir, { recursive: true, encoding: 'utf8' })
    .map((name) => join(dir, name))
    .filter((path) => statSync(path).isFile());

describe.skipIf(process.platform === 'win32')('mode and owner', () => {
  test('survive CONFIG REWRITE, ACL SAVE, saves, AOF rewrites and a full sync', async () => {
    const dir = temporaryDirectory();
    writeFileSync(join(dir, 'users.acl'), '');
    const [server, primary] = await Promise.all([
      startServer({ dir, config: { appendonly: 'yes', aclfile: join(dir, 'users.acl'), compat: 'valkey-9' } }),
      startServer({ config: { 'repl-diskless-sync-delay': 0 } }),
    ]);
    onTestFinished(async () => void (await Promise.all([server.stop(), primary.stop()])));
    const client = await server.connect();
    await client.call('SAVE');
    for (const path of filesIn(dir)) restrict(path);
    const info = () => client.call('INFO');
    const commands = ['CONFIG REWRITE', 'ACL SAVE', 'SAVE', 'BGSAVE', 'BGREWRITEAOF'];
    for (const command of [...commands, `REPLICAOF 127.0.0.1 ${primary.port}`]) {
      await client.call(...command.split(' '));
      await expect.poll(info, SOON).not.toMatch(/(_in_progress|_scheduled):1|master_link_status:down/);
      expect(filesIn(dir).map(accessOf), command).toEqual(filesIn(dir).map(() => RESTRICTED));
    }

    await client.call('REPLICAOF', 'NO', 'ONE');
    await client.call('SET', 'k', 'v');
    await client.call('CONFIG', 'SET', 'rdb-key-save-delay', 60_000_000);
    await client.call('BGSAVE');
    const temporary = readdirSync(dir).filter((name) => name.startsWith('temp-'));
    expect(temporary.map((name) => accessOf(join(dir, name)))).toEqual([RESTRICTED]);
  });

  test('of nodes.conf are given to its log', async () => {
    const dir = temporaryDirectory();
    writeFileSync(join(dir, 'nodes.conf'), '');
    restrict(join(dir, 'nodes.conf'));
    const server = await startServer({ dir, config: { 'cluster-enabled': 'yes' } });
    onTestFinished(() => server.stop());
    await (await server.connect()).call('CLUSTER', 'ADDSLOTS', 0);
    expect(['nodes.conf', 'nodes.conf.log'].map((name) => accessOf(join(dir, name)))).toEqual([RESTRICTED, RESTRICTED]);
  });

  test("survive the rewrite of a sentinel's file", async () => {
    const server = await startServer({ args: ['--sentinel'] });
    onTestFinished(() => server.stop());
    const conf = join(server.dir, 'redis.conf');
    restrict(conf);
    await (await server.connect()).call('SENTINEL', 'FLUSHCONFIG');
    expect(accessOf(conf)).toBe(RESTRICTED);
  });

  test('survive the rewrites of `sextet up`, which hides only a password from other users', async () => {
    const dir = new ClusterDirectory(temporaryDirectory());
    const cluster = { replicas: 0, members: [{ name: 'node-1', port: 7000 }] };
    await dir.prepare(cluster, []);
    for (const path of filesIn(dir.path)) restrict(path);
    const conf = dir.confOf(cluster.members[0]);
    chmodSync(conf, 0o644);
    await dir.prepare(cluster, []);
    expect(accessOf(conf)).toBe(`644 ${UID}:${GID}`);
    await dir.prepare(cluster, [['requirepass', 'secret']]);
    expect(filesIn(dir.path).map(accessOf)).toEqual([RESTRICTED, RESTRICTED, RESTRICTED]);
  });

  test('survive the rewrite of a state file of `sextet copy`', async () => {
    const path = join(temporaryDirectory(), 'state.json');
    await writeFiles([{ path, content: '1' }]);
    restrict(path);
    await writeFiles([{ path, content: '2' }]);
    expect(accessOf(path)).toBe(RESTRICTED);
  });
});
