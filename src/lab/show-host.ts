/** The worker side of the RPC: runs each call on the playback and returns its result or its error message. */
import type { Props } from '../sim/playback/play.js';
import { Show } from '../sim/playback/show.js';
import type { Call, Outcome } from './worker-spectacle.js';

export class ShowHost {
  private show: Show | null = null;

  constructor(private readonly props: Props) {}

  answer(call: Call): Outcome {
    try {
      return { id: call.id, result: this.perform(call) };
    } catch (error) {
      return { id: call.id, problem: error instanceof Error ? error.message : String(error) };
    }
  }

  private perform(call: Call): unknown {
    if (call.method === 'open') {
      this.show = new Show(...call.args, this.props);
      return undefined;
    }
    if (this.show === null) throw new Error('no run is open');
    switch (call.method) {
      case 'look':
        return this.show.look(...call.args);
      case 'next':
        return this.show.next(...call.args);
      case 'act':
        return this.show.act(...call.args);
      case 'packet':
        return this.show.packet(...call.args);
      case 'ask':
        return this.show.ask(...call.args);
      case 'checksum':
        return this.show.checksum(...call.args);
    }
  }
}
