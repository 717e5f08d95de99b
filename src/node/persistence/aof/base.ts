/**
 * Chooses the format of an AOF base file: RDB, or commands (aof-use-rdb-preamble no).
 *
 * The directive can be changed during a rewrite, so the caller must save the result and use it later to choose the file
 * extension.
 */
import { AofWriter } from '../../../persistence/aof/aof-writer.js';
import { tempBaseName } from '../../../persistence/aof/manifest.js';
import type { Node } from '../../node.js';
import { baseAux, writerFor } from '../rdb-file.js';
import type { SnapshotFileOptions } from '../snapshot-file.js';

export function baseFormat({ config }: Node): 'rdb' | 'aof' {
  return config.aofUseRdbPreamble ? 'rdb' : 'aof';
}

export function baseFileOptions(node: Node): SnapshotFileOptions {
  const { config, host } = node;
  const seconds = config.aofTimestampEnabled ? Math.floor(host.wallMs() / 1000) : null;
  const writer = config.aofUseRdbPreamble ? writerFor(node) : new AofWriter(seconds);
  return {
    writer,
    aux: () => baseAux(node),
    nameOf: tempBaseName,
    replaces: node.storage.aof.directory.basePath,
    syncsIncrementally: config.aofRewriteIncrementalFsync,
  };
}
