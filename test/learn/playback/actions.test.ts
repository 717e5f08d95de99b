/** Tests the effect of each action, and the refusal of invalid ones. */
import { describe, expect, it } from 'vitest';
import { Playback } from '../../../src/learn/playback/playback.js';
import type { Action, Mark, NodeSnapshot, Scenario } from '../../../src/learn/playback/types.js';

const SCENARIO: Scenario = {
  seed: 3,
  primaries: 3,
  replicasEach: 0,
  loners: 0,
  clients: 0,
  conf: [],
  lesson: null,
  steps: [],
};

/** Applies the actions at time 0 and returns the state after `ms`. */
function seen(ms: number, ...actions: readonly Action[]) {
  const playback = new Playback(SCENARIO, { lessons: [], lua: null });
  for (const action of actions) playback.act(0, action);
  const { picture, marks } = playback.view(ms);
  const node = (name: string) => picture.nodes.find((one) => one.name === name) as NodeSnapshot;
  return { picture, marks, node, texts: (kind: Mark['kind']) => textsOf(marks, kind) };
}

function textsOf(marks: readonly Mark[], kind: Mark['kind']): string[] {
  return marks.filter((mark) => mark.kind === kind).map(({ text }) => text);
}

const type = (line: string, node = '7001'): Action => ({ kind: 'type', node, line });

describe('node actions', () => {
  it('"kill" stops a node, and "start" restarts it', () => {
    expect(seen(3000, { kind: 'kill', node: '7001' }).node('7001')).toMatchObject({ life: 'dead', role: null });
    const again = seen(100, { kind: 'kill', node: '7001' }, { kind: 'start', node: '7001' });
    expect(again.node('7001')).toMatchObject({ life: 'runs', role: 'primary' });
  });

  it('"pause" makes a node unresponsive until "resume"', () => {
    const paused = seen(4000, { kind: 'pause', node: '7001' });
    expect(paused.node('7001').life).toBe('paused');
    expect(paused.node('7002').suspects.concat(paused.node('7002').failed)).toContain('7001');
    expect(seen(500, { kind: 'pause', node: '7001' }, { kind: 'resume', node: '7001' }).node('7001').life).toBe('runs');
  });

  it('"clock" shifts the wall clock of a node, and "disk" fills its disk', () => {
    const { node } = seen(0, { kind: 'clock', node: '7001', byMs: 5000 }, { kind: 'disk', node: '7002', isFull: true });
    expect(node('7001').clockErrorMs - seen(0).node('7001').clockErrorMs).toBe(5000);
    expect(node('7002').diskIsFull).toBe(true);
  });
});

describe('link actions', () => {
  it('"cut" holds back the traffic on a link, and "mend" restores the link', () => {
    const cut: Action = { kind: 'cut', from: ['7001'], to: ['7002'] };
    const { picture, node } = seen(4000, cut);
    expect(picture.ways).toEqual([{ from: '7001', to: '7002', isCut: true, delayMs: 0, lossShare: 0 }]);
    expect(picture.flights.some(({ from, to, dueAtMs }) => from === '7001' && to === '7002' && dueAtMs < 4000)).toBe(
      true,
    );
    expect(node('7001').suspects).toEqual(['7002']);
    expect(seen(4000, cut, { ...cut, kind: 'mend' })).toMatchObject({ picture: { ways: [] } });
  });

  it('"delay" and "lose" appear in the snapshot of their link and slow down its traffic', () => {
    const { picture } = seen(
      3000,
      { kind: 'delay', from: '7001', to: '7002', ms: 900 },
      { kind: 'lose', from: '7001', to: '7003', share: 0.9 },
    );
    expect(picture.ways.map(({ to, delayMs, lossShare }) => [to, delayMs, lossShare])).toEqual([
      ['7002', 900, 0],
      ['7003', 0, 0.9],
    ]);
    expect(picture.flights.some(({ leftAtMs, dueAtMs }) => dueAtMs - leftAtMs > 180)).toBe(true);
  });
});

describe('cluster actions', () => {
  it('"add" starts a new node and joins it to the cluster', () => {
    const { node } = seen(4000, { kind: 'add' });
    expect(node('7004')).toMatchObject({ role: 'primary', state: 'ok', slots: [] });
    expect([...node('7004').knows].sort()).toEqual(['7001', '7002', '7003']);
  });

  it('"move" migrates slots with their keys', () => {
    const { node } = seen(5000, type('SET {b}1 x'), type('SET {b}2 y'), {
      kind: 'move',
      from: '7001',
      to: '7003',
      slots: [3300, 3300],
    });
    expect(node('7001')).toMatchObject({
      keys: 0,
      slots: [
        [0, 3299],
        [3301, 5460],
      ],
    });
    expect(node('7003')).toMatchObject({
      keys: 2,
      slots: [
        [3300, 3300],
        [10_922, 16_383],
      ],
    });
  });

  it('"clients" starts background writers, and "visit" sends a command and follows redirections', () => {
    const { picture } = seen(6000, { kind: 'clients', count: 2 });
    expect(picture.clients.map(({ name }) => name)).toEqual(['client-1', 'client-2']);
    for (const { acknowledged, lost } of picture.clients) {
      expect(acknowledged).toBeGreaterThan(0);
      expect(lost).toBe(0);
    }
    const visit = seen(1000, { kind: 'visit', node: '7001', line: 'SET foo "a b"' });
    expect(visit.texts('answer')).toEqual(['(error) MOVED 12182 10.0.0.3:7003', 'OK']);
  });
});

describe('the redis-cli console', () => {
  it('reuses one connection, so MULTI and blocking commands work', () => {
    const lines = ['MULTI', 'SET {b} "1 2"', 'GET {b}', 'EXEC', 'CLUSTER MYID', 'BLPOP {b}list 0'];
    const { texts } = seen(100, ...lines.map((line) => type(line)), {
      kind: 'visit',
      node: '7001',
      line: 'LPUSH {b}list z',
    });
    expect(texts('answer')).toEqual(['OK', 'QUEUED', 'QUEUED', '1) OK\n2) "1 2"', '"‹7001›"']);
    const late = seen(500, type('BLPOP {b}list 0'), { kind: 'visit', node: '7001', line: 'LPUSH {b}list z' });
    expect(late.texts('answer')).toEqual(['1) "{b}list"\n2) "z"', '(integer) 1']);
  });

  it('replaces node names with IDs, rejects scripts if Lua is unavailable, and reports invalid quoting', () => {
    const { texts, node } = seen(0, type('CLUSTER REPLICATE ‹7001›', '7002'), type('EVAL "return 1" 0'), type('GET "'));
    expect(texts('answer')).toEqual([
      '(error) ERR To set a master the node must be empty and without assigned slots.',
      "(error) NOPERM this user has no permissions to run the 'eval' command",
      'Invalid argument(s)',
    ]);
    expect(node('7001').life).toBe('runs');
  });
});

it.each<[string, Action]>([
  ['7001 is already running', { kind: 'start', node: '7001' }],
  ['there is no node 7009', { kind: 'kill', node: '7009' }],
  ['7001 is not paused', { kind: 'resume', node: '7001' }],
  ['there is no node or client x', { kind: 'cut', from: ['x'], to: ['7001'] }],
  ['7001 does not own slot 16000', { kind: 'move', from: '7001', to: '7002', slots: [16_000, 16_001] }],
  ['You should send CLUSTER FAILOVER to a replica', { kind: 'failover', node: '7001', how: 'PLAIN' }],
])('an invalid action is refused with the message "%s"', (refusal, action) => {
  expect(seen(0, action).texts('refusal')).toEqual([refusal]);
});

it('a typed PUBLISH is shown as a packet with the light header', () => {
  const playback = new Playback(SCENARIO, { lessons: [], lua: null });
  playback.act(2000, type('PUBLISH news hello'));
  playback.view(2500);
  let packet = playback.packet(0);
  while (packet !== null && packet.look !== 'publish') packet = playback.packet(packet.id + 1);
  expect(packet?.words).toMatch(/^7001 forwards a Pub\/Sub message to 700\d$/);
  expect(packet?.fields.map(({ from, name, value }) => `${from} ${name} ${value}`)).toEqual([
    '0 signature RCmb',
    '4 totalLength 33',
    '8 version 1',
    '12 type PUBLISH',
    '16 channelLength 4',
    '20 messageLength 5',
    '24 channel news',
    '28 message hello',
  ]);
});
