/**
 * Sends a script between MULTI and EXEC. A script can return any error, including MOVED or TRYAGAIN, after it has
 * written. Only the position of an error in a transaction shows whether the script has run:
 *
 *   MULTI   EVAL     EXEC
 *   OK      QUEUED   [result]    It ran. The result may be any error.
 *   OK      error    EXECABORT   It did not run.
 *   OK      QUEUED   error       The node refused EXEC, as after a slot has moved.
 *   error   result   error       The node refused MULTI, so the script was on its own.
 *
 * HOT path (benchmark: proxy). A call keeps its envelope.
 */
import { copyOf, viewOf } from '../../base/bytes.js';
import type { Link, Receiver } from '../backend/link.js';
import { bulks, bytesOf, ERROR_TYPE } from '../frames.js';
import type { Call } from './call.js';

const [MULTI, EXEC] = [bytesOf(bulks(['MULTI'])), bytesOf(bulks(['EXEC']))];
const [MULTI_VIEW, EXEC_VIEW] = [viewOf(MULTI), viewOf(EXEC)];

/** The bytes before the script's result in the reply to EXEC. */
export const RESULT_OFFSET = '*1\r\n'.length;

/** Receives the first two replies. The call itself receives the reply to EXEC. */
export class ScriptEnvelope implements Receiver {
  /** The error that MULTI got. */
  refusal: Buffer | null = null;
  /** The reply to the script's command, unless that is QUEUED. */
  ownReply: Buffer | null = null;
  private replies = 0;

  constructor(private readonly call: Call) {}

  send(link: Link): void {
    const { call } = this;
    this.refusal = this.ownReply = null;
    this.replies = 0;
    link.write(MULTI, MULTI_VIEW, MULTI.length);
    link.expect(this);
    link.write(call.bytes, call.view, call.length);
    link.expect(this);
    link.write(EXEC, EXEC_VIEW, EXEC.length);
    link.expect(call);
  }

  onReply(bytes: Uint8Array, _view: DataView, start: number, end: number): void {
    const isFirst = this.replies++ === 0;
    if (bytes[start] !== ERROR_TYPE && this.refusal === null) return;
    if (isFirst) this.refusal = copyOf(bytes, start, end - start);
    else this.ownReply = copyOf(bytes, start, end - start);
  }

  onFailure(): void {}

  onOversizedReply(): void {
    this.call.onOversizedReply();
  }
}
