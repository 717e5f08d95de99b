/**
 * The replica state machine: the primary's replies and the resulting effects.
 *
 * Effects are written as short strings: `>` is a command sent, `!` a warning in the log.
 */
import { describe, expect, test } from 'vitest';
import { type FollowEffect, type FollowEvent, Follower, type FollowerInfo } from '../../src/replication/replica.js';

const ID = 'a'.repeat(40);
const NEW_ID = 'b'.repeat(40);

const INFO: FollowerInfo = {
  listeningPort: 7001,
  announcedAddress: '',
  user: '',
  password: '',
  timeoutMs: 60_000,
  resume: null,
};

class Scenario {
  readonly follower: Follower;
  now = 0;

  constructor(info: Partial<FollowerInfo> = {}) {
    this.follower = new Follower(() => ({ ...INFO, ...info }));
  }

  /** Returns the effects of an event, without notice-level log lines. */
  on(event: FollowEvent): string[] {
    return this.follower
      .step(event, this.now)
      .filter((effect) => effect.kind !== 'Log' || effect.level === 'warning')
      .flatMap(argsOf);
  }

  log(event: FollowEvent): string[] {
    return this.follower.step(event, this.now).flatMap((effect) => (effect.kind === 'Log' ? [effect.text] : []));
  }

  receive(...lines: readonly string[]): string[] {
    return lines.flatMap((line) => this.on({ kind: 'Reply', line }));
  }

  follow(): string[] {
    return this.on({ kind: 'Follow', host: '10.0.0.1', port: 7000, isFailover: false });
  }

  /** Runs the handshake until PSYNC has been sent. */
  reachPsync(): this {
    this.follow();
    this.on({ kind: 'Up' });
    this.receive('+PONG', '+OK', '+OK');
    return this;
  }
}

function argsOf(effect: FollowEffect): string[] {
  switch (effect.kind) {
    case 'Send':
      return effect.requests.map((words) => `> ${words.join(' ')}`);
    case 'Connect':
      return [`connect ${effect.host}:${effect.port}`];
    case 'Transfer':
      return [`transfer ${effect.id} ${effect.offset}`];
    case 'Resume':
      return [`resume ${effect.id}`];
    case 'FailoverResult':
      return [`handed over: ${effect.accepted}`];
    case 'Log':
      return [`! ${effect.text}`];
    default:
      return [effect.kind.toLowerCase()];
  }
}

describe('a replica that starts a full sync', () => {
  test('sends PING, REPLCONF and PSYNC when no password is set', () => {
    const scenario = new Scenario();
    expect(scenario.follow()).toEqual(['connect 10.0.0.1:7000']);
    expect(scenario.on({ kind: 'Up' })).toEqual(['> PING']);
    expect(scenario.receive('+PONG')).toEqual(['> REPLCONF listening-port 7001', '> REPLCONF capa eof capa psync2']);
    expect(scenario.receive('+OK', '+OK')).toEqual(['> PSYNC ? -1']);
    expect(scenario.receive('', '', `+FULLRESYNC ${ID} 1234`)).toEqual([`transfer ${ID} 1234`]);
    expect(scenario.on({ kind: 'Synced' })).toEqual([]);
    expect(scenario.follower.state).toBe('connected');
  });

  test('also sends AUTH and ip-address when they are configured', () => {
    const scenario = new Scenario({ user: 'me', password: 'secret', announcedAddress: 'there' });
    scenario.follow();
    scenario.on({ kind: 'Up' });
    expect(scenario.receive('-NOAUTH Authentication required.')).toEqual([
      '> AUTH me secret',
      '> REPLCONF listening-port 7001',
      '> REPLCONF ip-address there',
      '> REPLCONF capa eof capa psync2',
    ]);
    expect(scenario.receive('+OK', '+OK', '+OK')).toEqual([]);
    expect(scenario.receive('+OK')).toEqual(['> PSYNC ? -1']);
  });

  test('logs the same lines as Redis', () => {
    const scenario = new Scenario();
    expect(scenario.log({ kind: 'Follow', host: '10.0.0.1', port: 7000, isFailover: false })).toEqual([
      'Connecting to MASTER 10.0.0.1:7000',
      'MASTER <-> REPLICA sync started',
    ]);
    expect(scenario.log({ kind: 'Up' })).toEqual(['Connected to the primary; starting the handshake.']);
    expect(scenario.log({ kind: 'Reply', line: '+PONG' })).toEqual(['The primary answered PING.']);
    scenario.receive('+OK');
    expect(scenario.log({ kind: 'Reply', line: '+OK' })).toEqual(['Asking for a full sync, with no history to resume']);
    expect(scenario.log({ kind: 'Reply', line: `+FULLRESYNC ${ID} 0` })).toEqual([`Full resync from master: ${ID}:0`]);
  });
});

describe('a partial resync', () => {
  test('resumes the stream on +CONTINUE', () => {
    const scenario = new Scenario({ resume: { id: ID, offset: 99 } });
    scenario.reachPsync();
    expect(scenario.receive('+CONTINUE')).toEqual(['resume null']);
    expect(scenario.follower.state).toBe('connected');
  });

  test('is requested with the replication ID and the next offset', () => {
    const scenario = new Scenario({ resume: { id: ID, offset: 99 } });
    scenario.follow();
    scenario.on({ kind: 'Up' });
    expect(scenario.receive('+PONG', '+OK', '+OK').at(-1)).toBe(`> PSYNC ${ID} 100`);
  });

  test('adopts the new replication ID in +CONTINUE', () => {
    expect(new Scenario({ resume: { id: ID, offset: 99 } }).reachPsync().receive(`+CONTINUE ${NEW_ID}`)).toEqual([
      `resume ${NEW_ID}`,
    ]);
  });
});

describe('error replies in the handshake', () => {
  // biome-ignore format: a table
  test.each<[string, Partial<FollowerInfo>, string[], string, string]>([

    ['-LOADING',           {},                      ['-LOADING not yet'],         'connect', 'LOADING not yet'],
    ['-NOMASTERLINK', {},                     ['-NOMASTERLINK no'],         'connect', 'NOMASTERLINK no'],
    ['-ERR unknown command', {},                      ['-ERR unknown command'],     'transfer', 'ERR unknown command'],
    ['+FULLRESYNC without an offset', {},                      [`+FULLRESYNC ${ID}`],        'transfer', ''],
  ])("the replica retries or starts a transfer when the reply to PSYNC is %s", (_, info, lines, state, error) => {
    const scenario = new Scenario(info).reachPsync();
    scenario.receive(...lines);
    expect([scenario.follower.state, scenario.follower.lastError]).toEqual([state, error]);
  });

  test('the replica falls back to SYNC if the primary does not support PSYNC', () => {
    const scenario = new Scenario().reachPsync();
    expect(scenario.receive("-ERR unknown command 'PSYNC'")).toEqual(['> SYNC', 'transfer null 0']);
  });

  test('an error reply to PING closes the link', () => {
    const scenario = new Scenario();
    scenario.follow();
    scenario.on({ kind: 'Up' });
    expect(scenario.receive('-ERR max number of clients reached')).toEqual([
      "! The primary refused PING: '-ERR max number of clients reached'",
      'close',
    ]);
    expect(scenario.follower.state).toBe('connect');
  });
});

describe('authentication with the primary', () => {
  test('a wrong password is logged as a warning and retried on the next tick', () => {
    const scenario = new Scenario({ password: 'wrong' });
    scenario.follow();
    scenario.on({ kind: 'Up' });
    scenario.receive('-NOAUTH Authentication required.');
    expect(scenario.receive('-WRONGPASS invalid username-password pair')).toEqual([
      '! Unable to AUTH to MASTER: -WRONGPASS invalid username-password pair',
      'close',
    ]);
    expect(scenario.follower.lastError).toBe('WRONGPASS invalid username-password pair');
    expect(scenario.on({ kind: 'Tick' })).toEqual(['connect 10.0.0.1:7000']);
  });

  test('a missing masterauth is logged and recorded as the link error', () => {
    const scenario = new Scenario();
    scenario.follow();
    scenario.on({ kind: 'Up' });
    expect(scenario.receive('-NOAUTH Authentication required.')[0]).toContain("'masterauth' is not set");
    scenario.receive('-NOAUTH Authentication required.', '-NOAUTH Authentication required.');
    scenario.receive('-NOAUTH Authentication required.');
    expect(scenario.follower.lastError).toContain('masterauth');
  });
});

describe('Follower.lastError', () => {
  const asked = (): Scenario => {
    const scenario = new Scenario();
    scenario.follow();
    scenario.on({ kind: 'Up' });
    scenario.receive('-NOAUTH Authentication required.');
    return scenario;
  };

  test('keeps the first error of an attempt', () => {
    const scenario = asked();
    scenario.now += 60_001;
    scenario.on({ kind: 'Tick' });
    expect(scenario.follower.lastError).toContain('masterauth');
  });

  test('stays set until the next attempt fails with its own error', () => {
    const scenario = asked();
    scenario.on({ kind: 'Down', reason: '' });
    scenario.on({ kind: 'Tick' });
    expect(scenario.follower.lastError).toContain('masterauth');
    scenario.on({ kind: 'Down', reason: 'Connection refused' });
    expect(scenario.follower.lastError).toBe('Connection refused');
  });
});

describe('a lost connection to the primary', () => {
  test('is retried on the next tick if the connection was refused', () => {
    const scenario = new Scenario();
    scenario.follow();
    expect(scenario.on({ kind: 'Down', reason: 'Connection refused' })).toEqual([
      '! Cannot connect to the primary: Connection refused',
    ]);
    expect(scenario.on({ kind: 'Tick' })).toEqual(['connect 10.0.0.1:7000']);
  });

  test('is retried on the next tick during the handshake', () => {
    const scenario = new Scenario();
    scenario.follow();
    scenario.on({ kind: 'Up' });
    expect(scenario.on({ kind: 'Down', reason: '' })).toEqual([
      '! The link to the primary closed during the handshake',
    ]);
    expect(scenario.follower.state).toBe('connect');
  });

  test('is retried immediately during the RDB transfer', () => {
    const scenario = new Scenario().reachPsync();
    scenario.receive(`+FULLRESYNC ${ID} 0`);
    expect(scenario.on({ kind: 'Down', reason: '' })).toEqual([
      '! The link to the primary broke during the full sync: connection lost',
      'connect 10.0.0.1:7000',
    ]);
  });

  test('is retried immediately while streaming, and the data is kept', () => {
    const scenario = new Scenario({ resume: { id: ID, offset: 5 } }).reachPsync();
    scenario.receive('+CONTINUE');
    expect(scenario.on({ kind: 'Down', reason: '' })).toEqual([
      '! Connection with master lost.',
      'lost',
      'connect 10.0.0.1:7000',
    ]);
  });
});

describe('repl-timeout', () => {
  const silent = (scenario: Scenario): string[] => {
    scenario.now += 60_000;
    expect(scenario.on({ kind: 'Tick' })).toEqual([]);
    scenario.now += 1;
    return scenario.on({ kind: 'Tick' });
  };

  test('closes the link and reconnects if the primary is silent while the replica connects', () => {
    const scenario = new Scenario();
    scenario.follow();
    expect(silent(scenario)).toEqual(['close', '! Timeout connecting to the MASTER...', 'connect 10.0.0.1:7000']);
  });

  test('aborts the sync if the primary is silent during the RDB transfer', () => {
    const scenario = new Scenario().reachPsync();
    scenario.receive(`+FULLRESYNC ${ID} 0`);
    expect(silent(scenario)[1]).toMatch(/^! The primary's snapshot stalled/);
  });

  test('closes the link and reconnects if the primary is silent after the sync', () => {
    const scenario = new Scenario().reachPsync();
    scenario.receive('+CONTINUE');
    expect(silent(scenario)).toEqual([
      'close',
      '! MASTER timeout: the link was silent for longer than repl-timeout.',
      '! Connection with master lost.',
      'lost',
      'connect 10.0.0.1:7000',
    ]);
  });

  test('is reset by any received byte', () => {
    const scenario = new Scenario().reachPsync();
    scenario.receive('+CONTINUE');
    scenario.now += 59_000;
    scenario.on({ kind: 'Received' });
    scenario.now += 59_000;
    expect(scenario.on({ kind: 'Tick' })).toEqual([]);
  });
});

describe('PSYNC FAILOVER', () => {
  const handOver = (...lines: readonly string[]): string[] => {
    const scenario = new Scenario({ resume: { id: ID, offset: 99 } });
    scenario.on({ kind: 'Follow', host: '10.0.0.1', port: 7000, isFailover: true });
    scenario.on({ kind: 'Up' });
    expect(scenario.receive('+PONG', '+OK', '+OK').at(-1)).toBe(`> PSYNC ${ID} 100 FAILOVER`);
    return scenario.receive(...lines);
  };

  test('reports success and resumes on +CONTINUE', () => {
    expect(handOver(`+CONTINUE ${NEW_ID}`)).toEqual(['handed over: true', `resume ${NEW_ID}`]);
  });

  test('reports failure and closes the link on an error', () => {
    expect(handOver('-ERR PSYNC FAILOVER replid must match my replid.')).toEqual(['handed over: false', 'close']);
  });
});

test('the Leave event closes the link to the primary and stops reconnection attempts', () => {
  const scenario = new Scenario().reachPsync();
  scenario.receive('+CONTINUE');
  expect(scenario.on({ kind: 'Leave' })).toEqual(['! Connection with master lost.', 'lost', 'close']);
  expect(scenario.on({ kind: 'Tick' })).toEqual([]);
  expect(scenario.on({ kind: 'Down', reason: '' })).toEqual([]);
});
