/**
 * The worker's half of the bridge: calls in, outcomes out. An error in a call is its outcome, in words; the show goes
 * on as it was.
 */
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
    if (this.show === null) throw new Error('there is no run yet: open one');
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
