/**
 * The replica state machine: the primary's replies and the resulting effects.
 *
 * Effects are written as short strings: `>` is a command sent, `!` a warning in the log.
 */
import { describe, expect, test } from 'vitest';
import { type FollowEffect, type FollowEvent, Follower, type FollowerInfo } from '../../src/replication/replica.js';

const ID = 'a'.repeat(40);
const NEW_ID = 'b'.repeat(40);

const FACTS: FollowerInfo = {
  listeningPort: 7001,
  announcedAddress: '',
  user: '',
  password: '',
  timeoutMs: 60_000,
  resume: null,
};

class Story {
  readonly follower: Follower;
  now = 0;

  constructor(facts: Partial<FollowerInfo> = {}) {
    this.follower = new Follower(() => ({ ...FACTS, ...facts }));
  }

  /** Returns the effects of an event, without notice-level log lines. */
  on(event: FollowEvent): string[] {
    return this.follower
      .step(event, this.now)
      .filter((effect) => effect.kind !== 'Log' || effect.level === 'warning')
      .flatMap(wordsOf);
  }

  log(event: FollowEvent): string[] {
    return this.follower.step(event, this.now).flatMap((effect) => (effect.kind === 'Log' ? [effect.text] : []));
  }

  hear(...lines: readonly string[]): string[] {
    return lines.flatMap((line) => this.on({ kind: 'Reply', line }));
  }

  follow(): string[] {
    return this.on({ kind: 'Follow', host: '10.0.0.1', port: 7000, isFailover: false });
  }

  /** Runs the handshake until PSYNC has been sent. */
  reachPsync(): this {
    this.follow();
    this.on({ kind: 'Up' });
    this.hear('+PONG', '+OK', '+OK');
    return this;
  }
}

function wordsOf(effect: FollowEffect): string[] {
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

describe('a full sync', () => {
  test('sends PING, REPLCONF and PSYNC when no password is set', () => {
    const story = new Story();
    expect(story.follow()).toEqual(['connect 10.0.0.1:7000']);
    expect(story.on({ kind: 'Up' })).toEqual(['> PING']);
    expect(story.hear('+PONG')).toEqual(['> REPLCONF listening-port 7001', '> REPLCONF capa eof capa psync2']);
    expect(story.hear('+OK', '+OK')).toEqual(['> PSYNC ? -1']);
    expect(story.hear('', '', `+FULLRESYNC ${ID} 1234`)).toEqual([`transfer ${ID} 1234`]);
    expect(story.on({ kind: 'Synced' })).toEqual([]);
    expect(story.follower.state).toBe('connected');
  });

  test('also sends AUTH and ip-address when they are configured', () => {
    const story = new Story({ user: 'me', password: 'secret', announcedAddress: 'there' });
    story.follow();
    story.on({ kind: 'Up' });
    expect(story.hear('-NOAUTH Authentication required.')).toEqual([
      '> AUTH me secret',
      '> REPLCONF listening-port 7001',
      '> REPLCONF ip-address there',
      '> REPLCONF capa eof capa psync2',
    ]);
    expect(story.hear('+OK', '+OK', '+OK')).toEqual([]);
    expect(story.hear('+OK')).toEqual(['> PSYNC ? -1']);
  });

  test('logs the same lines as Redis', () => {
    const story = new Story();
    expect(story.log({ kind: 'Follow', host: '10.0.0.1', port: 7000, isFailover: false })).toEqual([
      'Connecting to MASTER 10.0.0.1:7000',
      'MASTER <-> REPLICA sync started',
    ]);
    expect(story.log({ kind: 'Up' })).toEqual(['Non blocking connect for SYNC fired the event.']);
    expect(story.log({ kind: 'Reply', line: '+PONG' })).toEqual([
      'Master replied to PING, replication can continue...',
    ]);
    story.hear('+OK');
    expect(story.log({ kind: 'Reply', line: '+OK' })).toEqual([
      'Partial resynchronization not possible (no cached master)',
    ]);
    expect(story.log({ kind: 'Reply', line: `+FULLRESYNC ${ID} 0` })).toEqual([`Full resync from master: ${ID}:0`]);
  });
});

describe('a partial resync', () => {
  test('resumes the stream on +CONTINUE', () => {
    const story = new Story({ resume: { id: ID, offset: 99 } });
    story.reachPsync();
    expect(story.hear('+CONTINUE')).toEqual(['resume null']);
    expect(story.follower.state).toBe('connected');
  });

  test('is requested with the replication ID and the next offset', () => {
    const story = new Story({ resume: { id: ID, offset: 99 } });
    story.follow();
    story.on({ kind: 'Up' });
    expect(story.hear('+PONG', '+OK', '+OK').at(-1)).toBe(`> PSYNC ${ID} 100`);
  });

  test('adopts the new replication ID in +CONTINUE', () => {
    expect(new Story({ resume: { id: ID, offset: 99 } }).reachPsync().hear(`+CONTINUE ${NEW_ID}`)).toEqual([
      `resume ${NEW_ID}`,
    ]);
  });
});

describe('error replies in the handshake', () => {
  // biome-ignore format: a table
  test.each<[string, Partial<FollowerInfo>, string[], string, string]>([

    ['loading',            {},                      ['-LOADING not yet'],         'connect', 'LOADING not yet'],
    ['without its primary', {},                     ['-NOMASTERLINK no'],         'connect', 'NOMASTERLINK no'],
    ['an old server',      {},                      ['-ERR unknown command'],     'transfer', 'ERR unknown command'],
    ['nonsense',           {},                      [`+FULLRESYNC ${ID}`],        'transfer', ''],
  ])('%s', (_, facts, lines, state, trouble) => {
    const story = new Story(facts).reachPsync();
    story.hear(...lines);
    expect([story.follower.state, story.follower.lastError]).toEqual([state, trouble]);
  });

  test('falls back to SYNC if PSYNC is not supported', () => {
    const story = new Story().reachPsync();
    expect(story.hear("-ERR unknown command 'PSYNC'")).toEqual(['> SYNC', 'transfer null 0']);
  });

  test('an error reply to PING closes the link', () => {
    const story = new Story();
    story.follow();
    story.on({ kind: 'Up' });
    expect(story.hear('-ERR max number of clients reached')).toEqual([
      "! Error reply to PING from master: '-ERR max number of clients reached'",
      'close',
    ]);
    expect(story.follower.state).toBe('connect');
  });
});

describe('passwords', () => {
  test('a wrong password is logged as a warning and retried on the next tick', () => {
    const story = new Story({ password: 'wrong' });
    story.follow();
    story.on({ kind: 'Up' });
    story.hear('-NOAUTH Authentication required.');
    expect(story.hear('-WRONGPASS invalid username-password pair')).toEqual([
      '! Unable to AUTH to MASTER: -WRONGPASS invalid username-password pair',
      'close',
    ]);
    expect(story.follower.lastError).toBe('WRONGPASS invalid username-password pair');
    expect(story.on({ kind: 'Tick' })).toEqual(['connect 10.0.0.1:7000']);
  });

  test('a missing masterauth is logged and recorded as the link error', () => {
    const story = new Story();
    story.follow();
    story.on({ kind: 'Up' });
    expect(story.hear('-NOAUTH Authentication required.')[0]).toContain("'masterauth' is not set");
    story.hear('-NOAUTH Authentication required.', '-NOAUTH Authentication required.');
    story.hear('-NOAUTH Authentication required.');
    expect(story.follower.lastError).toContain('masterauth');
  });
});

describe('lastError', () => {
  const asked = (): Story => {
    const story = new Story();
    story.follow();
    story.on({ kind: 'Up' });
    story.hear('-NOAUTH Authentication required.');
    return story;
  };

  test('keeps the first error of an attempt', () => {
    const story = asked();
    story.now += 60_001;
    story.on({ kind: 'Tick' });
    expect(story.follower.lastError).toContain('masterauth');
  });

  test('stays set until the next attempt fails with its own error', () => {
    const story = asked();
    story.on({ kind: 'Down', reason: '' });
    story.on({ kind: 'Tick' });
    expect(story.follower.lastError).toContain('masterauth');
    story.on({ kind: 'Down', reason: 'Connection refused' });
    expect(story.follower.lastError).toBe('Connection refused');
  });
});

describe('a lost link', () => {
  test('is retried on the next tick if the connection was refused', () => {
    const story = new Story();
    story.follow();
    expect(story.on({ kind: 'Down', reason: 'Connection refused' })).toEqual([
      '! Error condition on socket for SYNC: Connection refused',
    ]);
    expect(story.on({ kind: 'Tick' })).toEqual(['connect 10.0.0.1:7000']);
  });

  test('is retried on the next tick during the handshake', () => {
    const story = new Story();
    story.follow();
    story.on({ kind: 'Up' });
    expect(story.on({ kind: 'Down', reason: '' })).toEqual([
      '! Master did not respond to command during SYNC handshake',
    ]);
    expect(story.follower.state).toBe('connect');
  });

  test('is retried immediately during the RDB transfer', () => {
    const story = new Story().reachPsync();
    story.hear(`+FULLRESYNC ${ID} 0`);
    expect(story.on({ kind: 'Down', reason: '' })).toEqual([
      '! I/O error trying to sync with MASTER: connection lost',
      'connect 10.0.0.1:7000',
    ]);
  });

  test('is retried immediately while streaming, and the data is kept', () => {
    const story = new Story({ resume: { id: ID, offset: 5 } }).reachPsync();
    story.hear('+CONTINUE');
    expect(story.on({ kind: 'Down', reason: '' })).toEqual([
      '! Connection with master lost.',
      'lost',
      'connect 10.0.0.1:7000',
    ]);
  });
});

describe('repl-timeout', () => {
  const silent = (story: Story): string[] => {
    story.now += 60_000;
    expect(story.on({ kind: 'Tick' })).toEqual([]);
    story.now += 1;
    return story.on({ kind: 'Tick' });
  };

  test('applies while connecting', () => {
    const story = new Story();
    story.follow();
    expect(silent(story)).toEqual(['close', '! Timeout connecting to the MASTER...', 'connect 10.0.0.1:7000']);
  });

  test('applies during the RDB transfer', () => {
    const story = new Story().reachPsync();
    story.hear(`+FULLRESYNC ${ID} 0`);
    expect(silent(story)[1]).toMatch(/^! Timeout receiving bulk data from MASTER\.\.\./);
  });

  test('applies while streaming', () => {
    const story = new Story().reachPsync();
    story.hear('+CONTINUE');
    expect(silent(story)).toEqual([
      'close',
      '! MASTER timeout: no data nor PING received...',
      '! Connection with master lost.',
      'lost',
      'connect 10.0.0.1:7000',
    ]);
  });

  test('is reset by any received byte', () => {
    const story = new Story().reachPsync();
    story.hear('+CONTINUE');
    story.now += 59_000;
    story.on({ kind: 'Received' });
    story.now += 59_000;
    expect(story.on({ kind: 'Tick' })).toEqual([]);
  });
});

describe('PSYNC FAILOVER', () => {
  const handOver = (...lines: readonly string[]): string[] => {
    const story = new Story({ resume: { id: ID, offset: 99 } });
    story.on({ kind: 'Follow', host: '10.0.0.1', port: 7000, isFailover: true });
    story.on({ kind: 'Up' });
    expect(story.hear('+PONG', '+OK', '+OK').at(-1)).toBe(`> PSYNC ${ID} 100 FAILOVER`);
    return story.hear(...lines);
  };

  test('reports success and resumes on +CONTINUE', () => {
    expect(handOver(`+CONTINUE ${NEW_ID}`)).toEqual(['handed over: true', `resume ${NEW_ID}`]);
  });

  test('reports failure and closes the link on an error', () => {
    expect(handOver('-ERR PSYNC FAILOVER replid must match my replid.')).toEqual(['handed over: false', 'close']);
  });
});

test('Leave closes the link and stops reconnecting', () => {
  const story = new Story().reachPsync();
  story.hear('+CONTINUE');
  expect(story.on({ kind: 'Leave' })).toEqual(['! Connection with master lost.', 'lost', 'close']);
  expect(story.on({ kind: 'Tick' })).toEqual([]);
  expect(story.on({ kind: 'Down', reason: '' })).toEqual([]);
});
