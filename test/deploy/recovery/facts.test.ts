/** What `up` concludes from the files of one stopped node, for `decideRecovery`. */
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { fingerprintOf } from '../../../src/server/start/last-run.js';
import { ClusterDirectory } from '../../../src/deploy/directory/cluster-directory.js';
import { decideRecovery } from '../../../src/deploy/recovery/decide.js';
import { describeRecovery } from '../../../src/deploy/recovery/describe.js';
import { readFacts } from '../../../src/deploy/recovery/facts.js';
import { NodeFiles } from '../../../src/deploy/recovery/node-files.js';

const SET = '*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n';
const SLOT_OF_K = 7629;
const [FIRST, LAST] = ['appendonlydir/1.aof', 'appendonlydir/2.aof'];
const DUMP = 'REDIS0003\0\x01k\x01v\xff';
const FILES = {
  'redis.conf': 'appendonly yes\n',
  'dump.rdb': DUMP,
  'appendonlydir/appendonly.aof.manifest': 'file 1.aof seq 1 type i\nfile 2.aof seq 2 type i\n',
  [FIRST]: SET,
  [LAST]: SET + SET,
};

/** Writes the usual files, a record with their fingerprints, and then the changes, each a minute after the last. */
function factsAfter(record, changes, slots = undefined) {
  const path = mkdtempSync(join(tmpdir(), 'sextet-facts-'));
  onTestFinished(() => rmSync(path, { recursive: true }));
  mkdirSync(join(path, 'node-1/appendonlydir'), { recursive: true });
  let seconds = 0;
  const write = (files) => {
    for (const [name, text] of Object.entries(files)) {
      seconds += 60;
      if (text === null) {
        rmSync(join(path, 'node-1', name));
        continue;
      }
      writeFileSync(join(path, 'node-1', name), text, 'latin1');
      utimesSync(join(path, 'node-1', name), seconds, seconds);
    }
  };
  const open = () => new NodeFiles(new ClusterDirectory(path), { name: 'node-1', port: 7000 });
  write(FILES);
  const fingerprints = { aof: fingerprintOf(open().aofFiles), dump: fingerprintOf([open().dumpPath]) };
  if (record) write({ 'last-run.json': JSON.stringify({ usesAof: true, ...fingerprints, ...record }) });
  write(changes);
  return readFacts(open(), slots);
}

const checkpoint = { id: 'x', offset: 500, file: '2.aof', bytes: SET.length };
const KILLED = { event: 'start', ids: ['x'], checkpoint, aof: undefined };
const STOPPED = { event: 'stop', ids: ['x'], checkpoint, hasSaved: true };
const SAVED = 'requested shutdown\nDB saved on disk\nready to exit\n';
const EXACT = { ...STOPPED, checkpoint: { ...checkpoint, bytes: 2 * SET.length } };
const RAN_AGAIN = { hasCrashed: true, dump: { isComplete: false, isChanged: false } };
const REWRITTEN = { ...STOPPED, checkpoint: { ...checkpoint, file: 'a.1.incr.aof' } };
const REWRITE = {
  'appendonlydir/appendonly.aof.manifest': 'file a.2.incr.aof seq 2 type i\n',
  'appendonlydir/a.2.incr.aof': SET,
};
const DUMP_FINGERPRINT = createHash('sha256').update(`${DUMP.length} ${DUMP}`, 'latin1').digest('hex').slice(0, 16);
const ZEROS = '\0'.repeat(5000);
const TAIL = 'aof-load-corrupt-tail-max-size';
const conf = (line) => ({ 'redis.conf': `appendonly yes\n${line}\n` });
const NO_AOF = { 'redis.conf': 'appendonly no\n' };
const withEmptyBase = (name) => ({
  'appendonlydir/appendonly.aof.manifest': `file ${name} seq 1 type b\nfile 2.aof seq 2 type i\n`,
  [`appendonlydir/${name}`]: '',
});
const EMPTIED = { 'last-run.json': '' };

// biome-ignore format: a table
test.each([
  ['a kill', KILLED, {}, { hasCrashed: true, aof: { offset: 527, isChanged: false }, dump: { isComplete: false } }],
  ['a kill and a shortened AOF', KILLED, { [LAST]: '' }, { aof: { offset: 473, isChanged: true } }],
  ['a kill during a write', KILLED, { [LAST]: `${SET}*3` }, { aof: { offset: 500, damage: 'truncated' } }],
  ['a cut in an earlier file', KILLED, { [FIRST]: '*3' }, { aof: { offset: -1, damage: 'corrupt' } }],
  ['a cut in an RDB base', KILLED, { [FIRST]: DUMP.slice(0, -2) }, { aof: { damage: 'corrupt' } }],
  ['a stop', STOPPED, {}, { hasCrashed: false, aof: { isUntouched: true }, dump: { isComplete: true } }],
  ['a stop and a longer AOF', STOPPED, { [LAST]: SET.repeat(3) }, { aof: { isChanged: true, isUntouched: false } }],
  ['zeros at the end', KILLED, { [LAST]: SET + ZEROS }, { aof: { offset: 500, damage: 'truncated' } }],
  ['zeros in a command', KILLED, { [LAST]: `${SET}*3\r\n$3\r\nS${ZEROS}` },
    { aof: { offset: 500, damage: 'truncated' } }],
  ['only zeros', KILLED, { [LAST]: ZEROS }, { aof: { offset: 473, damage: 'truncated' } }],
  ['zeros before a command', KILLED, { [LAST]: ZEROS + SET }, { aof: { damage: 'corrupt' } }],
  ['zeros in an earlier file', KILLED, { [FIRST]: SET + ZEROS }, { aof: { damage: 'corrupt' } }],
  ['a cut that the server refuses', KILLED, { [LAST]: '*3', ...conf('aof-load-truncated no') },
    { aof: { damage: 'corrupt' } }],
  ['garbage that it drops', KILLED, { [LAST]: `${SET}bad`, ...conf(`${TAIL} 3`) }, { aof: { damage: 'truncated' } }],
  ['more garbage than that', KILLED, { [LAST]: `${SET}bad`, ...conf(`${TAIL} 2`) }, { aof: { damage: 'corrupt' } }],
  ['the loss of one file', KILLED, { [FIRST]: null }, { aof: { damage: 'corrupt' } }],
  ['an emptied RDB base', KILLED, withEmptyBase('a.1.base.rdb'), { aof: { damage: 'corrupt' } }],
  ['an emptied AOF', KILLED, { ...withEmptyBase('a.1.base.rdb'), [LAST]: '' }, { aof: null }],
  ['a base without commands', KILLED, withEmptyBase('a.1.base.aof'), { aof: { damage: undefined } }],
  ['a stop and an unrecorded run', EXACT, { [LAST]: `${SET.repeat(3)}*3` },
    { ...RAN_AGAIN, aof: { offset: 527, isChanged: false } }],
  ['a stop and an unrecorded rewrite', REWRITTEN, REWRITE, { ...RAN_AGAIN, aof: { id: '', isChanged: false } }],
  ['a stop and the AOF of another node', EXACT, { [LAST]: SET.replace('k', 'o').repeat(3) },
    { hasCrashed: false, aof: { id: '', isChanged: true } }],
  ['a stop and an unrecorded run with a new AOF', { ...STOPPED, usesAof: false }, { [FIRST]: DUMP },
    { ...RAN_AGAIN, aof: { isStale: false } }],
  ['a save that replaced the dump', { ...KILLED, dump: 'old', nextDump: DUMP_FINGERPRINT }, {},
    { dump: { isChanged: false } }],
  ['a save that did not', { ...KILLED, nextDump: 'new' }, {}, { dump: { isChanged: false } }],
  ['a stop and a new dump', STOPPED, { 'dump.rdb': 'REDIS0003\xff' }, { dump: { isComplete: false, isChanged: true } }],
  ['no run', null, {}, { hasCrashed: false }],
  ['an emptied record', null, EMPTIED, { hasCrashed: true, dump: { isChanged: false } }],
  ['an emptied record and a newer dump', null, { ...EMPTIED, 'dump.rdb': DUMP }, { dump: { isChanged: true } }],
  ['an emptied record and appendonly no', null, { ...EMPTIED, ...NO_AOF }, { aof: { isStale: false } }],
  ['a logged run', null, { 'node.log': 'Ready\n' }, { hasCrashed: true, dump: { isChanged: false } }],
  ['a logged error in redis.conf', null, { 'node.log': 'FATAL CONFIG FILE ERROR\n' }, { hasCrashed: false }],
  ['a logged stop without an AOF', null, { 'node.log': SAVED }, { hasCrashed: false, aof: { isStale: true } }],
  ['a logged stop and another run', null, { 'node.log': `${SAVED}Ready\n` }, { hasCrashed: true }],
  ['a restart by 0.3.0', { event: 'start', logStart: SAVED.length }, { 'node.log': SAVED }, { hasCrashed: true }],
  ['its start without an AOF', { event: 'start', usesAof: false }, {}, { aof: { isStale: true, isUntouched: false } }],
  ['such a start and CONFIG SET', { event: 'start', usesAof: false }, { [LAST]: SET }, { aof: { isStale: false } }],
  ['such a start and an older dump', { event: 'start' }, NO_AOF, { aof: { isStale: false } }],
  ['such a start and a newer dump', { event: 'start' }, { ...NO_AOF, 'dump.rdb': DUMP }, { aof: { isStale: true } }],
])('the facts after %s', async (_, record, changes, expected) => {
  expect(await factsAfter(record, changes)).toMatchObject(expected);
});

test.each([
  ['a kill', KILLED, true],
  ['an unrecorded run', EXACT, false],
])('up advises loading a changed dump over the AOF only if the user placed it: %s', async (_, record, isAdvised) => {
  const node = await factsAfter({ ...record, dump: 'old' }, { [LAST]: SET.repeat(3) });
  const facts = { ...node, role: 'primary', isDurable: false, replicas: [] };
  const plan = decideRecovery(facts);
  const kept = plan.keep.map(({ why }) => ({ from: 'dump.rdb', to: 'dump.rdb.kept-1', why }));
  const files = { dir: { path: 'data' }, dumpPath: 'dump.rdb', shown: (path) => path };
  const text = describeRecovery(facts, plan, files, { kept, replaced: [] }).join('\n');
  expect(text).toContain('It is now dump.rdb.kept-1');
  expect(text.includes('sextet copy')).toBe(isAdvised);
});

test.each([
  [{}, true],
  [{ 'dump.rdb': null }, false],
])('if an AOF lacks a file, up offers the snapshot only if there is one: %j', async (changes, isOffered) => {
  const node = await factsAfter(KILLED, { [FIRST]: null, ...changes });
  const facts = { ...node, role: 'primary', isDurable: false, replicas: [] };
  const files = { dir: { path: 'data' }, dumpPath: 'dump.rdb', shown: (path) => path };
  const text = describeRecovery(facts, decideRecovery(facts), files, { kept: [], replaced: [] }).join('\n');
  expect(text).toContain('The AOF of node-1 is corrupt.');
  expect(text.includes('--config appendonly=no')).toBe(isOffered);
});

test.each([
  [[SLOT_OF_K - 1, SLOT_OF_K + 1], 1],
  [[0, SLOT_OF_K], 0],
])('for a node with the slots %j, a placed dump has %i foreign keys', async (slots, foreignKeys) => {
  const ranges = slots.map((slot) => ({ from: slot, to: slot }));
  const { dump } = await factsAfter({ ...STOPPED, dump: null }, {}, ranges);
  expect(dump.content).toEqual({ keys: 1, foreignKeys, error: null });
});
