/** The truth table of recovery. `p` is the node that starts, and `r` and `s` are its replicas. */
import { expect, test } from 'vitest';
import { type Copy, decideRecovery, type Facts, type NodeFacts } from '../../../src/deploy/recovery/decide.js';

type Aof = Partial<NonNullable<NodeFacts['aof']>>;
type Dump = Partial<NonNullable<NodeFacts['dump']>>;
type Given = Partial<Omit<Facts, 'aof' | 'dump' | 'replicas'>> & { aof?: Aof; dump?: Dump; r?: Given; s?: Given };

function factsOf(name: string, { aof, dump, r, s, ...rest }: Given): Facts {
  const copy = { node: name, id: 'new', offset: 100, savedAt: 0, isChanged: false };
  return {
    name,
    role: 'primary',
    isDurable: false,
    wantsAof: aof !== undefined,
    hasCrashed: false,
    ids: ['old', 'new'],
    aof: aof ? { ...copy, kind: 'aof', isComplete: true, isStale: false, isUntouched: false, ...aof } : null,
    dump: dump ? { ...copy, kind: 'dump', isComplete: false, ...dump } : null,
    replicas: [r && factsOf('r', r), s && factsOf('s', s)].filter((one) => one !== undefined),
    ...rest,
  };
}

function outcome(given: Given): string {
  const { why, load, keep, empty = [] } = decideRecovery(factsOf('p', given));
  const shown = (copy: Copy | null) => (copy ? `${copy.node}.${copy.kind}` : 'nothing');
  const kept = keep.map((one) => `keep ${shown(one.copy)} (${one.why})`);
  return [`${why} ${shown(load)}`, ...kept, ...empty.map((name) => `empty ${name}`)].join(', ');
}

const final: Dump = { isComplete: true };
const untouched: Aof = { isUntouched: true };
const restored: Aof = { isChanged: true, offset: 10 };
const stale: Aof = { isStale: true, isComplete: false, offset: 10 };
const cut: Aof = { damage: 'truncated', offset: 31 };
const corrupt: Aof = { damage: 'corrupt', id: '', offset: -1 };
const placed = (content = {}): Dump => ({
  isChanged: true,
  content: { keys: 5, foreignKeys: 0, error: null, ...content },
});
const at = (offset: number, more: Dump = {}): Given => ({ dump: { offset, ...more } });
const whole: Given = { aof: {} };

// biome-ignore format: one case a line
const TABLE: [string, Given, string][] = [
  ['a clean stop', { aof: untouched, dump: final, r: at(200) }, 'own p.aof'],
  ['a clean stop without an AOF', { dump: final, r: at(200) }, 'own p.dump'],
  ['a kill with an AOF', { aof: {}, dump: { savedAt: 9 }, r: at(200) }, 'own p.aof'],
  ['a new node', { role: 'new' }, 'own nothing'],

  ['a replica is ahead of the snapshot', { ...at(100), r: at(101) }, 'newer-replica r.dump'],
  ['a replica is level', { ...at(100), r: at(100) }, 'incomplete p.dump'],
  ['a replica is behind, but saved later', { ...at(100), r: at(99, { savedAt: 9 }) }, 'incomplete p.dump'],
  ['a running replica is ahead', { ...at(100), r: at(101, { kind: 'memory' }) }, 'newer-replica r.memory'],
  ['the second replica is furthest', { r: at(101), s: at(102) }, 'newer-replica s.dump'],
  ['a replica has a later ID', { ...at(100, { id: 'old' }), r: at(1) }, 'newer-replica r.dump'],
  ['a replica has an earlier ID', { ...at(1), r: at(100, { id: 'old' }) }, 'incomplete p.dump'],
  ['only the replicas know the IDs', { ids: null, r: at(9, { id: 'old' }), s: at(1) }, 'newer-replica s.dump'],
  ['the snapshot has no ID', { ...at(-1, { id: '' }), r: at(1) }, 'newer-replica r.dump'],
  ['no known order', { ...at(1, { id: '' }), r: at(9, { id: 'x' }) }, 'incomplete p.dump, keep r.dump (may-be-newer)'],
  ['the files are missing', { r: whole }, 'newer-replica r.aof'],
  ['all files of the shard are missing', { r: {} }, 'incomplete nothing'],
  ["a replica has only the user's file", { r: { dump: placed() } }, 'incomplete nothing'],
  ['the files are missing under quorum', { isDurable: true, r: whole }, 'own nothing'],
  ['the files are missing after a failover', { role: 'replaced', r: whole }, 'own nothing'],

  ['a truncated AOF', { aof: cut, r: whole }, 'newer-replica r.aof'],
  ['a truncated AOF and a lagging replica', { aof: cut, r: at(30) }, 'incomplete p.aof'],
  ['a truncated AOF after a clean stop', { aof: cut, dump: final, r: whole }, 'own p.dump'],
  ['no checkpoint', { aof: { ...cut, id: '' }, dump: {}, r: whole }, 'incomplete p.aof, keep r.aof (may-be-newer)'],
  ['the same and a final dump', { aof: { ...cut, id: '' }, dump: final },
    'incomplete p.aof, keep p.dump (may-be-newer)'],
  ['another AOF that is truncated', { aof: { ...stale, ...cut, id: '', isChanged: true }, dump: final },
    'restored p.aof, keep p.dump (may-be-newer)'],
  ['a corrupt AOF', { aof: corrupt, r: whole }, 'newer-replica r.aof'],
  ['a corrupt AOF and only a snapshot', { aof: corrupt, dump: {} }, 'incomplete p.aof'],
  ['two corrupt AOFs', { aof: corrupt, r: { aof: corrupt } }, 'incomplete p.aof'],
  ['the same and old snapshots', { aof: corrupt, dump: {}, r: { aof: corrupt, dump: {} } }, 'incomplete p.aof'],
  ['a snapshot from after the damage', { aof: { damage: 'corrupt', offset: 5 }, r: at(50) }, 'incomplete p.aof'],
  ['a corrupt AOF of a replica', { role: 'replica', aof: corrupt }, 'resync nothing'],
  ['a corrupt AOF under quorum', { isDurable: true, aof: corrupt, r: whole }, 'resync nothing'],

  ['appendonly was turned on', { wantsAof: true, dump: final }, 'own p.dump'],
  ['appendonly was turned on again', { aof: stale, dump: final }, 'own p.dump'],
  ['appendonly was turned off', { wantsAof: false, aof: untouched, dump: final }, 'own p.dump'],
  ['appendonly no after a kill', { wantsAof: false, aof: {}, dump: {} }, 'own p.aof, keep p.dump (older-than-aof)'],
  ['the same after a power failure', { wantsAof: false, hasCrashed: true, aof: restored, dump: {} },
    'restored p.aof, keep p.dump (older-than-aof)'],
  ['the same without a snapshot', { wantsAof: false, aof: {} }, 'own p.aof'],
  ['the same with a corrupt AOF', { wantsAof: false, aof: corrupt, dump: {} }, 'incomplete p.dump'],
  ['a kill after CONFIG SET appendonly no', { aof: { isComplete: false }, r: at(101) }, 'newer-replica r.dump'],

  ['a placed dump', { aof: untouched, dump: placed(), r: whole }, 'placed p.dump'],
  ['a placed dump without an AOF', { dump: placed(), r: at(200) }, 'placed p.dump'],
  ['an empty dump', { dump: placed({ keys: 0 }), r: whole }, 'placed p.dump, empty r'],
  ['a damaged dump', { dump: placed({ error: 'EOF' }) }, 'unreadable p.dump'],
  ['a dump for a replica', { role: 'replica', aof: untouched, dump: placed() }, 'own p.aof, keep p.dump (replica)'],
  ['a dump under quorum', { isDurable: true, aof: untouched, dump: placed() }, 'own p.aof, keep p.dump (quorum)'],
  ['other slots', { aof: untouched, dump: placed({ foreignKeys: 1 }) }, 'own p.aof, keep p.dump (foreign-keys)'],
  ['a dump arrived before or after a kill', { aof: {}, dump: placed() }, 'own p.aof, keep p.dump (has-aof)'],
  ['both files were restored', { aof: restored, dump: placed() }, 'restored p.aof, keep p.dump (has-aof)'],
  ['the same with appendonly no', { wantsAof: false, aof: restored, dump: placed() }, 'placed p.dump'],
  ['the AOF was restored', { aof: restored, dump: final, r: whole }, 'restored p.aof, keep p.dump (may-be-newer)'],
  ['the same after a kill', { aof: restored, r: whole }, 'restored p.aof, keep r.aof (may-be-newer)'],

  ['an earlier release', { ids: null, ...at(1), r: { aof: { id: '', savedAt: 9 } } }, 'newer-replica r.aof'],
  ['the same with an older AOF', { ids: null, ...at(1, { savedAt: 9 }), r: { aof: { id: '' } } }, 'incomplete p.dump'],
];

test.each(TABLE)('%s', (_, given, expected) => expect(outcome(given)).toBe(expected));
