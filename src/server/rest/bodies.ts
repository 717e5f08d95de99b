/** Reads the bodies of an endpoint's requests within the server's limits. They stay outside the heap until complete. */
import type { IncomingMessage } from 'node:http';
import { canAllocate, hasHeap } from '../../proxy/memory.js';
import { HEAP_FULL } from '../../rest/json-commands.js';
import { Refusal } from '../../rest/refusal.js';
import type { RestBackend } from './backend.js';

/** A body and its commands must each fit into a JavaScript string. */
const MAX_BODY_BYTES = 128 * 1024 * 1024;
/** The body, a decoded and an unescaped argument of two bytes per character, its bytes, and the encoded command. */
const HEAP_COPIES = 7;
const EMPTY: Buffer = Buffer.alloc(0);

export class Bodies {
  private totalBytes = 0;

  constructor(private readonly backend: RestBackend) {}

  /** `done` receives a byte string. It is not called if the client leaves first. */
  read(message: IncomingMessage, onProgress: (length: number) => void, done: (body: string | Refusal) => void): void {
    const { host } = this.backend;
    const { bodyBytes, uploadBytes } = this.backend.limits();
    const limit = Math.min(bodyBytes, MAX_BODY_BYTES);
    if (Number(message.headers['content-length']) > limit) return done(tooLarge(limit));
    let bytes = EMPTY;
    let length = 0;
    let isOver = false;
    const finish = (result?: string | Refusal): void => {
      if (isOver) return;
      isOver = true;
      this.totalBytes -= length;
      bytes = EMPTY;
      if (result !== undefined) done(result);
    };
    message.on('data', (chunk: Buffer) => {
      if (isOver) return;
      const at = length;
      length += chunk.length;
      this.totalBytes += chunk.length;
      if (length > limit) return finish(tooLarge(limit));
      if (at === 0) return void (bytes = chunk);
      if (uploadBytes > 0 && this.totalBytes > uploadBytes)
        return finish(new Refusal('OOM the requests in progress exceed maxmemory-clients'));
      if (length > bytes.length) {
        if (!canAllocate(host, 2 * length)) return finish(new Refusal('OOM there is no memory for the request'));
        bytes = Buffer.concat([bytes], Math.min(limit, 2 * length));
      }
      chunk.copy(bytes, at);
      onProgress(length);
    });
    message.on('end', () =>
      finish(hasHeap(host, length * HEAP_COPIES) ? bytes.toString('latin1', 0, length) : HEAP_FULL),
    );
    message.on('close', () => finish());
  }
}

function tooLarge(limit: number): Refusal {
  return new Refusal(`ERR max request size exceeded. Limit: ${limit} bytes`);
}
