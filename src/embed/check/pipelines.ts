/**
 * Finds the pipelines that ioredis' Cluster refuses before it sends them. The protocol does not mark a pipeline, so the
 * commands of one socket read count as one. Concurrent commands can look the same, which is why this is only a note.
 */
import type { Client } from '../../node/client.js';
import type { Request } from '../../resp/request.js';
import type { Key, Occurrence } from './kinds.js';

interface Batch {
  receivedBytes: number;
  first: { readonly command: string; readonly key: Key } | null;
  isReported: boolean;
}

export class Pipelines {
  private readonly batches = new WeakMap<Client, Batch>();

  /** Returns an occurrence for the first command of a batch whose key is in a second slot. */
  follow(client: Client, request: Request, command: string, key: Key | undefined): Occurrence | null {
    const { receivedBytes, libraryName, link } = client;
    let batch = this.batches.get(client);
    // Redis 7.0 has no CLIENT SETINFO. Unlike node-redis and redis-py, ioredis sends command names in lower case.
    const mayBeIoredis =
      libraryName === '' ? batch !== undefined || /^[a-z]/.test(request.text(0)) : /io(redis|valkey)/.test(libraryName);
    if (!mayBeIoredis || link.requiresToken) return null;
    // A request that is larger than the new input began in the previous command's read.
    if (batch === undefined || receivedBytes - batch.receivedBytes >= request.totalBytes()) {
      batch = { receivedBytes, first: null, isReported: false };
      this.batches.set(client, batch);
    }
    batch.receivedBytes = receivedBytes;
    if (key === undefined || batch.isReported) return null;
    batch.first ??= { command, key };
    if (batch.first.key.slot === key.slot) return null;
    batch.isReported = true;
    return { kind: 'pipeline', command: batch.first.command, keys: [batch.first.key, key] };
  }
}
