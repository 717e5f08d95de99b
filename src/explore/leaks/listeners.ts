/**
 * Counts the listeners of the emitters that Node.js warns about. A library that unsubscribes but leaves its `message`
 * listener on a shared client leaks nothing that the server can see.
 */
import type { EventEmitter } from 'node:events';
import { byteString } from '../../base/text.js';
import type { Usage } from './usage.js';

interface ListenerWarning extends Error {
  readonly emitter?: EventEmitter;
  readonly type?: string | symbol;
}

export class ListenerWatch {
  /** Only the first emitter of each event counts. One emitter per run, with many listeners each, is no leak. */
  private readonly emitters = new Map<string | symbol, EventEmitter>();

  constructor() {
    process.on('warning', this.onWarning);
  }

  private readonly onWarning = ({ name, emitter, type }: ListenerWarning): void => {
    if (name === 'MaxListenersExceededWarning' && emitter && type && !this.emitters.has(type))
      this.emitters.set(type, emitter);
  };

  addTo(usage: Usage): void {
    for (const [type, emitter] of this.emitters)
      usage.add('listeners', byteString(String(type)), emitter.listenerCount(type));
  }

  close(): void {
    process.off('warning', this.onWarning);
  }
}
