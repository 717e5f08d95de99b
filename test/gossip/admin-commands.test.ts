/** Admin commands: validation, error texts and durability. */

import { expect, test } from 'vitest';
import { normalizeIp } from '../../src/base/ip-address.js';
import {
  describeAdminRefusal,
  type AdminCommand,
  type AdminRefusal,
  type SetSlotAction,
} from '../../src/gossip/operator/admin-command.js';
import type { Durability } from '../../src/gossip/step.js';
import { idOf } from './stage/lone-node.js';
import type { GossipSim } from './stage/gossip-sim.js';
import { sixNodes, slotsFrom } from './stage/fixtures.js';

const UNKNOWN_ID = 'f'.repeat(40);
const meet = (ip: string, port: number, busPort = port + 10000): AdminCommand => ({
  name: 'MEET',
  ip,
  port,
  busPort,
  given: { ip, port: String(port) },
});
const setSlot = (slot: number, move: Extract<AdminCommand, { name: 'SETSLOT' }>['move']): AdminCommand => ({
  name: 'SETSLOT',
  slot,
  move,
});
const replicate = (nodeId: string, holdsKeys = false): AdminCommand => ({ name: 'REPLICATE', nodeId, holdsKeys });
const one = idOf(7001);
const two = idOf(7002);
const four = idOf(7004);

const to: Record<'migrating' | 'importing', (nodeId: string) => SetSlotAction> & {
  stable: SetSlotAction;
  node(nodeId: string, keysInSlot?: number): SetSlotAction;
} = {
  stable: { to: 'stable' },
  migrating: (nodeId) => ({ to: 'migrating', nodeId }),
  importing: (nodeId) => ({ to: 'importing', nodeId }),
  node: (nodeId, keysInSlot = 0) => ({ to: 'node', nodeId, keysInSlot }),
};

// biome-ignore format: a table
test.each<[string, number, AdminCommand, string]>([
  // case                                  at    command                                            reply
  ['MEET with an IP address',              7001, meet('10.0.0.9', 7009),                            'OK'],
  ['MEET with a hostname',                 7001, meet('example.org', 7009),                         'bad-address'],
  ['MEET with port 0',                     7001, meet('10.0.0.9', 0, 10000),                        'bad-address'],
  ['MEET with a bus port above 65535',     7001, meet('10.0.0.9', 60000),                           'bad-address'],
  ['ADDSLOTS of an owned slot',            7001, { name: 'ADDSLOTS', slots: [3] },                  'slot-busy'],
  ["ADDSLOTS of another node's slot",      7001, { name: 'ADDSLOTS', slots: [6000] },               'slot-busy'],
  ['DELSLOTS with a repeated slot',        7001, { name: 'DELSLOTS', slots: [3, 3] },               'slot-repeated'],
  ['FLUSHSLOTS with keys',                 7001, { name: 'FLUSHSLOTS', holdsKeys: true },           'flush-with-keys'],
  ['SETSLOT on a replica',                 7004, setSlot(3, to.stable), 'setslot-on-replica'],
  ["MIGRATING another node's slot",        7001, setSlot(6000, to.migrating(two)),                  'not-slot-owner'],
  ['MIGRATING to an unknown node',         7001, setSlot(3, to.migrating(UNKNOWN_ID)), 'node-not-heard-of'],
  ['MIGRATING to a replica',               7001, setSlot(3, to.migrating(four)), 'target-not-primary'],
  ['IMPORTING an owned slot',              7001, setSlot(3, to.importing(two)), 'already-slot-owner'],
  ['IMPORTING from an unknown node',       7001, setSlot(6000, to.importing(UNKNOWN_ID)), 'node-not-heard-of'],
  ['SETSLOT NODE to an unknown node',      7001, setSlot(3, to.node(UNKNOWN_ID)),                     'node-unknown'],
  ['SETSLOT NODE to a replica',            7001, setSlot(3, to.node(four)), 'target-not-primary'],
  ['giving away a slot that has keys',     7001, setSlot(3, to.node(two, 1)),                       'slot-holds-keys'],
  ['SETSLOT NODE to self, with keys',      7001, setSlot(6000, to.node(one, 1)),                    'OK'],
  ['REPLICATE an unknown node',            7004, replicate(UNKNOWN_ID),                               'node-unknown'],
  ['REPLICATE itself',                     7004, replicate(four),                                   'replicate-myself'],
  ['REPLICATE a replica',                  7005, replicate(four), 'replicate-a-replica'],
  ['REPLICATE while owning slots',         7001, replicate(two), 'replicate-with-data'],
  ['REPLICATE on a replica with keys', 7004, replicate(two, true),                              'OK'],
  ['SET-CONFIG-EPOCH in a cluster',        7001, { name: 'SET-CONFIG-EPOCH', epoch: 9 }, 'epoch-among-others'],
  ['RESET with keys',                      7001, { name: 'RESET', hard: false, holdsKeys: true },   'reset-with-keys'],
  ['FORGET itself',                        7001, { name: 'FORGET', nodeId: one },                   'forget-myself'],
  ['FAILOVER on a primary',                7001, { name: 'FAILOVER', how: 'forced' }, 'failover-on-primary'],
])('a CLUSTER subcommand is accepted or refused as expected: %s', (_, port, order, expected) => {
  const answer = sixNodes(1).admin(port, order);
  expect(answer.ok ? answer.text : answer.refusal.why).toBe(expected);
});

// biome-ignore format: a table
test.each<[AdminRefusal, string]>([
  [{ why: 'bad-address', ip: 'a.b', port: '7' },      'Invalid node address specified: a.b:7'],
  [{ why: 'node-unknown', nodeId: 'abc' },            'Unknown node abc'],
  [{ why: 'node-not-heard-of', nodeId: 'abc' },       "I don't know about node abc"],
  [{ why: 'slot-busy', slot: 3, ownerId: 'abc' },     'Slot 3 is already busy'],
  [{ why: 'slot-unassigned', slot: 3 },               'Slot 3 is already unassigned'],
  [{ why: 'slot-repeated', slot: 3 },                 'Slot 3 specified multiple times'],
  [{ why: 'not-slot-owner', slot: 3 },                "I'm not the owner of hash slot 3"],
  [{ why: 'already-slot-owner', slot: 3 },            "I'm already the owner of hash slot 3"],
  [{ why: 'epoch-negative', epoch: -4 },              'Invalid config epoch specified: -4'],
  [{ why: 'flush-with-keys' },                        'DB must be empty to perform CLUSTER FLUSHSLOTS.'],
  [{ why: 'forget-myself' },                          "I tried hard but I can't forget myself..."],
  [{ why: 'failover-primary-down' },                  'Master is down or failed, please use CLUSTER FAILOVER FORCE'],
])("describeAdminRefusal(%o) returns Redis' error text", (refusal, words) => {
  expect(describeAdminRefusal(refusal)).toBe(words);
});

function replyTo(sim: GossipSim, port: number, order: AdminCommand): string {
  const answer = sim.admin(port, order);
  return answer.ok ? answer.text : describeAdminRefusal(answer.refusal);
}

test('CLUSTER ADDSLOTS and DELSLOTS change no slot if one of the given slots is refused', () => {
  const sim = sixNodes(1);
  expect(replyTo(sim, 7001, { name: 'DELSLOTS', slots: [0, 1, 2] })).toBe('OK');
  expect(replyTo(sim, 7001, { name: 'ADDSLOTS', slots: [0, 1, 6000] })).toBe('Slot 6000 is already busy');
  expect(sim.cluster(7001).slots.countOf(one)).toBe(5458);
  expect(replyTo(sim, 7001, { name: 'DELSLOTS', slots: [3, 0] })).toBe('Slot 0 is already unassigned');
  expect(sim.cluster(7001).slots.countOf(one)).toBe(5458);
});

test('a CLUSTER subcommand produces one Reply effect, which follows the Save effect', () => {
  const sim = sixNodes(1);
  const effects = sim.inject(7001, { kind: 'AdminCommand', command: { name: 'DELSLOTS', slots: [5] } });
  expect(effects.map((effect) => effect.kind)).toEqual(['Save', 'Reply', 'Log', 'StateChanged']);
  expect(effects[0]).toMatchObject({ durability: 'written' });
});

// biome-ignore format: a table
test.each<[string, AdminCommand, Durability]>([
  ['unassigned slots are added',        { name: 'ADDSLOTS', slots: [5] },                                 'durable'],
  ["another node's slot is taken",      setSlot(6000, to.node(one)),                                      'confirmed'],
  ['taking a slot is repeated',         setSlot(0, to.node(one)),                                         'confirmed'],
  ['a slot is given away',              setSlot(0, to.node(two)),               'written'],
  ['a slot is set to importing',        setSlot(6000, to.importing(two)),       'written'],
  ['a slot is set to migrating',        setSlot(0, to.migrating(two)),          'written'],
  ['a node is forgotten',               { name: 'FORGET', nodeId: idOf(7006) },                           'written'],
  ['the epoch is bumped',               { name: 'BUMPEPOCH' },                                            'confirmed'],
  ['SAVECONFIG runs',                   { name: 'SAVECONFIG' },                                           'confirmed'],
  ['the node is reset',                 { name: 'RESET', hard: false, holdsKeys: false },                 'confirmed'],
])('nodes.conf is saved with the required durability when %s', (_, command, durability) => {
  const sim = sixNodes(1);
  replyTo(sim, 7001, { name: 'DELSLOTS', slots: [5] });
  const saves = sim.inject(7001, { kind: 'AdminCommand', command }).filter(({ kind }) => kind === 'Save');
  expect(saves).toMatchObject([{ durability }]);
});

test('a primary that gives away its last slot becomes a replica of the new owner', () => {
  const sim = sixNodes(1);
  replyTo(sim, 7001, { name: 'DELSLOTS', slots: slotsFrom(1, 5460) });
  replyTo(sim, 7001, setSlot(0, { to: 'node', nodeId: two, keysInSlot: 0 }));
  expect(sim.cluster(7001).role).toBe('replica');
  expect(sim.cluster(7001).shardPrimaryId).toBe(two);
});

test('CLUSTER SETSLOT MIGRATING and IMPORTING record the other node, and STABLE clears the migration', () => {
  const sim = sixNodes(1);
  replyTo(sim, 7001, setSlot(3, { to: 'migrating', nodeId: two }));
  replyTo(sim, 7001, setSlot(6000, { to: 'importing', nodeId: two }));
  expect(sim.view(7001)).toMatchObject({
    migrating: [{ slot: 3, with: two }],
    importing: [{ slot: 6000, with: two }],
  });
  replyTo(sim, 7001, setSlot(3, { to: 'stable' }));
  expect(sim.view(7001).migrating).toEqual([]);
});

// biome-ignore format: a table
test.each([
  ['127.0.0.1',                   '127.0.0.1'],
  ['256.0.0.1',                   null],
  ['1.2.3',                       null],
  ['1.2.3.04',                    null],
  ['1.2.3.4.5',                   null],
  ['localhost',                   null],
  ['',                            null],
  ['::1',                         '::1'],
  ['::',                          '::'],
  ['0:0:0:0:0:0:0:1',             '::1'],
  ['2001:DB8:0:0:1:0:0:1',        '2001:db8::1:0:0:1'],
  ['2001:db8::',                  '2001:db8::'],
  ['fe80:0:1::',                  'fe80:0:1::'],
  ['1:2:3:4:5:6:7:8',             '1:2:3:4:5:6:7:8'],
  ['1:0:3:4:5:6:7:8',             '1:0:3:4:5:6:7:8'],
  ['::ffff:10.0.0.1',             '::ffff:10.0.0.1'],
  ['::FFFF:0a00:0001',            '::ffff:10.0.0.1'],
  ['::10.0.0.1',                  '::10.0.0.1'],
  ['1:2:3:4:5:6:7',               null],
  ['1:2:3:4:5:6:7:8:9',           null],
  ['1::2::3',                     null],
  ['1:2:3:4:5:6:7::8',            null],
  [':1',                          null],
  ['12345::',                     null],
  ['g::',                         null],
])('normalizeIp(%s) is %s', (text, expected) => {
  expect(normalizeIp(text)).toBe(expected);
});
