/** Tests for PSYNC decisions. The table starts with a valid request and varies one input at a time. */
import { describe, expect, test } from 'vitest';
import { History, NO_ID } from '../../src/replication/history.js';
import { describePsync, decidePsync, type BacklogRange, type PsyncRequest } from '../../src/replication/psync.js';

const OURS = 'a'.repeat(40);
const FORMER = 'b'.repeat(40);
const STRANGE = 'c'.repeat(40);

/** A node that was promoted at offset 500 of FORMER and is now at offset 1000. */
function ours(): History {
  const history = new History(() => OURS);
  history.id = FORMER;
  history.offset = 500;
  history.branch();
  history.offset = 1000;
  return history;
}
const KEPT: BacklogRange = { first: 400, end: 1000 };

describe('decidePsync', () => {
  // biome-ignore format: a table
  test.each<[string, PsyncRequest, BacklogRange, string]>([
    ['an offset inside the backlog',            { id: OURS, offset: 801 },    KEPT, 'from 800'],
    ['the next offset of the stream',           { id: OURS, offset: 1001 },   KEPT, 'from 1000'],
    ['the oldest offset in the backlog',        { id: OURS, offset: 401 },    KEPT, 'from 400'],
    ['an offset just before the backlog',       { id: OURS, offset: 400 },    KEPT, 'too-old'],
    ['an offset just ahead of the stream',      { id: OURS, offset: 1002 },   KEPT, 'offset-ahead'],
    ['an uppercase ID',                         { id: OURS.toUpperCase(), offset: 801 }, KEPT, 'from 800'],
    ['the secondary ID, at its last offset',    { id: FORMER, offset: 501 },  KEPT, 'from 500'],
    ['the secondary ID, at an earlier offset',  { id: FORMER, offset: 450 },  KEPT, 'from 449'],
    ['the secondary ID, past its last offset',  { id: FORMER, offset: 502 },  KEPT, 'diverged'],
    ['an unknown replication ID',               { id: STRANGE, offset: 801 }, KEPT, 'id-mismatch'],
    ['an explicit full sync request',           { id: '?', offset: -1 },      KEPT, 'requested'],
    ['a primary without a backlog',             { id: OURS, offset: 801 },    null, 'no-backlog'],
    ['a future offset without a backlog',       { id: OURS, offset: 1002 },   null, 'offset-ahead'],
  ])('chooses between a partial resync and a full sync for %s', (_, request, kept, expected) => {
    const verdict = decidePsync(request, ours(), kept);
    expect(verdict.partial ? `from ${verdict.from}` : verdict.why).toBe(expected);
  });

  test('an empty backlog accepts only a replica that is fully caught up', () => {
    const kept = { first: 1000, end: 1000 };
    expect(decidePsync({ id: OURS, offset: 1001 }, ours(), kept).partial).toBe(true);
    expect(decidePsync({ id: OURS, offset: 1000 }, ours(), kept).partial).toBe(false);
  });
});

describe('describePsync()', () => {
  const words = (request: PsyncRequest, kept: BacklogRange): string[] => {
    const verdict = decidePsync(request, ours(), kept);
    return describePsync(verdict, request, ours(), kept, '10.0.0.9:7001').map(({ level, text }) => `${level}: ${text}`);
  };

  test.each<[PsyncRequest, string[]]>([
    [
      { id: OURS, offset: 801 },
      ['notice: Replica 10.0.0.9:7001 resumes from the backlog. It missed 200 bytes, from offset 801.'],
    ],
    [
      { id: STRANGE, offset: 801 },
      [
        'notice: A full sync is needed: the replica follows history ' +
          `'${STRANGE}', and this server knows only '${OURS}' and '${FORMER}'`,
      ],
    ],
    [
      { id: FORMER, offset: 777 },
      ['notice: A full sync is needed: the replica wants offset 777, but the histories diverged at 501'],
    ],
    [{ id: '?', offset: -1 }, ['notice: Replica 10.0.0.9:7001 has no history to resume']],
    [
      { id: OURS, offset: 5000 },
      [
        'notice: Unable to partial resync with replica 10.0.0.9:7001 for lack of backlog at offset 5000.',
        'warning: Replica 10.0.0.9:7001 claims more of the stream than this server has written.',
      ],
    ],
  ])('returns the log lines for the request %o', (request, expected) => expect(words(request, KEPT)).toEqual(expected));
});

test('a full sync clears the secondary replication ID', () => {
  const history = ours();
  history.adopt(STRANGE, 77);
  expect([history.id, history.offset, history.secondId, history.secondOffset]).toEqual([STRANGE, 77, NO_ID, -1]);
});

test('+CONTINUE with a new replication ID keeps the old one as the secondary ID', () => {
  const history = ours();
  expect(history.continueAs(OURS)).toBe(false);
  expect(history.continueAs(STRANGE)).toBe(true);
  expect([history.id, history.secondId, history.secondOffset]).toEqual([STRANGE, OURS, 1001]);
});
