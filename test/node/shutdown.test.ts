/** Shutdown by command and by signal, with the same log lines as Redis. */
import { describe, expect, test } from 'vitest';
import { FileError } from '../../src/base/host.js';
import { follow, standaloneNodes } from '../support/replication.js';
import type { PeerNode } from '../support/test-network.js';
import { TestNode } from '../support/test-node.js';

const ASKED = 'warning: User requested shutdown...';
const BYE = 'warning: Redis is now ready to exit, bye bye...';

/** Creates a server that records its exit instead of ending the process. */
function recordingExit(...conf: string[]): { server: TestNode; ends: (string | number)[] } {
  const server = new TestNode(...conf);
  const ends: (string | number)[] = [];
  server.node.machine = {
    block: () => {},
    crash: (what) => ends.push(what),
    cleanUp: () => ends.push('cleanUp'),
    exit: (code) => ends.push(code),
  };
  return { server, ends };
}

/** Creates a server whose disk is full. */
function unsavable(): ReturnType<typeof recordingExit> {
  const one = recordingExit();
  one.server.host.files.sync = () => {
    throw new FileError('ENOSPC', 'No space left on device');
  };
  return one;
}

describe('SHUTDOWN', () => {
  // biome-ignore format: a table
  test.each<[words: string]>([
    ['SHUTDOWN'],
    ['SHUTDOWN NOSAVE'],
    ['SHUTDOWN now force nosave'],
    ['SHUTDOWN SAVE'],
    ['SHUTDOWN SAVE FORCE'],
    ['SHUTDOWN NOW NOW'],
  ])('%s exits without a reply', (command) => {
    const { server, ends } = recordingExit();
    expect(server.connect().cmd(command)).toBe('');
    expect(ends).toEqual(['cleanUp', 0]);
    expect(server.log[0]).toBe(ASKED);
    expect(server.log.at(-1)).toBe(BYE);
  });

  // biome-ignore format: a table
  test.each<[words: string, answer: string]>([
    ['SHUTDOWN nosuch',       '-ERR syntax error\r\n'],
    ['SHUTDOWN SAVE NOSAVE',  '-ERR syntax error\r\n'],
    ['SHUTDOWN NOSAVE SAVE',  '-ERR syntax error\r\n'],
    ['SHUTDOWN ABORT NOW',    '-ERR syntax error\r\n'],
    ['SHUTDOWN NOW ABORT',    '-ERR syntax error\r\n'],
    ['SHUTDOWN ABORT',        '-ERR No shutdown in progress.\r\n'],
  ])('%s is rejected', (command, reply) => {
    const { server, ends } = recordingExit();
    expect(server.connect().cmd(command)).toBe(reply);
    expect(ends).toEqual([]);
  });

  test('fails and logs the reason if the RDB file cannot be saved', () => {
    const { server, ends } = unsavable();
    expect(server.connect().cmd('SHUTDOWN')).toBe('-ERR Errors trying to SHUTDOWN. Check logs.\r\n');
    expect(ends).toEqual([]);
    expect(server.log).toEqual([
      ASKED,
      'notice: Saving the final RDB snapshot before exiting.',
      "warning: Can't save the snapshot (fsync): No space left on device",
      "warning: Error trying to save the DB, can't exit.",
      'warning: Errors trying to shut down the server. Check the logs for more information.',
    ]);
  });

  test('FORCE exits even if saving fails', () => {
    const { server, ends } = unsavable();
    expect(server.connect().cmd('SHUTDOWN FORCE')).toBe('');
    expect(ends).toEqual(['cleanUp', 0]);
    expect(server.log).toContain('warning: The final save failed, but the shutdown is forced.');
  });
});

describe('shutdown by signal', () => {
  test('SIGTERM shuts the server down at the next cron tick', () => {
    const { server, ends } = recordingExit();
    server.node.server.shutdown.signal('SIGTERM');
    expect(ends).toEqual([]);
    server.advance(100);
    expect(ends).toEqual(['cleanUp', 0]);
    expect(server.log.filter((line) => !line.startsWith('notice'))).toEqual([
      'warning: Received SIGTERM scheduling shutdown...',
      ASKED,
      BYE,
    ]);
    expect(server.log).toContain('notice: DB saved on disk');
  });

  test('SHUTDOWN ABORT cancels a scheduled shutdown', () => {
    const { server, ends } = recordingExit();
    server.node.server.shutdown.signal('SIGTERM');
    expect(server.connect().cmd('SHUTDOWN ABORT')).toBe('+OK\r\n');
    server.advance(1000);
    expect(ends).toEqual([]);
    expect(server.log.at(-1)).toBe('notice: Shutdown manually aborted.');
  });

  test('a second SIGINT exits immediately', () => {
    const { server, ends } = recordingExit();
    server.node.server.shutdown.signal('SIGINT');
    server.node.server.shutdown.signal('SIGINT');
    expect(ends).toEqual([1]);
    expect(server.log.at(-1)).toBe('warning: A second signal ends the process without a clean shutdown.');
  });

  test('shutdown-on-sigterm controls whether the data is saved', () => {
    for (const [mode, isSaved] of [
      ['save', true],
      ['nosave', false],
    ] as const) {
      const { server, ends } = recordingExit(`shutdown-on-sigterm ${mode}`, 'save ""');
      server.node.server.shutdown.signal('SIGTERM');
      server.advance(100);
      expect(ends).toEqual(['cleanUp', 0]);
      expect(server.host.pages.has('dump.rdb')).toBe(isSaved);
    }
  });
});

describe('shutdown while a replica loads data from its primary', () => {
  const SCHEDULED = 'A shutdown signal interrupts the loading.';

  /** Returns a replica that has loaded some of the keys. */
  function loading(): { replica: PeerNode; ends: number[]; pass(ms: number): void } {
    const all = standaloneNodes(2, 'repl-diskless-load on-empty-db', 'key-load-delay 50000', 'save 3600 1');
    const [primary, replica] = all.nodes as [PeerNode, PeerNode];
    for (let i = 0; i < 50; i++) primary.run('SET', `k${i}`, 'v');
    const ends: number[] = [];
    replica.node.machine = { block: () => {}, crash: () => {}, cleanUp: () => {}, exit: (code) => ends.push(code) };
    follow(replica, primary);
    for (let ms = 0; ms < 100 && replica.node.replication.loading === null; ms++) all.advance(1);
    all.advance(500);
    expect(replica.node.replication.loading).not.toBe(null);
    expect(replica.node.engine.size).toBeGreaterThan(0);
    return { replica, ends, pass: (ms) => all.advance(ms) };
  }

  test.each(['SHUTDOWN', 'SHUTDOWN SAVE'])('%s exits without writing an RDB file', (command) => {
    const { replica, ends } = loading();
    replica.run(...command.split(' '));
    expect(ends).toEqual([0]);
    expect([...replica.host.pages.keys()].filter((path) => path.endsWith('dump.rdb'))).toEqual([]);
  });

  test('SIGTERM logs that it was received during loading and exits without writing an RDB file', () => {
    const { replica, ends, pass } = loading();
    replica.node.server.shutdown.signal('SIGTERM');
    expect(replica.log.at(-1)).toBe(`warning: ${SCHEDULED}`);
    pass(100);
    expect(ends).toEqual([0]);
    expect([...replica.host.pages.keys()].filter((path) => path.endsWith('dump.rdb'))).toEqual([]);
  });
});
