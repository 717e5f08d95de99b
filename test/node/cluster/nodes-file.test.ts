/** After a crash at any point, a node starts with the last state that it announced, or a newer one. */

import { describe, expect, test } from 'vitest';
import { FileError } from '../../../src/base/host.js';
import type { SavedCluster } from '../../../src/gossip/node-table.js';
import { formatNodesConf, parseNodesConf } from '../../../src/gossip/nodes-conf.js';
import { NodesFile } from '../../../src/node/cluster/nodes-file.js';
import { Random } from '../../../src/sim/random.js';
import { Disk, DiskFiles } from '../../../src/sim/simulation/disk.js';
import { loneNode } from '../../gossip/stage/lone-node.js';
import { TestNode, TestHost } from '../../support/test-node.js';

class Crash extends Error {}

/** A host whose process crashes at the n-th I/O operation. */
class DiskHost extends TestHost {
  override readonly files: DiskFiles;

  constructor(disk: Disk, crashIn = Number.POSITIVE_INFINITY) {
    super();
    let left = crashIn;
    const step = (): void => {
      if (left-- === 0) throw new Crash();
    };
    this.files = new DiskFiles(
      disk,
      step,
      () => {},
      (ms, run) => void this.after(ms, run),
    );
    this.files.lock('nodes.conf');
  }

  override endOfIteration(run: () => void): void {
    this.after(0, run);
  }
}

const emptyDisk = (seed = 1): Disk => new Disk(new Random(seed, 2));

/** `width` adds slot ranges, to make the text longer than a sector. */
function stateOf(epoch: number, width = 0): SavedCluster {
  const saved = { ...loneNode(7001), currentEpoch: epoch, lastVoteEpoch: epoch };
  for (const node of saved.nodes) {
    node.configEpoch = epoch;
    node.slots = Array.from({ length: width }, (_, i) => ({ from: i * 3, to: i * 3 }));
  }
  return saved;
}

/** The current epoch that a restart reads from the disk. */
function epochOn(disk: Disk): number {
  const read = new NodesFile(new DiskHost(disk), 'nodes.conf').read();
  if (read === null) return 0;
  if (!read.ok) throw new Error(`line ${read.line}: ${read.fault.why}`);
  return read.saved.currentEpoch;
}

function fileThatRequiresLog(seed = 1) {
  const disk = emptyDisk(seed);
  const host = new DiskHost(disk);
  const file = new NodesFile(host, 'nodes.conf');
  file.requiresLog = () => true;
  file.read();
  return { disk, host, file };
}

interface SavedEpochs {
  durable: number; // the highest epoch reported as synced
  written: number; // the highest epoch written to a file
}

/** Runs a random mix of saves with increasing epochs, until the process crashes or all are done. */
function work(host: DiskHost, file: NodesFile, random: Random, saved: SavedEpochs): void {
  const epochs = new Map<number, number>();
  file.onSynced = () => {
    for (const [state, epoch] of epochs) if (state <= file.syncedUpTo) saved.durable = Math.max(saved.durable, epoch);
  };
  for (let epoch = 1; epoch <= 12; epoch++) {
    const state = stateOf(epoch, random.below(2) * random.below(400));
    const choice = epoch === 1 ? 0 : random.below(5);
    if (choice === 0) {
      epochs.set(file.saveDurably(state), epoch);
      saved.written = epoch;
    } else if (choice === 1) {
      file.write(state);
      saved.written = epoch;
    } else if (choice === 2) file.writeSoon(state);
    else if (choice === 3) file.tick();
    else host.advance(100);
  }
}

test.each(Array.from({ length: 60 }, (_, step) => step))(
  'written states survive a process crash at I/O step %i, and fsynced states also survive a power failure',
  (step) => {
    for (let seed = 0; seed < 20; seed++) {
      const random = new Random(seed, 1);
      const disk = emptyDisk(seed);
      const saved: SavedEpochs = { durable: 0, written: 0 };
      const host = new DiskHost(disk, step);
      try {
        const file = new NodesFile(host, 'nodes.conf');
        file.read();
        work(host, file, random, saved);
      } catch (error) {
        if (!(error instanceof Crash)) throw error;
      }
      const losesPower = random.chance(0.5);
      if (losesPower) disk.losePower();
      const found = epochOn(disk);
      expect(found).toBeGreaterThanOrEqual(losesPower ? saved.durable : saved.written);
      expect(epochOn(disk), 'a second restart finds the same state').toBe(found);
      if (!losesPower) continue;
      disk.losePower();
      expect(epochOn(disk), 'the state survives another power failure').toBe(found);
    }
  },
);

test('a crash at any step of recovery loses no state', () => {
  for (let step = 0; step < 20; step++) {
    const disk = emptyDisk(step);
    const host = new DiskHost(disk);
    const file = new NodesFile(host, 'nodes.conf');
    file.read();
    file.write(stateOf(1, 300));
    file.tick();
    host.advance(10);
    file.write(stateOf(2, 100));
    try {
      new NodesFile(new DiskHost(disk, step), 'nodes.conf').read();
    } catch (error) {
      if (!(error instanceof Crash)) throw error;
    }
    expect(epochOn(disk)).toBe(2);
  }
});

test('a clean shutdown leaves only nodes.conf, with the latest state', () => {
  const disk = emptyDisk();
  const host = new DiskHost(disk);
  const file = new NodesFile(host, 'nodes.conf');
  file.read();
  file.saveDurably(stateOf(1));
  host.advance(100);
  file.write(stateOf(2));
  file.writeSoon(stateOf(3));
  file.finish();
  expect(disk.paths()).toEqual(['nodes.conf']);
  expect(Buffer.from(host.files.read('nodes.conf') ?? []).toString()).toBe(formatNodesConf(stateOf(3)));
});

test('on a full disk, NodesFile.write() succeeds only if the state fits into the existing nodes.conf', () => {
  const disk = emptyDisk();
  const host = new DiskHost(disk);
  const file = new NodesFile(host, 'nodes.conf');
  file.read();
  file.saveDurably(stateOf(1));
  host.advance(100);
  disk.isFull = true;
  file.write(stateOf(2));
  expect(host.files.read('nodes.conf')).toEqual(text(stateOf(2)));
  expect(() => file.write(stateOf(3, 300))).toThrow('No space left on device');
  disk.isFull = false;
  file.write(stateOf(4));
  expect(epochOn(disk)).toBe(4);
});

test('a state that requires the log is written by the first tick after there is space', () => {
  const { disk, host, file } = fileThatRequiresLog();
  file.saveDurably(stateOf(1));
  host.advance(100);
  disk.isFull = true;
  expect(() => file.write(stateOf(2))).toThrow('No space left on device');
  disk.isFull = false;
  file.tick();
  expect(epochOn(disk)).toBe(2);
});

test('under continuous saves, nodes.conf.log alternates between two files so that its size stays bounded', () => {
  const disk = emptyDisk();
  const host = new DiskHost(disk);
  const file = new NodesFile(host, 'nodes.conf');
  file.read();
  let most = 0;
  let epoch = 0;
  disk.syncMs = 3;
  host.every(1, () => {
    file.saveDurably(stateOf(++epoch, 5000)); // 27 KB
    most = Math.max(most, host.files.size('nodes.conf.log') ?? 0, host.files.size('nodes.conf.log2') ?? 0);
  });
  host.advance(200);
  expect(most).toBeLessThan(1.3 * 2 ** 20);
  expect(epochOn(disk)).toBe(200);
});

test('reusing a log file does not erase the only record of the state in nodes.conf', () => {
  const { disk, host, file } = fileThatRequiresLog();
  disk.syncMs = 10;
  let epoch = 0;
  const fill = (path: string): void => {
    while ((host.files.size(path) ?? 0) <= 2 ** 20) file.saveDurably(stateOf(++epoch, 5000));
  };
  fill('nodes.conf.log');
  host.advance(1); // the fsync begins
  file.write(stateOf(++epoch)); // the first state in nodes.conf.log2
  host.advance(50);
  file.tick(); // the last synced state is in nodes.conf.log
  fill('nodes.conf.log2');
  file.syncNow();
  disk.freeBytes = 0;
  expect(() => file.write(stateOf(epoch + 1))).toThrow('No space left on device'); // after emptying nodes.conf.log
  disk.freeBytes = null;
  expect(epochOn(disk)).toBe(epoch);
});

test('a state that is reported as synced survives, although the disk was full at a switch of log files', () => {
  for (let seed = 1; seed <= 10; seed++) {
    const { disk, host, file } = fileThatRequiresLog(seed);
    let [epoch, needed] = [0, 0];
    const fill = (path) => {
      while ((host.files.size(path) ?? 0) <= 2 ** 20) needed = file.saveDurably(stateOf(++epoch, 5000));
    };
    fill('nodes.conf.log');
    file.write(stateOf(++epoch)); // the first state in nodes.conf.log2
    file.syncNow();
    fill('nodes.conf.log2');
    disk.freeBytes = 0;
    expect(() => file.write(stateOf(epoch + 1))).toThrow('No space left on device');
    file.onSynced = () => {
      throw new Crash(); // before the checkpoint
    };
    expect(() => host.advance(50)).toThrow(Crash);
    expect(file.syncedUpTo).toBe(needed);
    disk.freeBytes = null;
    disk.losePower();
    expect(epochOn(disk)).toBe(epoch);
  }
});

describe('fsync failures', () => {
  /** Fails the first `times` background fsyncs of `path`. The two log files count as one path. */
  function failing(path: string, times: number) {
    const host = new DiskHost(emptyDisk());
    const { files } = host;
    let left = times;
    for (const name of ['openForAppend', 'overwrite'] as const) {
      const open = files[name].bind(files) as (path: string, how: never) => ReturnType<typeof files.openForAppend>;
      Object.assign(files, {
        [name]: (at: string, how: never) => {
          const log = open(at, how);
          const { syncInBackground } = log;
          return Object.assign(log, {
            syncInBackground: (done: (error: FileError | null) => void) =>
              syncInBackground.call(log, () =>
                done(at.replace(/2$/, '') === path && left-- > 0 ? new FileError('EIO', 'I/O') : null),
              ),
          });
        },
      });
    }
    const file = new NodesFile(host, 'nodes.conf');
    const failures: string[] = [];
    file.onFailed = (reason) => failures.push(reason);
    file.read();
    return { host, file, failures };
  }

  test('after one failed fsync of nodes.conf.log, the state is saved to the other log file', () => {
    const { host, file, failures } = failing('nodes.conf.log', 1);
    const state = file.saveDurably(stateOf(1));
    host.advance(100);
    expect(failures).toEqual([]);
    expect(file.syncedUpTo).toBeGreaterThanOrEqual(state);
  });

  test('after one failed fsync of nodes.conf, the next checkpoint rewrites the file', () => {
    const { host, file, failures } = failing('nodes.conf', 1);
    file.saveDurably(stateOf(1));
    host.advance(100);
    expect(host.files.size('nodes.conf.log'), 'the log is kept after the failure').toBeGreaterThan(0);
    file.tick();
    host.advance(100);
    expect(host.files.size('nodes.conf.log'), 'the retry empties the log').toBe(0);
    expect(failures).toEqual([]);
  });

  test.each(['nodes.conf.log', 'nodes.conf'])('repeated fsync failures on %s stop the node, as in Redis', (path) => {
    const { host, file, failures } = failing(path, 5);
    file.saveDurably(stateOf(1));
    for (let i = 0; i < 20; i++) {
      file.tick();
      host.advance(100);
    }
    expect(failures[0]).toBe('I/O');
  });
});

// ── recovery from the log and from nodes.conf.new ───────────────────────────
const text = (state: SavedCluster): Uint8Array => Buffer.from(formatNodesConf(state));
const renamed = (state: SavedCluster): SavedCluster => ({
  ...state,
  nodes: state.nodes.map((node) => ({ ...node, id: 'f'.repeat(40) })),
});

/** A node that was killed with epoch 7 in its log and epoch 5 in nodes.conf. */
function killed(): DiskHost {
  const host = new DiskHost(emptyDisk());
  const file = new NodesFile(host, 'nodes.conf');
  file.read();
  file.saveDurably(stateOf(5));
  host.advance(100);
  file.write(stateOf(7));
  return host;
}

test('a hand-edited nodes.conf is loaded and nodes.conf.log is discarded', () => {
  const host = killed();
  expect(parseNodesConf(host.files.read('nodes.conf') ?? new Uint8Array(0))).toMatchObject({
    saved: { currentEpoch: 5 },
  });
  host.files.write('nodes.conf', text(stateOf(6)));
  const read = new NodesFile(host, 'nodes.conf').read();
  expect(read).toMatchObject({
    ok: true,
    saved: { currentEpoch: 6 },
    warnings: [expect.stringMatching(/the log is discarded.* edited/)],
  });
  expect(host.files.read('nodes.conf.log')).toBeNull();
});

test('if a power failure leaves outdated records in nodes.conf.log, the warning names that cause', () => {
  const warnings = Array.from({ length: 40 }, (_, seed) => {
    const disk = emptyDisk(seed);
    const host = new DiskHost(disk);
    const file = new NodesFile(host, 'nodes.conf');
    file.read();
    for (const epoch of [1, 2, 3, 4]) file.saveDurably(stateOf(epoch));
    host.advance(100); // the checkpoint truncates the log
    file.write(stateOf(5));
    disk.losePower();
    const read = new NodesFile(new DiskHost(disk), 'nodes.conf').read();
    expect(read?.ok && read.saved.currentEpoch).toBeGreaterThanOrEqual(4);
    return read?.ok ? read.warnings : [];
  });
  expect([...new Set(warnings.flat())]).toEqual([
    'nodes.conf matches no state in its log, so the log is discarded. ' +
      'Either nodes.conf was edited, or a power failure left an outdated log.',
  ]);
});

test.each([3, 40, 200])(
  'if the last %i bytes of nodes.conf.log are missing, NodesFile.read() returns the previous state',
  (missing) => {
    const host = killed();
    const log = host.files.read('nodes.conf.log') ?? new Uint8Array(0);
    host.files.write('nodes.conf.log', log.slice(0, -missing));
    expect(new NodesFile(host, 'nodes.conf').read()).toMatchObject({ saved: { currentEpoch: 5 } });
  },
);

// biome-ignore format: a table
test.each<[string, Uint8Array, number]>([
  ['complete and newer',      text(stateOf(9)),                    9],
  ['older',                   text(stateOf(4)),                    5],
  ['from another node',       text(renamed(stateOf(9))),           5],
  ['truncated',               text(stateOf(9)).slice(0, -3),       5],
  ['missing its last line',   withoutLastLine(text(stateOf(9))),   5],
  ['partly zeroed',           text(stateOf(9)).fill(0, 60, 70),    5],
  ['empty',                   new Uint8Array(0),                   5],
])('recovery loads the latest valid state if nodes.conf.new from an earlier release is %s', (_, tempText, epoch) => {
  const host = new DiskHost(emptyDisk());
  host.files.write('nodes.conf', text(stateOf(5)));
  host.files.write('nodes.conf.new', tempText);
  const read = new NodesFile(host, 'nodes.conf').read();
  expect(read?.ok && read.saved.currentEpoch).toBe(epoch);
  expect(host.files.read('nodes.conf.new')).toBeNull();
  expect(epochOnHost(host)).toBe(epoch);
});

test('a nodes.conf modified after nodes.conf.new takes precedence', () => {
  const host = new DiskHost(emptyDisk());
  host.files.write('nodes.conf', text(stateOf(5)));
  host.files.write('nodes.conf.new', text(stateOf(9)));
  Object.assign(host.files, { modifiedAt: (path: string) => (path === 'nodes.conf' ? 2 : 1) });
  expect(epochOnHost(host)).toBe(5);
});

function epochOnHost(host: DiskHost): number | false | undefined {
  const read = new NodesFile(host, 'nodes.conf').read();
  return read?.ok && read.saved.currentEpoch;
}

function withoutLastLine(bytes: Uint8Array): Uint8Array {
  return bytes.slice(0, bytes.lastIndexOf(0x0a, bytes.length - 2) + 1);
}

test('a missing, empty or corrupt nodes.conf is not restored from nodes.conf.log or nodes.conf.new', () => {
  const host = killed();
  host.files.remove('nodes.conf');
  expect(new NodesFile(host, 'nodes.conf').read()).toBeNull();
  host.files.write('nodes.conf.new', text(stateOf(9)));
  host.files.write('nodes.conf', new Uint8Array(0));
  expect(new NodesFile(host, 'nodes.conf').read()).toBeNull();
  host.files.write('nodes.conf', Buffer.from('nonsense\n'));
  expect(new NodesFile(host, 'nodes.conf').read()).toMatchObject({ ok: false, line: 1 });
});

test.each(['read', 'overwrite'])(
  "an I/O error during the %s of nodes.conf at startup is reported with Redis' log message",
  (step) => {
    const server = new TestNode('cluster-enabled yes', 'save ""');
    const { files, pages } = server.host;
    pages.set('nodes.conf', text(stateOf(1)));
    pages.set('nodes.conf.new', text(stateOf(2)));
    const fail = (): never => {
      throw new FileError('EIO', 'Input/output error');
    };
    Object.assign(files, { [step]: fail });
    expect(server.node.join()).toEqual(["Can't read the cluster state in nodes.conf: Input/output error"]);
  },
);

test('nodes.conf.log is kept when nodes.conf is corrupt, and is used again once nodes.conf is restored', () => {
  const host = killed();
  const before = host.files.read('nodes.conf') ?? new Uint8Array(0);
  host.files.write('nodes.conf', Buffer.from('nonsense\n'));
  expect(new NodesFile(host, 'nodes.conf').read()).toMatchObject({ ok: false, line: 1 });
  host.files.write('nodes.conf', before);
  expect(epochOnHost(host)).toBe(7);
});

test('nodes.conf.log stays in use if the second log file cannot be opened', () => {
  const host = new DiskHost(emptyDisk());
  const file = new NodesFile(host, 'nodes.conf');
  file.read();
  const { openForAppend } = host.files;
  let closed = 0;
  host.files.openForAppend = (path, how) => {
    if (path.endsWith('.log2')) throw new FileError('EMFILE', 'Too many open files');
    const log = openForAppend.call(host.files, path, how);
    const refuse = (name: 'append' | 'truncate') => {
      const done = log[name].bind(log) as (what: never) => never;
      return (what: never) => {
        if (closed > 0) throw new Error(`${name} of a closed file`);
        return done(what);
      };
    };
    return Object.assign(log, { append: refuse('append'), truncate: refuse('truncate'), close: () => void closed++ });
  };
  for (let epoch = 1; epoch <= 60; epoch++) file.write(stateOf(epoch, 5000)); // 27 KB each
  expect(epochOnHost(host)).toBe(60);
});
