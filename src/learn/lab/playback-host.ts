/**
 * The worker side of the RPC protocol. Forwards each call to the `Playback` instance and returns the result or an error
 * message.
 */
import type { PlaybackOptions } from '../playback/scenario-run.js';
import { Playback } from '../playback/playback.js';
import type { Call, CallResult } from './worker-backend.js';

export class PlaybackHost {
  private playback: Playback | null = null;

  constructor(private readonly options: PlaybackOptions) {}

  handle(call: Call): CallResult {
    try {
      return { id: call.id, result: this.perform(call) };
    } catch (error) {
      return { id: call.id, problem: error instanceof Error ? error.message : String(error) };
    }
  }

  private perform(call: Call): unknown {
    if (call.method === 'open') {
      this.playback = new Playback(...call.args, this.options);
      return undefined;
    }
    if (this.playback === null) throw new Error('no run is open');
    switch (call.method) {
      case 'view':
        return this.playback.view(...call.args);
      case 'next':
        return this.playback.next(...call.args);
      case 'act':
        return this.playback.act(...call.args);
      case 'packet':
        return this.playback.packet(...call.args);
      case 'ask':
        return this.playback.ask(...call.args);
      case 'checksum':
        return this.playback.checksum(...call.args);
    }
  }
}
