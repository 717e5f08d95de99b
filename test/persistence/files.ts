/** RDB test helpers: golden files from redis-server (test/golden/rdb), handwritten files, and saving a keyspace. */
import { readFileSync } from 'node:fs';
import { splitArguments } from '../../src/base/quoting.js';
import { eachKey } from '../../src/keyspace/scan.js';
import type { KeyWriter } from '../../src/persistence/key-writer.js';
import type { FeedResult, LoadOptions } from '../../src/persistence/load-types.js';
import { RdbLoader } from '../../src/persistence/rdb-reader.js';
import { RdbWriter } from '../../src/persistence/rdb-writer.js';
import { CommandRunner } from '../support/command-runner.js';

export const NOW = 1_700_000_000_000;

const golden = (name: string): Buffer => readFileSync(new URL(`../golden/rdb/${name}`, import.meta.url));

export function goldenFile(name: string): { bytes: Buffer; digest: string } {
  const lines = golden('digests.txt').toString().split('\n');
  const digest = lines.find((line) => line.startsWith(`${name} `))?.split(' ')[1];
  return { bytes: golden(name), digest: `+${digest}\r\n` };
}

/** A server that has run the commands from which the golden files were recorded. */
export function goldenServer(): CommandRunner {
  const server = quietServer();
  for (const line of golden('commands.txt').toString().split('\n')) {
    if (line !== '' && !line.startsWith('#')) server.run(...(splitArguments(Buffer.from(line)) ?? []));
  }
  return server;
}

export function quietServer(): CommandRunner {
  const server = new CommandRunner();
  server.engine.observer = null;
  return server;
}

export interface Loading {
  readonly server: CommandRunner;
  readonly loader: RdbLoader;
}

/** Creates a loader for a new server, or for the given one after flushing it. */
export function startLoading(options: Partial<LoadOptions> = {}, server = quietServer()): Loading {
  server.run('FLUSHALL');
  return { server, loader: new RdbLoader(server.engine, { checksum: true, isPrimary: true, now: NOW, ...options }) };
}

/** Feeds chunks of `size` bytes, overwriting each afterwards to check that the loader keeps no reference to it. */
export function feedAll(loader: RdbLoader, bytes: Uint8Array, size: number): FeedResult {
  let fed: FeedResult = { kind: 'more' };
  for (let at = 0; at < bytes.length && fed.kind === 'more'; at += size) {
    const piece = Uint8Array.from(bytes.subarray(at, at + size));
    fed = loader.feed(piece);
    piece.fill(0xaa);
  }
  return fed;
}

/** Wraps bytes in a version 10 RDB file without a checksum. */
export function handMade(...parts: (string | number[])[]): Buffer {
  const bytes = parts.map((part) => Buffer.from(part as string, 'latin1'));
  return Buffer.concat([Buffer.from('REDIS0010'), ...bytes, Buffer.from([255, 0, 0, 0, 0, 0, 0, 0, 0])]);
}

/** Serializes a server's dataset as an RDB file. */
export function fileOf(server: CommandRunner, pieceBytes: number): Uint8Array {
  const writer = new RdbWriter({ compress: true, checksum: true, usage: 'none' });
  return writtenBy(writer, server, pieceBytes, [['redis-ver', '7.0.15']]);
}

/** Serializes a server's dataset with the given writer. */
export function writtenBy(
  writer: KeyWriter,
  { engine }: CommandRunner,
  pieceBytes: number,
  aux: readonly (readonly [name: string, value: string])[] = [],
): Buffer {
  const parts: Uint8Array[] = [];
  writer.begin(aux);
  for (let i = 0; i < engine.databaseCount; i++) {
    const db = engine.database(i);
    if (db.size === 0) continue;
    writer.selectDatabase(i, db.size, db.volatileCount);
    eachKey(db, (e) => {
      const pieces = writer.startEntry(db, e);
      while (!pieces.writeChunk(pieceBytes)) parts.push(writer.take());
    });
  }
  writer.end();
  return Buffer.concat([...parts, writer.take()]);
}

/** A file of RediSearch without a checksum, with the first letter of each aux record's type changed. */
export function fileOfUnknownModule(): Buffer {
  const hex = goldenFile('search-aux.rdb').bytes.toString('hex');
  return Buffer.from(hex.replaceAll('f781b1', 'f781b5').replaceAll('f7817e', 'f78182'), 'hex');
}
