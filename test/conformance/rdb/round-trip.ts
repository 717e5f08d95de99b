/**
 * Checks the RDB codec against Redis. Each server must load the other's files with the same DEBUG DIGEST, and
 * redis-check-rdb must accept sextet's files.
 *
 *   npx tsx test/conformance/rdb/round-trip.ts [rounds] [first seed]
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { RdbLoader } from '../../../src/persistence/rdb-reader.js';
import { RdbWriter } from '../../../src/persistence/rdb-writer.js';
import { eachKey } from '../../../src/keyspace/scan.js';
import { seeded } from '../../golden/seeded.mjs';
import { Checks } from '../../support/checks.mjs';
import { CommandRunner } from '../../support/command-runner.js';
import { checkRdb, removeDir, randomCommands, makeTempDir, withRealServer } from './real.js';

const rounds = Number(process.argv[2] ?? 5);
const firstSeed = Number(process.argv[3] ?? 1);

function loadFile(bytes: Uint8Array, random: () => number): CommandRunner {
  const server = new CommandRunner();
  server.engine.observer = null;
  server.now = Date.now();
  const loader = new RdbLoader(server.engine, { checksum: true, now: server.now, isPrimary: true });
  let at = 0;
  for (;;) {
    const n = random() < 0.3 ? 1 + Math.floor(random() * 10) : 1 + Math.floor(random() * 50_000);
    // The chunk is overwritten afterwards, to detect a loader that keeps a reference to it.
    const piece = Uint8Array.from(bytes.subarray(at, at + n));
    const fed = loader.feed(piece);
    piece.fill(0xaa);
    if (fed.kind === 'broken') throw new Error(fed.reason);
    if (fed.kind === 'done') return server;
    at += n;
    if (at >= bytes.length) throw new Error('the file is truncated');
  }
}

function writeFile(server: CommandRunner, compress: boolean, inPieces: boolean): Uint8Array {
  const writer = new RdbWriter({ compress, checksum: true, usage: 'none' });
  const parts: Uint8Array[] = [];
  writer.begin([
    ['redis-ver', '7.0.15'],
    ['redis-bits', '64'],
  ]);
  for (let i = 0; i < server.engine.databaseCount; i++) {
    const db = server.engine.database(i);
    if (db.size === 0) continue;
    writer.selectDatabase(i, db.size, db.volatileCount);
    eachKey(db, (e) => {
      if (inPieces) {
        const pieces = writer.startEntry(db, e);
        while (!pieces.writeChunk(1000)) parts.push(writer.take());
      } else writer.entry(db, e);
      if (writer.pendingBytes > 100_000) parts.push(writer.take());
    });
  }
  writer.end();
  parts.push(writer.take());
  return Buffer.concat(parts);
}

const text = (reply: Buffer): string => reply.toString('latin1').trim();

const checks = new Checks();

function compare(what: string, seed: number, ours: string, theirs: string): void {
  checks.count(ours === theirs);
  if (ours !== theirs) console.log(`seed ${seed}: ${what}: ${ours} here, ${theirs} there`);
}

for (let seed = firstSeed; seed < firstSeed + rounds; seed++) {
  const random = seeded(seed);
  const commands = randomCommands(random, 150, Date.now());
  const dir = makeTempDir();
  const file = join(dir, 'dump.rdb');
  const compress = seed % 2 === 0 ? 'yes' : 'no';
  const expected = await withRealServer(
    dir,
    async (server) => {
      await server.askAll(commands);
      await server.ask('SAVE');
      return text(await server.ask('DEBUG', 'DIGEST'));
    },
    '--rdbcompression',
    compress,
  );
  const theirs = readFileSync(file);
  const loaded = loadFile(theirs, random);
  compare('digest of the file written by Redis', seed, text(loaded.runBytes(['DEBUG', 'DIGEST'])), expected);

  const built = new CommandRunner();
  built.engine.observer = null;
  built.now = Date.now();
  for (const command of commands) built.runBytes(command);
  compare('digest of the same commands', seed, text(built.runBytes(['DEBUG', 'DIGEST'])), expected);

  for (const server of [loaded, built]) {
    const ours = writeFile(server, compress === 'yes', seed % 3 === 0);
    writeFileSync(file, ours);
    compare('redis-check-rdb', seed, checkRdb(file), '');
    const digest = await withRealServer(dir, async (real) => text(await real.ask('DEBUG', 'DIGEST')));
    compare('digest of the file written by sextet', seed, expected, digest);
    console.log(`seed ${seed}: ${theirs.length} bytes of theirs, ${ours.length} of ours, digest ${digest}`);
  }
  removeDir(dir);
}
checks.printSummary();
