/** Writes a few keys that a program holds as DUMP payloads into a backup, which `sextet restore` loads. */
import { createHash } from 'node:crypto';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { OPCODE } from '../persistence/rdb-layout.js';
import { writeFiles } from '../system/durable-files.js';
import { rdbMagic } from '../client/server-format.js';
import type { Manifest } from './backup.js';
import { type Entry, lengthBytes, rdbRecordOf, valueOfPayload } from './value.js';

type DumpedKey = Omit<Entry, 'value'> & { readonly payload: Buffer };

/** A simulated host has this method, so that a run writes no real file. */
export interface KeySaver {
  saveKeys(keys: readonly DumpedKey[], source: string): Promise<string>;
}

const FOOTER_BYTES = 10;
/** A checksum of zero turns the check off. The manifest has a SHA-256 instead. */
const END = Buffer.from([OPCODE.EOF, 0, 0, 0, 0, 0, 0, 0, 0]);

/** Returns the new directory. It is in the working directory or, if that is not writable, in the temporary one. */
export async function saveKeys(keys: readonly DumpedKey[], source: string): Promise<string> {
  const rdbVersion = keys[0]?.payload.subarray(-FOOTER_BYTES).readUInt16LE() ?? 0;
  const format = { name: `RDB version ${rdbVersion}`, rdbVersion };
  const records = keys.flatMap((one) => [
    Buffer.from([OPCODE.SELECTDB]),
    lengthBytes(one.database),
    ...rdbRecordOf({ ...one, value: valueOfPayload(one.payload) }),
  ]);
  const content = Buffer.concat([Buffer.from(rdbMagic(format)), ...records, END]);
  const sha256 = createHash('sha256').update(content).digest('hex');
  const file = { name: 'keys.rdb', bytes: content.length, sha256, keys: keys.length };
  const createdAt = new Date().toISOString();
  const manifest: Manifest = { version: 1, createdAt, source, server: format.name, files: [file] };
  const writeIn = async (parent: string): Promise<string> => {
    const directory = resolve(parent, `sextet-keys-${createdAt.replace(/\D/g, '')}-${sha256.slice(0, 8)}`);
    await writeFiles([
      { path: join(directory, file.name), content, isShared: true },
      { path: join(directory, 'manifest.json'), content: `${JSON.stringify(manifest, null, 2)}\n`, isShared: true },
    ]);
    return directory;
  };
  return writeIn('.').catch(() => writeIn(tmpdir()));
}
