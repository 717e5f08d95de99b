/** Guarantee 2: a follower deletes only what it wrote. Guarantee 5: "Following" means that changes arrive. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { until } from '../../../support/until.mjs';
import { LIBRARY } from '../data.mjs';
import { fill, infoField, keysOf, startRelay } from './scene.mjs';

const EVENTS = { 'notify-keyspace-events': 'EA' };
const SMALL_BACKLOG = { 'repl-backlog-size': 16_384 };

async function overflowBacklog(source) {
  for (let i = 0; i < 20; i++) await source.call('SET', 'filler', 'x'.repeat(20_000));
  await source.call('DEL', 'filler');
}

/** Follows and stops, and then gives the state the form of a file that the build of 5e35ed62 wrote. */
async function releasedState(t, source, target) {
  await (await t.follow(source, target, '--state', 'present.json')).stop();
  const values = {
    SOURCE_PORT: source.port,
    TARGET_PORT: target.port,
    SOURCE_RUN_ID: await infoField(source, 'run_id'),
    TARGET_RUN_ID: await infoField(target, 'run_id'),
    SOURCE_REPLID: await infoField(source, 'master_replid'),
    TARGET_REPLID: await infoField(target, 'master_replid'),
    OFFSET: await infoField(source, 'master_repl_offset'),
  };
  const template = readFileSync(new URL('../../../golden/released/5e35ed62/copy-state.txt', import.meta.url), 'utf8');
  return t.file(
    'released.json',
    template.replace(/<(\w+)>/g, (_, name) => values[name]),
  );
}

async function withoutEvents(t, how) {
  const [source, target] = await Promise.all([t.managed(how), t.server()]);
  await source.call('SET', 'key', 'old');
  const follower = await t.follow(source, target);
  await source.call('SET', 'key', 'new');
  assert.doesNotMatch(await follower.exits(1, /changes without keyspace events/), /^Following/m);
}

async function withEvents(t, how) {
  const [source, target] = await Promise.all([t.managed(how, EVENTS), t.server()]);
  await target.call('SET', 'foreign', 1);
  await source.call('XGROUP', 'CREATE', 'stream', 'group', 0, 'MKSTREAM');
  const follower = await t.follow(source, target, '--replace');
  await source.call('XADD', 'stream', '1-1', 'field', 'value');
  await source.call('XGROUP', 'CREATECONSUMER', 'stream', 'group', 'reader');
  await source.call('SET', 'marker', 1);
  await follower.until(() => target.call('EXISTS', 'marker'));
  await follower.prints(/^Following/m);
  await source.call('XREADGROUP', 'GROUP', 'group', 'reader', 'STREAMS', 'stream', '>');
  await follower.until(async () => (await target.call('XPENDING', 'stream', 'group'))[0] === 1);
  await source.call('FLUSHALL');
  await follower.stop();
  assert.deepEqual(await keysOf(target), ['foreign']);
}

export const FOLLOWING = {
  async '2-foreign-keys'(t) {
    const [source, target] = await t.pair(SMALL_BACKLOG);
    await fill(source, 'own', 3);
    await (await t.follow(source, target)).stop();
    await fill(target, 'foreign', 2);
    await target.call('FUNCTION', 'LOAD', LIBRARY);
    await source.call('DEL', 'own:0');
    await overflowBacklog(source);
    const follower = await t.follow(source, target);
    await follower.prints(/new snapshot.*Kept 2 keys/s);
    assert.deepEqual(await keysOf(target), ['foreign:0', 'foreign:1', 'own:1', 'own:2']);
    await source.call('DEL', 'own:1', 'foreign:0');
    await source.call('FUNCTION', 'FLUSH');
    await source.call('FLUSHALL');
    await follower.stop();
    assert.deepEqual(await keysOf(target), ['foreign:0', 'foreign:1']);
    assert.equal(await target.call('FCALL', 'one', 0), 1);
  },

  async '2-released-state-resumes'(t) {
    const [source, target] = await t.pair();
    await fill(source, 'own', 3);
    const state = await releasedState(t, source, target);
    await source.call('RENAME', 'own:0', 'renamed');
    await (await t.follow(source, target, '--state', state)).stop();
    assert.deepEqual(await keysOf(target), ['own:1', 'own:2', 'renamed']);
    assert.equal(await infoField(source, 'sync_partial_ok'), '1');
  },

  async '2-released-state-keeps-unknown-keys'(t) {
    const [source, target] = await t.pair(SMALL_BACKLOG);
    await fill(source, 'own', 2);
    const state = await releasedState(t, source, target);
    await Promise.all([target.call('SET', 'foreign', 1), source.call('DEL', 'own:0')]);
    await overflowBacklog(source);
    await (await t.follow(source, target, '--state', state)).stop(1, /2 keys of the target may have been deleted/);
    assert.deepEqual(await keysOf(target), ['foreign', 'own:0', 'own:1']);
  },

  '5-no-events-acl': (t) => withoutEvents(t, 'acl'),
  '5-no-events-renamed': (t) => withoutEvents(t, 'renamed'),
  '5-events-acl': (t) => withEvents(t, 'acl'),
  '5-events-renamed': (t) => withEvents(t, 'renamed'),

  async '5-bloom-filter'(t) {
    // The real modules load only into Redis 7.0.
    const options = { modules: ['bloom'], kind: t.kind === 'ours' ? 'ours' : 'real' };
    const [source, target] = await Promise.all([t.managed('acl', EVENTS, options), t.server({}, options)]);
    await source.call('BF.ADD', 'filter', 'first');
    const follower = await t.follow(source, target);
    await source.call('SET', 'marker', 1);
    await source.call('BF.ADD', 'filter', 'second');
    await follower.until(() => target.call('BF.EXISTS', 'filter', 'second'));
    await source.call('CF.ADD', 'cuckoo', 'last');
    await follower.stop();
    assert.equal(await target.call('CF.EXISTS', 'cuckoo', 'last'), 1);
  },

  /** The relay stands for a network that still has a write of a follower after that process has ended. */
  async 'delayed-write'(t) {
    const [source, target] = await t.pair();
    let deliver = null;
    const hold = (chunk) => chunk.includes('outdated') && new Promise((resolve) => (deliver = resolve));
    const relay = { address: String(await startRelay(t, target, hold)) };
    const first = await t.follow(source, relay);
    await source.call('SET', 'key', 'outdated');
    await first.until(() => deliver !== null);
    first.child.kill('SIGKILL');
    await first.ended;
    await source.call('SET', 'key', 'current');
    const second = await t.follow(source, relay);
    await second.until(async () => String(await target.call('GET', 'key')) === 'current');
    await second.stop();
    deliver();
    await until(async () => !String(await target.call('CLIENT', 'LIST')).includes('name=sextet-copy-'));
    assert.equal(String(await target.call('GET', 'key')), 'current');
  },

  /** Both would replay each command for a large key. */
  async 'second-follower'(t) {
    const [source, target] = await t.pair();
    const replica = await t.replicaOf(source);
    await source.call('SET', 'key', 1);
    await t.follow(source, target);
    for (const address of [`localhost:${source.port}`, replica.address])
      await t.copy({ address }, target, '--follow', '--replace').exits(1, /already running this copy/);
    await t.follow(source, target, '--match', 'other:*');
  },

  /** By default, a primary delays a snapshot until the replica has been silent for five seconds. */
  async 'delayed-snapshot'(t) {
    const [source, target] = await t.pair({ 'repl-diskless-sync': 'yes', 'repl-diskless-sync-delay': 3 });
    await source.call('SET', 'key', 1);
    await t.follow(source, target);
    assert.deepEqual(await keysOf(target), ['key']);
  },

  /** The snapshot is copied slowly, and the stream behind it exceeds the limit each time. */
  async 'repeated-full-sync'(t) {
    const [source, target] = await t.pair({ ...SMALL_BACKLOG, 'client-output-buffer-limit': 'replica 64kb 0 0' });
    await fill(source, 'key', 100);
    const follower = t.copy(source, target, '--follow', '--rate', 100);
    await follower.until(async () => {
      await source.call('SET', 'filler', 'x'.repeat(200_000));
      return /client-output-buffer-limit replica/.test(follower.output);
    });
    assert.match(source.log(), /output buffer limit/i);
  },
};
