/** EffectRunner sends packets only after the durable saves before them are on disk. Other effects do not wait. */
import { expect, test } from 'vitest';
import { type ByteLink, FileError, type AppendFile } from '../../../src/base/host.js';
import type { Durability, Effect } from '../../../src/gossip/step.js';
import { NodesFile } from '../../../src/node/cluster/nodes-file.js';
import { type ClusterHooks, type Links, EffectRunner } from '../../../src/node/cluster/effect-runner.js';
import { loneNode } from '../../gossip/stage/lone-node.js';
import { heartbeatOf } from '../../gossip/stage/words.js';
import { TestHost } from '../../support/lone-node.js';

const SYNC_MS = 5;
const PATIENCE_MS = 1000;

/**
 * Records file and link operations in order. Background fsyncs take SYNC_MS. Operations that start with `fails` fail.
 */
function performer({ path = 'nodes.conf', fails = 'nothing' } = {}) {
  const host = new TestHost();
  Object.assign(host, { endOfIteration: (run: () => void) => void host.after(0, run) });
  const diary: string[] = [];
  const note = (line: string): void => {
    diary.push(line);
    if (line.startsWith(fails)) throw new FileError('ENOSPC', 'No space left on device');
  };
  const later = (line: string, done: (error: FileError | null) => void): void =>
    void host.after(SYNC_MS, () => {
      diary.push(line);
      done(line.startsWith(fails) ? new FileError('EIO', 'Input/output error') : null);
    });
  const open = (at: string): AppendFile => ({
    append: (bytes) => {
      note(`add to ${at}`);
      return bytes.length;
    },
    truncate: () => note(`empty ${at}`),
    sync: () => note(`wait for ${at}`),
    syncInBackground: (done) => later(`synced ${at}`, done),
    close: () => {},
  });
  Object.assign(host.files, {
    openForAppend: open,
    overwrite: (at: string) => {
      note(`overwrite ${at}`);
      return open(at);
    },
    syncDirectory: (at: string) => note(`wait for folder ${at}`),
    syncDirectoryInBackground: (at: string, done: (error: FileError | null) => void) =>
      later(`synced folder ${at}`, done),
  });
  const told = (what: string) => (): void => void diary.push(what);
  const consequences: ClusterHooks = {
    roleChanged: told('role changed'),
    primaryVerified: told('primary verified'),
    slotsLost: told('slots lost'),
    keysOutdated: told('keys outdated'),
    writesPaused: told('writes paused'),
    writesResumed: told('writes resumed'),
    offsetWanted: told('offset wanted'),
    stepDone: () => {},
    published: told('published'),
    promotionPending: (isUnkept) => diary.push(isUnkept ? 'writers wait' : 'writers go on'),
    saveFailed: (reason) => diary.push(`failed: ${reason}`),
  };
  const link = { write: () => void diary.push('sent') } as unknown as ByteLink;
  const links: Links = { connect: told('connect'), close: told('close'), linkOf: () => link };
  const file = new NodesFile(host, path);
  host.files.lock(path);
  file.read();
  const one = new EffectRunner(host, file, consequences, links);
  return { one, host, diary, tick: () => one.tick(PATIENCE_MS) };
}

const save = (durability: Durability): Effect => ({ kind: 'Save', reasons: [], durability, state: loneNode(7001) });

const SEND: Effect = { kind: 'Send', links: [1], packet: heartbeatOf(7001, 'PING') };
const ADDED = ['add to nodes.conf.log'];
const SYNCED = ['synced nodes.conf.log', 'synced folder .'];
const PLACED = ['overwrite nodes.conf', 'synced nodes.conf', 'empty nodes.conf.log'];

test('packets after a durable save wait for the fsync, and other effects do not', () => {
  const { one, host, diary } = performer();
  one.run([save('durable'), SEND, { kind: 'KeysOutdated' }]);
  one.run([SEND]);
  expect(diary).toEqual([...ADDED, 'keys outdated']);
  host.pass(2 * SYNC_MS);
  expect(diary.slice(2)).toEqual([...SYNCED, 'sent', 'sent', 'overwrite nodes.conf']);
  one.run([SEND]);
  expect(diary.at(-1)).toBe('sent');
});

test('saves made while an fsync is running share the next one', () => {
  const { one, host, diary } = performer();
  one.run([save('durable'), SEND]);
  host.pass(SYNC_MS);
  for (let i = 0; i < 5; i++) one.run([save('durable'), SEND]);
  host.pass(10 * SYNC_MS);
  const syncs = diary.filter((line) => line === 'synced nodes.conf.log').length;
  expect([syncs, diary.filter((line) => line === 'sent').length]).toEqual([2, 6]);
  expect(diary.indexOf('sent')).toBeLessThan(diary.lastIndexOf('synced nodes.conf.log'));
});

test('a `written` save reaches the log immediately, and nodes.conf after the next tick', () => {
  const { one, host, diary, tick } = performer();
  one.run([save('written'), SEND]);
  one.run([save('written')]);
  expect(diary).toEqual([...ADDED, 'sent', ...ADDED]);
  tick();
  host.pass(100);
  tick();
  expect(diary.slice(3)).toEqual([...SYNCED, ...PLACED]);
});

test('`soon` saves are merged into one write on the next tick', () => {
  const { one, host, diary, tick } = performer();
  for (let i = 0; i < 5; i++) one.run([save('soon')]);
  expect(diary).toEqual([]);
  tick();
  host.pass(100);
  expect(diary).toEqual([...ADDED, ...SYNCED, ...PLACED]);
});

test('the pause between checkpoints delays neither the log nor shutdown', () => {
  const { one, host, diary, tick } = performer();
  one.run([save('durable')]);
  host.pass(3 * SYNC_MS); // the checkpoint took 5 ms, so the next is due in 100 ms
  diary.length = 0;
  one.run([save('durable')]);
  host.pass(99);
  tick();
  expect(diary).toEqual([...ADDED, 'synced nodes.conf.log']);
  host.pass(1);
  tick();
  host.pass(SYNC_MS);
  expect(diary.slice(2)).toEqual(PLACED);
  one.run([save('soon')]);
  one.finish();
  expect(diary.slice(5)).toEqual([
    ...ADDED,
    'wait for nodes.conf.log',
    'overwrite nodes.conf',
    'wait for nodes.conf',
    'empty nodes.conf.log',
  ]);
});

test('a promoted replica pauses writes until the promotion is on disk', () => {
  const { one, host, diary } = performer();
  one.run([save('durable'), { kind: 'RoleChanged', role: 'primary' }, SEND]);
  expect(diary.slice(1)).toEqual(['role changed', 'writers wait']);
  host.pass(2 * SYNC_MS);
  expect(diary.slice(5, 7)).toEqual(['sent', 'writers go on']);
});

test('a node blocks on the fsync once a packet has been held for too long', () => {
  const { one, host, diary, tick } = performer();
  Object.assign(host, { after: () => ({ cancel: () => {} }) }); // background fsyncs never complete
  one.run([save('durable'), SEND]);
  host.nowMs += PATIENCE_MS;
  tick();
  expect(diary).toEqual(ADDED);
  host.nowMs += 1;
  tick();
  expect(diary.slice(1, 4)).toEqual(['wait for nodes.conf.log', 'wait for folder .', 'sent']);
});

test.each([
  ['nodes.conf', '.'],
  ['/data/7000/nodes.conf', '/data/7000'],
  ['/nodes.conf', '/'],
])('the parent directory of %s is synced', (path, folder) => {
  const { one, host, diary } = performer({ path });
  one.run([save('durable')]);
  host.pass(100);
  expect(diary).toContain(`synced folder ${folder}`);
});

test('if the log cannot be written, nodes.conf is; if that fails too, the save fails', () => {
  const { one, diary } = performer({ fails: 'add' });
  one.run([save('durable')]);
  expect(diary).toEqual([...ADDED, 'overwrite nodes.conf', 'wait for nodes.conf']); // the state fit in place
  const { one: other, diary: lines } = performer({ fails: '' });
  other.run([save('durable')]);
  expect(lines.at(-1)).toBe('failed: No space left on device');
});
