/** nodes.conf files from Redis round-trip byte for byte, and invalid files are rejected with a line number. */

import { readdirSync, readFileSync } from 'node:fs';
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { SavedCluster, SavedNode } from '../../../src/gossip/node-table.js';
import { describeConfFault, formatNodesConf, parseNodesConf } from '../../../src/gossip/nodes-conf.js';
import { rangesIn, bitmapOf } from '../../../src/slots/slot-set.js';
import { tries } from '../../support/tries.js';

const DIR = new URL('../../golden/nodes-conf/', import.meta.url);
const GOLDEN = readdirSync(DIR).filter((file) => file.endsWith('.conf'));
const golden = (file: string): string => readFileSync(new URL(file, DIR), 'latin1');
const bytes = (text: string): Uint8Array => new Uint8Array(Buffer.from(text, 'latin1'));

function saved(text: string): SavedCluster {
  const read = parseNodesConf(bytes(text));
  if (!read.ok) throw new Error(`line ${read.line}: ${describeConfFault(read.fault)}`);
  return read.saved;
}

describe('files written by redis-server 7.0.15', () => {
  test.each(GOLDEN)('%s round-trips byte for byte', (file) => {
    expect(formatNodesConf(saved(golden(file)))).toBe(golden(file));
  });

  test('epochs, slots, migrations, flags and hostnames are parsed', () => {
    const migrating = saved(golden('migrating.conf'));
    expect([migrating.currentEpoch, migrating.lastVoteEpoch]).toEqual([6, 0]);
    expect(migrating.migrating.map(({ slot }) => slot)).toEqual([7, 9]);
    expect(migrating.nodes.find((node) => node.myself)).toMatchObject({
      role: 'primary',
      address: { ip: '127.0.0.1', port: 23400, busPort: 23420, plainPort: 0 },
      slots: [{ from: 0, to: 5460 }],
    });
    expect(saved(golden('importing.conf')).importing.map(({ slot }) => slot)).toEqual([7]);
    const failed = saved(golden('failed-primary.conf')).nodes.find((node) => node.health === 'failed');
    expect(failed).toMatchObject({ role: 'primary', connected: false, slots: [], primaryId: null });
    expect(saved(golden('nofailover.conf')).nodes[0]).toMatchObject({ noFailover: true, myself: true });
    const named = saved(golden('nofailover.conf')).nodes.filter((node) => node.hostname !== '');
    expect(named.map((node) => node.hostname)).toEqual(['node-2.example.org']);
  });
});

const A = 'a'.repeat(40);
const B = 'b'.repeat(40);
const ME = `${A} 127.0.0.1:7000@17000 myself,master - 0 0 1 connected 0-5460`;
const OTHER = `${B} 127.0.0.1:7001@17001 master - 0 1700000000000 2 connected 5461`;
const VARS = 'vars currentEpoch 2 lastVoteEpoch 1';
const NO_LINE_END =
  'the line has no newline and may be truncated. If it is complete, add a newline (Redis would accept it as is)';

describe('nodes.conf syntax that Redis 7.0 reads but does not write', () => {
  const lines = (...texts: string[]): string => `${texts.join('\n')}\n`;
  const me = (part: string, by: string): string => ME.replace(part, by);
  const LOWER = 'vars currentEpoch 1 lastVoteEpoch 0';
  const RAISED = 'vars currentEpoch 2 lastVoteEpoch 0';
  const FOLLOWING = me('master -', `slave ${B}`);
  const CAPITALS = me('myself,master', 'MySelf,MASTER');
  const MADE_UP = OTHER.replace('master', 'handshake');
  const NO_LINE = `${B} :0@0 noflags - 0 0 0 disconnected`;
  const LATER = `@17000,,tls-port=0,shard-id=${B}`;
  const NOWHERE = me('127.0.0.1:7000@17000', ':0@0');

  // biome-ignore format: a table
  test.each<[string, string, string]>([
    ['empty lines',                         lines(ME, '', '', VARS, '', ''),       lines(ME, VARS)],
    ['zeros after the last line',           `${lines(ME, VARS)}\0\0\0`,            lines(ME, VARS)],
    ['a vars line that comes first',        lines(VARS, ME),                       lines(ME, VARS)],
    ['a file without a vars line',          lines(ME, OTHER),                      lines(ME, OTHER, RAISED)],
    ['a current epoch that is too low',     lines(ME, OTHER, LOWER),               lines(ME, OTHER, RAISED)],
    ['a Redis 3 address (no bus port)',     lines(me('@17000', ''), VARS),         lines(ME, VARS)],
    ['uppercase names',                     lines(CAPITALS, VARS.toUpperCase()),   lines(ME, VARS)],
    ['extra spaces',                        `${ME.replaceAll(' ', '  ')} \n${VARS}\r\n`, lines(ME, VARS)],
    ['a single slot written as a range',    lines(me('0-5460', '7-7'), VARS),      lines(me('0-5460', '7'), VARS)],
    ['a node in handshake',                 lines(ME, MADE_UP, VARS),              lines(ME, VARS)],
    ['a node without an address',           lines(NOWHERE, VARS),                  lines(NOWHERE, VARS)],
    ['fields of Redis 7.2 and later',       lines(me('@17000', LATER), VARS),      lines(me('@17000', LATER), VARS)],
    ['an IPv6 address',                     lines(me('127.0.0.1', '::1'), VARS),   lines(me('127.0.0.1', '::1'), VARS)],
    ['a primary without a line of its own', lines(FOLLOWING, VARS),                lines(FOLLOWING, NO_LINE, VARS)],
  ])('accepts and normalizes %s', (_, text, back) => expect(formatNodesConf(saved(text))).toBe(back));

  test.each(['', '\r', ' ', ' emptiedEpoch 2'])('a vars line may end with %j and no newline', (end) => {
    expect(parseNodesConf(bytes(`${lines(ME, OTHER)}${VARS}${end}`))).toMatchObject({
      saved: { nodes: saved(lines(ME, OTHER, VARS)).nodes, currentEpoch: 2, lastVoteEpoch: 2 },
      warnings: [expect.stringContaining('does not end with a newline')],
    });
  });

  test('a truncated file is refused or reported, and a cut vote is never repeated', () => {
    const whole = lines(ME, OTHER, 'vars currentEpoch 123 lastVoteEpoch 123');
    const accepted: string[] = [];
    for (let length = 1; length < whole.length; length++) {
      const read = parseNodesConf(bytes(whole.slice(0, length)));
      if (!read.ok) continue;
      expect(read.warnings).toHaveLength(1);
      accepted.push(read.warnings[0]!.includes('may be truncated') ? 'reported' : formatNodesConf(read.saved));
    }
    expect(accepted).toEqual(['reported', 'reported', whole, whole, whole]);
  });

  test('an unknown variable is skipped with a warning', () => {
    const read = parseNodesConf(bytes(`${ME}\n${VARS} future 7\n`));
    expect(read).toMatchObject({ ok: true, warnings: ["Ignoring 'future' in the vars line of nodes.conf"] });
  });
});

// biome-ignore format: a table
test.each<[string, number, string]>([
  ['',                                               0, 'no node is marked as myself'],
  ['\n\n',                                           2, 'no node is marked as myself'],
  [`${OTHER}\n${VARS}\n`,                            2, 'no node is marked as myself'],
  [`${VARS}\n${ME}`,                                 2, NO_LINE_END],
  [`${ME}\n\0\0\0`,                                  2, NO_LINE_END],
  [`${ME.slice(0, 80)}\n${VARS}\n`,                  1, 'expected at least 8 fields, found 5'],
  [`${ME.slice(1)}\n`,                               1, `invalid node id '${'a'.repeat(39)}'`],
  [`${ME.replace('7000@', '70000@')}\n`,             1, "invalid address '127.0.0.1:70000@17000'"],
  [`${ME.replace('@17000', '@x')}\n`,                1, "invalid address '127.0.0.1:7000@x'"],
  [`${ME.replace('@17000', '@')}\n`,                 1, "invalid address '127.0.0.1:7000@'"],
  [`${ME.replace('@17000', '@1@2')}\n`,              1, "invalid address '127.0.0.1:7000@1@2'"],
  [`${ME.replace('127.0.0.1:7000@17000', 'here')}\n`, 1, "invalid address 'here'"],
  [`${ME.replace('@17000', '@17000,a,b')}\n`,        1, "invalid address '127.0.0.1:7000@17000,a,b'"],
  [`${ME.replace('@17000', '@17000,a_b!')}\n`,       1, "invalid address '127.0.0.1:7000@17000,a_b!'"],
  [`${ME.replace('myself,', 'myself,lord,')}\n`,     1, "unknown flag 'lord'"],
  [`${ME.replace('master', 'master,slave')}\n`,      1, 'a node cannot be both master and slave'],
  [`${ME.replace(' - ', ` ${B} `)}\n`,               1, `a master cannot replicate ${B}`],
  [`${ME.replace(' - ', ' nobody ')}\n`,             1, "invalid master 'nobody'"],
  [`${ME.replace(' 0 0 1 ', ' x 0 1 ')}\n`,          1, "invalid ping time 'x'"],
  [`${ME.replace(' 0 0 1 ', ' 0 5x 1 ')}\n`,         1, "invalid pong time '5x'"],
  [`${ME.replace(' 0 0 1 ', ' 0 0 9007199254740992 ')}\n`, 1, "invalid config epoch '9007199254740992'"],
  [`${ME.replace('connected', 'conn')}\n`,           1, "invalid link state 'conn'"],
  [`${ME.replace('5460', '16384')}\n`,               1, "invalid slot range '0-16384'"],
  [`${ME.replace('0-5460', '7-5')}\n`,               1, "invalid slot range '7-5'"],
  [`${ME.replace('0-5460', '1-2-3')}\n`,             1, "invalid slot range '1-2-3'"],
  [`${ME.replace('0-5460', '1-')}\n`,                1, "invalid slot range '1-'"],
  [`${ME} [7->-${B}\n`,                              1, `invalid slot migration '[7->-${B}'`],
  [`${ME} [7->-${B.slice(1)}]\n`,                    1, `invalid slot migration '[7->-${B.slice(1)}]'`],
  [`${ME} [16384->-${B}]\n`,                         1, `invalid slot migration '[16384->-${B}]'`],
  [`${ME} [7-=-${B}]\n`,                             1, `invalid slot migration '[7-=-${B}]'`],
  [`${ME} [\n`,                                      1, "invalid slot migration '['"],
  [`${ME} [7->-${B}] [7->-${A}]\n`,                  1, 'slot 7 is listed twice as migrating or importing'],
  [`${ME} [7-<-${B}] [7-<-${A}]\n`,                  1, 'slot 7 is listed twice as migrating or importing'],
  [`${ME} 5460-5461\n`,                              1, 'slot 5460 is assigned twice'],
  [`${ME}\n${OTHER.replace('5461', '5460')}\n`,      2, 'slot 5460 is assigned twice'],
  [`${OTHER}\n${ME.replace('5460', '6000')}\n`,      2, 'slot 5461 is assigned twice'],
  [`${ME}\n${ME}\n`,                                 2, `node ${A} is listed twice`],
  [`${ME}\n${OTHER.replace('master', 'myself,master')}\n`, 2, 'two nodes are marked as myself'],
  [`${ME}\nvars currentEpoch\n`,                     2, 'the variable currentEpoch needs a numeric value'],
  [`${ME}\nvars currentEpoch x lastVoteEpoch 1\n`,   2, 'the variable currentEpoch needs a numeric value'],
  [`${ME}\n"${VARS}\n`,                              2, 'unbalanced quotes'],
])('parseNodesConf() rejects %j at line %i: %s', (text, line, words) => {
  const read = parseNodesConf(bytes(text));
  expect(read.ok ? 'read' : [read.line, describeConfFault(read.fault)]).toEqual([line, words]);
});

// ── property tests ──────────────────────────────────────────────────────────
const port = fc.integer({ min: 0, max: 65535 });
const timestamp = fc.oneof(fc.constant(0), fc.integer({ min: 1, max: 2 ** 45 }));
const anyNode = fc.record({
  id: fc.uint8Array({ minLength: 20, maxLength: 20 }).map((id) => Buffer.from(id).toString('hex')),
  address: fc.record({
    ip: fc.constantFrom('', '127.0.0.1', '::1', 'fe80::1%eth0', '10.0.0.7'),
    port,
    busPort: port,
    plainPort: fc.constant(0),
  }),
  hostname: fc.constantFrom('', 'alpha', 'node-1.example.org'),
  role: fc.constantFrom('primary' as const, 'replica' as const, 'unknown' as const),
  health: fc.constantFrom('ok' as const, 'suspected' as const, 'failed' as const),
  noAddress: fc.boolean(),
  noFailover: fc.boolean(),
  pingSentMs: timestamp,
  pongReceivedMs: timestamp,
  configEpoch: fc.oneof(fc.integer({ min: 0, max: 50 }), fc.maxSafeNat()),
  connected: fc.boolean(),
});
const anySlots = fc.uniqueArray(fc.nat(200), { maxLength: 60 });

/** Node 0 is myself. Slots are assigned by slot number modulo node count, and a replica follows the previous node. */
const anyCluster: fc.Arbitrary<SavedCluster> = fc
  .tuple(
    fc.uniqueArray(anyNode, { minLength: 1, maxLength: 6, selector: (node) => node.id }),
    anySlots,
    anySlots,
    anySlots,
  )
  .map(([records, owned, leaving, coming]) => {
    const nodes = records.map((record, i): SavedNode => {
      const slots = rangesIn(bitmapOf(owned.filter((slot) => slot % records.length === i)));
      const primaryId = record.role === 'replica' && i > 0 ? records[i - 1]!.id : null;
      return { ...record, myself: i === 0, primaryId, slots };
    });
    const moves = (slots: number[]) => slots.sort((a, b) => a - b).map((slot) => ({ slot, with: nodes.at(-1)!.id }));
    const currentEpoch = Math.max(...nodes.map((node) => node.configEpoch));
    const importing = moves(coming.filter((slot) => !leaving.includes(slot)));
    const emptied = leaving.length % 2 === 0 ? {} : { emptiedEpoch: leaving.length };
    return { nodes, currentEpoch, lastVoteEpoch: 3, ...emptied, migrating: moves(leaving), importing };
  });

test('any cluster state is unchanged after it is formatted and parsed', () => {
  fc.assert(
    fc.property(anyCluster, (cluster) => {
      expect(saved(formatNodesConf(cluster))).toEqual(cluster);
    }),
    { numRuns: tries(150) },
  );
});

test('the parser never throws on corrupted files, and whatever it accepts round-trips', () => {
  const letters = fc.constantFrom(...' \n-[]<>,:@"\\0179afx', 'vars ', 'master', A);
  const corruption = fc.tuple(fc.nat(600), fc.nat(12), fc.string({ unit: letters, maxLength: 6 }));
  fc.assert(
    fc.property(fc.constantFrom(...GOLDEN), fc.array(corruption, { maxLength: 4 }), (file, changes) => {
      let text = golden(file);
      for (const [at, cut, insert] of changes) text = text.slice(0, at) + insert + text.slice(at + cut);
      const read = parseNodesConf(bytes(text));
      if (read.ok) expect(saved(formatNodesConf(read.saved))).toEqual(read.saved);
      else expect(describeConfFault(read.fault)).not.toContain('undefined');
    }),
    { numRuns: tries(500) },
  );
});

test('a negative pong time, which earlier releases could write, is read as no pong', () => {
  const withPong = (time) => parseNodesConf(Buffer.from(`${ME.replace(' 0 0 1 ', ` 0 ${time} 1 `)}\n`));
  expect(withPong(-2)).toEqual({ ...withPong(0), ok: true });
});
