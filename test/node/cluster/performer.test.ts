/**
 * What others rely on is on disk before they hear of it, and nobody else waits for the disk.
 */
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

/** What is done to files and links, in order; syncs beside the commands take time, and what `fails` names throws. */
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

test('what is sent behind a durable save waits until it is on disk; others do not wait', () => {
  const { one, host, diary } = performer();
  one.run([save('durable'), SEND, { kind: 'KeysOutdated' }]);
  one.run([SEND]);
  expect(diary).toEqual([...ADDED, 'keys outdated']);
  host.pass(2 * SYNC_MS);
  expect(diary.slice(2)).toEqual([...SYNCED, 'sent', 'sent', 'overwrite nodes.conf']);
  one.run([SEND]);
  expect(diary.at(-1)).toBe('sent');
});

test('many saves share a sync: those that come while one runs have the next', () => {
  const { one, host, diary } = performer();
  one.run([save('durable'), SEND]);
  host.pass(SYNC_MS);
  for (let i = 0; i < 5; i++) one.run([save('durable'), SEND]);
  host.pass(10 * SYNC_MS);
  const syncs = diary.filter((line) => line === 'synced nodes.conf.log').length;
  expect([syncs, diary.filter((line) => line === 'sent').length]).toEqual([2, 6]);
  expect(diary.indexOf('sent')).toBeLessThan(diary.lastIndexOf('synced nodes.conf.log'));
});

test('what is to be written is in the log at once, and in nodes.conf soon after the tick', () => {
  const { one, host, diary, tick } = performer();
  one.run([save('written'), SEND]);
  one.run([save('written')]);
  expect(diary).toEqual([...ADDED, 'sent', ...ADDED]);
  tick();
  host.pass(100);
  tick();
  expect(diary.slice(3)).toEqual([...SYNCED, ...PLACED]);
});

test('any other save waits for the tick, and is written once', () => {
  const { one, host, diary, tick } = performer();
  for (let i = 0; i < 5; i++) one.run([save('soon')]);
  expect(diary).toEqual([]);
  tick();
  host.pass(100);
  expect(diary).toEqual([...ADDED, ...SYNCED, ...PLACED]);
});

test('a slow disk rests between two writes into nodes.conf, not before the log, nor at the end', () => {
  const { one, host, diary, tick } = performer();
  one.run([save('durable')]);
  host.pass(3 * SYNC_MS); // in place since this moment, and it took 5 ms: the next in 100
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

test('who has just become a primary takes no writes before that is on disk', () => {
  const { one, host, diary } = performer();
  one.run([save('durable'), { kind: 'RoleChanged', role: 'primary' }, SEND]);
  expect(diary.slice(1)).toEqual(['role changed', 'writers wait']);
  host.pass(2 * SYNC_MS);
  expect(diary.slice(5, 7)).toEqual(['sent', 'writers go on']);
});

test('a node that its disk keeps silent for too long stops until the disk has answered', () => {
  const { one, host, diary, tick } = performer();
  Object.assign(host, { after: () => ({ cancel: () => {} }) }); // nothing comes to its end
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
])('the folder of %s is synced', (path, folder) => {
  const { one, host, diary } = performer({ path });
  one.run([save('durable')]);
  host.pass(100);
  expect(diary).toContain(`synced folder ${folder}`);
});

test('a full disk without room for the log, and for nodes.conf, is told, and ends there', () => {
  const { one, diary } = performer({ fails: 'add' });
  one.run([save('durable')]);
  expect(diary).toEqual([...ADDED, 'overwrite nodes.conf', 'wait for nodes.conf']); // its place was long enough
  const { one: other, diary: lines } = performer({ fails: '' });
  other.run([save('durable')]);
  expect(lines.at(-1)).toBe('failed: No space left on device');
});
