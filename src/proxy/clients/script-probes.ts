/**
 * Sends a script between two probes, where it cannot have an envelope. A probe is an empty script with the same first
 * key, so the node redirects it whenever it would redirect the script. Most users who run scripts may send it.
 *
 * If all three get the same MOVED or ASK, the redirect is the node's. To run the script, the node would have to regain
 * the slot after the first probe and give it away again before the second. Other errors prove nothing: a script that
 * deletes a key can itself cause the second TRYAGAIN.
 */
import { copyOf } from '../../base/bytes.js';
import { IGNORE_REPLY, type Link, type Receiver } from '../backend/link.js';
import type { Call } from './call.js';

const EMPTY_SCRIPT = '-- sextet proxy: slot check';
const FIRST_KEY = 3;
const LF = 10;

/** Receives the first two replies. The call itself receives the reply to the second probe. */
export class ScriptProbes implements Receiver {
  private readonly replies: Buffer[] = [];
  private readonly probe: readonly string[];

  constructor(
    private readonly call: Call,
    private readonly link: Link,
  ) {
    this.probe = ['EVAL', EMPTY_SCRIPT, '1', argumentOf(call.bytes, FIRST_KEY)];
  }

  sendFirst(): void {
    this.sendProbe(this);
  }

  sendRest(): void {
    const { call, link } = this;
    link.write(call.bytes, call.view, call.length);
    link.expect(this);
    this.sendProbe(call);
  }

  private sendProbe(waiting: Receiver): void {
    if (this.call.wasAsking) this.link.send(['ASKING'], IGNORE_REPLY);
    this.link.send(this.probe, waiting);
  }

  get ownReply(): Buffer {
    return this.replies[1];
  }

  /** True if both probes got the same reply as the script. */
  agreeWith(lastReply: Uint8Array): boolean {
    return this.replies.every((reply) => reply.equals(lastReply));
  }

  onReply(bytes: Uint8Array, _view: DataView, start: number, end: number): void {
    this.replies.push(copyOf(bytes, start, end - start));
  }

  onFailure(): void {}

  onOversizedReply(): void {
    this.call.onOversizedReply();
  }
}

/** Reads one argument of an encoded request, without decoding the others. */
function argumentOf(request: Buffer, index: number): string {
  for (let i = 0, at = request.indexOf(LF) + 1; ; i++) {
    const start = request.indexOf(LF, at) + 1;
    const end = start + Number(request.toString('latin1', at + 1, start));
    if (i === index) return request.toString('latin1', start, end);
    at = end + 2;
  }
}
