/** The truth tables of a copy's plan and of a cutover's fence: one valid case, and the effect of each change. */
import { expect, test } from 'vitest';
import { decideFence } from '../../../src/copy/core/fence.js';
import { targetLossOf } from '../../../src/copy/core/lineage.js';
import { decidePlan } from '../../../src/copy/core/plan.js';
import { fenceNode, statusOf } from './facts.js';

const side = (name: string) => ({
  name,
  server: 'Redis 7.0.15',
  isCluster: false,
  primaries: [statusOf(name)],
  keys: 1,
  refused: new Map<string, string>(),
});
const refusing = (...names: string[]) => ({ refused: new Map(names.map((name) => [name, 'NOPERM'])) });

const LIMITS = { argumentBytes: 512 << 20, stringBytes: 512 << 20 };

function decide({ request = {}, source = {}, target = {}, sharesChannels = false as boolean | null }) {
  const flags = {
    usesScan: false,
    flushesTarget: false,
    filtersTypes: false,
    passesCommands: false,
    isDisjoint: false,
  };
  return decidePlan(
    { mode: 'once', existing: 'error', ...flags, ...request },
    {
      source: { ...side('a'), hasEvents: true, isWatched: false, fence: [], ...source },
      target: { ...side('b'), writeError: null, hasKeyPatterns: false, limits: LIMITS, ...target },
      sharesChannels,
    },
  );
}

const [FOLLOW, FLUSH] = [{ mode: 'follow' }, { flushesTarget: true }];

// biome-ignore format: a table
test.each([
  ['nothing special',                 'psync',        {}],
  ['one process',                     'same-data',    { target: { primaries: [statusOf('b', { runId: 'run a' })] } }],
  ['a replica of the source',         'same-data',    { target: { primaries: [statusOf('b', { replid: 'id a' })] } }],
  ['a former replica',                'psync',        { target: { primaries: [statusOf('b', { previousReplid: 'id a' })] } }],
  ['shared channels',                 'same-data',    { sharesChannels: true }],
  ['another database of one server',  'psync',        { sharesChannels: true, request: { isDisjoint: true } }],
  ['the same with a flush',           'same-data',    { sharesChannels: true, request: { isDisjoint: true, ...FLUSH } }],
  ['no PSYNC',                        'scan',         { source: refusing('PSYNC') }],
  ['no DUMP',                         'psync',        { source: refusing('DUMP') }],
  ['neither PSYNC nor DUMP',          'command',      { source: refusing('PSYNC', 'DUMP') }],
  ['a follower without DUMP',         'command',      { source: refusing('DUMP'), request: FOLLOW }],
  ['no RESTORE',                      'psync',        { target: refusing('RESTORE') }],
  ['a flush without RESTORE',         'command',      { target: refusing('RESTORE'), request: FLUSH }],
  ['a flush without RENAMENX',        'command',      { target: refusing('RENAMENX'), request: FLUSH }],
  ['a scanning follower without DUMP', 'command',     { target: refusing('DUMP'), request: { ...FOLLOW, usesScan: true } }],
  ['a follower without UNLINK',       'command',      { target: refusing('UNLINK'), request: FOLLOW }],
  ['a full target',                   'not-writable', { target: { writeError: 'OOM' } }],
  ['a full target that is flushed',   'psync',        { target: { writeError: 'OOM' }, request: FLUSH }],
  ['a source without its link',       'stale-source', { source: { primaries: [statusOf('a', { isStale: true })] } }],
  ['no PSYNC and no events',          'no-events',    { source: { ...refusing('PSYNC'), hasEvents: false }, request: FOLLOW }],
  ['no PSYNC and unknown events',     'scan',         { source: { ...refusing('PSYNC'), hasEvents: null }, request: FOLLOW }],
  ['a cutover from a replica',        'no-fence',     { source: { fence: [fenceNode('a', { replicaOf: 'p' })] } }],
])('the plan for %s is %s', (_, expected, changes) => {
  const plan = decide(changes);
  expect(plan.ok ? plan.reads : plan.why).toBe(expected);
});

// biome-ignore format: a table
test.each([
  ['evicts keys',            { target: { primaries: [statusOf('b', { canEvict: true })] } }],
  ['cannot be checked. It',  { source: { ...refusing('PSYNC'), hasEvents: null }, request: FOLLOW }],
  ['proto-max-bulk-len',     { target: { limits: null } }],
  ['replica with port 0',    { source: { isWatched: true }, request: FOLLOW }],
  ['sides are distinct',     { target: { primaries: [statusOf('b', { replid: '' })] }, sharesChannels: null }],
])('the plan warns: %s', (text, changes) => {
  expect(decide({})).toMatchObject({ warnings: [] });
  expect(decide(changes)).toMatchObject({ warnings: expect.arrayContaining([expect.stringContaining(text)]) });
});

// biome-ignore format: a table
test.each([
  ['nothing special',                  'holds',      {},                         {}],
  ['a proxy',                          'proxy',      { isProxy: true },          {}],
  ['a source that is a replica',       'replica',    { replicaOf: 'p' },         {}],
  ['a refused CLIENT PAUSE',           'unpausable', { failure: 'NOPERM' },      {}],
  ['an unreachable replica',           'unpausable', {},                         { failure: 'timeout' }],
  ['a running FAILOVER',               'changing',   { isChanging: true },       {}],
  ['a replica that was promoted',      'changing',   {},                         { replicaOf: null }],
  ['sentinels',                        'sentinels',  { isWatched: true },        {}],
  ['a refused PUBSUB',                 'sentinels',  { isWatched: null },        {}],
  ['sentinels and replica-priority 0', 'holds',      { isWatched: true },        { isPromotable: false }],
])('the fence with %s: %s', (_, expected, primary, replica) => {
  const verdict = decideFence([fenceNode('a', primary), fenceNode('r', { isRead: false, replicaOf: 'a', ...replica })]);
  expect(verdict.holds ? 'holds' : verdict.why).toBe(expected);
});

const PROMOTED = { runId: 'other', replid: 'new', previousReplid: 'id b', previousOffset: 100 };

// biome-ignore format: a table
test.each([
  ['nothing has changed',                    undefined,  {},                 {}],
  ['keys were evicted',                      'evicted',  {},                 { evictedKeys: 1 }],
  ['the statistics were reset',              undefined,  { evictedKeys: 5 }, {}],
  ['keys were evicted after a reset',        'evicted',  { evictedKeys: 5 }, { evictedKeys: 1 }],
  ['a replica has taken over',               undefined,  {},                 PROMOTED],
  ['a late replica has taken over',          'replaced', {},                 { ...PROMOTED, previousOffset: 99 }],
  ['a primary that could evict is replaced', 'replaced', { canEvict: true }, PROMOTED],
])('if %s, the loss of the target is %s', (_, expected, before, now) => {
  expect(targetLossOf([statusOf('b', before)], [statusOf('b', now)])?.why).toBe(expected);
});

test('a cutover between two databases of one server is refused because of its pause', () => {
  const { message } = decide({ sharesChannels: true, request: { mode: 'cutover', isDisjoint: true } });
  expect(message).toContain('A cutover would pause the target too.');
});
