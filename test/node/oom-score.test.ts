/**
 * `oom-score-adj`: the scores that a node sets for itself and for its file writer process, and its errors when the
 * kernel rejects them. The process starts with a score of 100.
 */
import { describe, expect, test } from 'vitest';
import { FileError, type FileWriter, type OomScores } from '../../src/base/host.js';
import { TestNode, type TestConnection } from '../support/test-node.js';
import { OneLinkHost } from '../support/one-link.js';

const ORIGIN = 100;
const WRITER = 99;
const ON = 'CONFIG SET oom-score-adj';
const VALUES = 'CONFIG SET oom-score-adj-values';
const OK = '+OK\r\n';

interface Scored {
  readonly server: TestNode;
  readonly client: TestConnection;
  readonly scores: Map<number, number>;
  /** Lower scores are rejected, as Linux does for unprivileged processes. */
  floor: number;
  canRead: boolean;
}

/** Creates a node that can connect to a primary that never replies. */
function createNode(...conf: string[]): TestNode {
  const server = new TestNode(...conf);
  const primary = new OneLinkHost();
  server.host.connect = (address, events) => primary.connect(address, events);
  return server;
}

/** Creates a node on a host that supports OOM scores. */
function scored(...conf: string[]): Scored {
  const server = createNode(...conf);
  const { host } = server;
  const scores = new Map([[host.process.pid, ORIGIN]]);
  const one: Scored = { server, client: server.connect(), scores, floor: -1000, canRead: true };
  const oomScores: OomScores = {
    read(pid) {
      if (!one.canRead) throw new FileError('ENOENT', 'No such file or directory');
      return scores.get(pid) ?? ORIGIN;
    },
    write(pid, score) {
      if (score < one.floor) throw new FileError('EACCES', 'Permission denied');
      scores.set(pid, score);
    },
  };
  const writer: FileWriter = {
    pid: WRITER,
    path: 'temp-99.rdb',
    write: () => {},
    queuedBytes: () => 0,
    finish: () => {},
    kill: () => {},
  };
  Object.assign(host, { oomScores, startWriter: () => writer });
  return one;
}

const own = ({ server, scores }: Scored): number | undefined => scores.get(server.host.process.pid);

/** Sends inline commands and returns the replies. */
function runInline({ client }: { client: TestConnection }, ...lines: string[]): string {
  client.send(Buffer.from(lines.map((line) => `${line}\r\n`).join('')));
  return client.take();
}

describe('OOM score of the server process', () => {
  // biome-ignore format: a table
  test.each<[score: number, ...lines: string[]]>([
    [100,   `${VALUES} "10 20 30"`],
    [110,   `${VALUES} "10 20 30"`, `${ON} yes`],
    [110,   `${VALUES} "10 20 30"`, `${ON} relative`],
    [10,    `${VALUES} "10 20 30"`, `${ON} absolute`],
    [115,   `${VALUES} "10 20 30"`, `${ON} yes`, `${VALUES} "15 20 30"`],
    [120,   `${VALUES} "10 20 30"`, `${ON} yes`, 'REPLICAOF 127.0.0.1 1'],
    [110,   `${VALUES} "10 20 30"`, `${ON} yes`, 'REPLICAOF 127.0.0.1 1', 'REPLICAOF NO ONE'],
    [100,   `${VALUES} "10 20 30"`, `${ON} yes`, `${ON} no`],
    [10,    `${VALUES} "10 20 30"`, `${ON} yes`, `${ON} absolute`],
    [110,   `${VALUES} "10 20 30"`, `${ON} absolute`, `${ON} yes`],
    [1000,  `${VALUES} "2000 2000 2000"`, `${ON} yes`],
    [-1000, `${VALUES} "-2000 0 0"`, `${ON} yes`],
    [109,   'CONFIG SET oom-score-adj-values "9 9 9" oom-score-adj yes'],
  ])('a sequence of CONFIG SET and REPLICAOF commands sets the score to %i', (score, ...lines) => {
    const one = scored();
    expect(runInline(one, ...lines)).toBe(OK.repeat(lines.length));
    expect(own(one)).toBe(score);
  });

  test('disabling oom-score-adj restores the score that was set externally', () => {
    const one = scored();
    one.scores.set(one.server.host.process.pid, 22);
    runInline(one, `${ON} yes`, `${ON} no`);
    expect(own(one)).toBe(22);
    one.scores.set(one.server.host.process.pid, 33);
    runInline(one, `${VALUES} "1 2 3"`);
    expect(own(one)).toBe(33);
  });

  test('the OOM score from the configuration file is applied after loading', () => {
    const one = scored('oom-score-adj absolute', 'oom-score-adj-values 5 6 7');
    expect(own(one)).toBe(ORIGIN);
    expect(one.server.node.server.oomScore.apply()).toBe(true);
    expect(own(one)).toBe(5);
  });
});

describe('OOM score of the file writer process', () => {
  test.each([
    ['yes', ORIGIN + 30],
    ['absolute', 30],
    ['no', undefined],
  ])('follows the third oom-score-adj-values entry only if oom-score-adj is enabled: %s', (mode, score) => {
    const one = scored();
    runInline(one, `${VALUES} "10 20 30"`, `${ON} ${mode}`, 'BGSAVE');
    expect(one.scores.get(WRITER)).toBe(score);
    expect(own(one)).not.toBe(score);
  });
});

describe('when the kernel rejects the score', () => {
  const failed = (name: string): string =>
    `-ERR CONFIG SET failed (possibly related to argument '${name}') - ` +
    'Failed to set current oom_score_adj. Check server logs.\r\n';

  test('CONFIG SET oom-score-adj fails, keeps the old value and logs the reason', () => {
    const one = scored();
    one.floor = ORIGIN;
    expect(runInline(one, `${VALUES} "-1000 -1000 -1000"`, `${ON} yes`)).toBe(OK + failed('oom-score-adj'));
    expect(runInline(one, 'CONFIG GET oom-score-adj')).toContain('\r\nno\r\n');
    expect(one.server.log).toContain('warning: The OOM score of this process was not changed: Permission denied');
    expect(own(one)).toBe(ORIGIN);
  });

  test('CONFIG SET oom-score-adj-values fails and keeps the old values', () => {
    const one = scored();
    runInline(one, `${VALUES} "0 100 100"`, `${ON} yes`);
    one.floor = ORIGIN;
    expect(runInline(one, `${VALUES} "-1000 -1000 -1000"`)).toBe(failed('oom-score-adj-values'));
    expect(runInline(one, 'CONFIG GET oom-score-adj-values')).toContain('0 100 100');
    expect(own(one)).toBe(ORIGIN);
  });

  test('CONFIG SET fails and leaves the score unchanged if the current score cannot be read', () => {
    const one = scored();
    one.canRead = false;
    expect(runInline(one, `${ON} yes`)).toBe(failed('oom-score-adj'));
    expect(one.server.log).toContain('warning: The OOM score of this process is unreadable: No such file or directory');
    expect(own(one)).toBe(ORIGIN);
  });

  test('on a host without OOM scores, CONFIG SET fails without logging and REPLICAOF still works', () => {
    const server = createNode();
    const client = server.connect();
    expect(runInline({ client }, `${ON} yes`, 'REPLICAOF 127.0.0.1 1')).toBe(failed('oom-score-adj') + OK);
    expect(server.log.filter((line) => line.includes('oom_score_adj:'))).toEqual([]);
  });
});
