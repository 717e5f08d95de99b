/**
 * A client without a network: commands that the program itself gives to a node, and their replies.
 * It is the only one that needs no port, and that no broken network holds up.
 */
import type { Client, Connection } from '../../node/connections/client.js';
import type { Node } from '../../node/node.js';
import { encodeRequest, type Reply as RawReply, ReplyError, ReplyReader } from '../../resp/reply-reader.js';
import { TestError } from '../error.js';
import { plain } from '../plain.js';
import type { Reply } from '../public.js';
import type { Word } from '../server.js';

interface Waiting {
  resolve(reply: RawReply): void;
  reject(error: Error): void;
}

export class InnerClient implements Connection {
  readonly kind = 'tcp';
  readonly remote = '127.0.0.1:0';
  readonly local: string;
  readonly descriptor = -1;
  readonly unsentBytes = 0;
  /** Called with what answers no command: the lines of MONITOR. */
  onMessage: (message: Reply) => void = () => {};
  private readonly client: Client | null;
  /** The last word of the server where it did not take us in. */
  private refusal = 'the connection was closed';
  private readonly waiting: Waiting[] = [];
  private readonly reader = new ReplyReader({
    onReply: (reply) => this.heard(reply),
    onGarbage: (reason) => this.lose(`the reply is no RESP2: ${reason}`),
  });

  /** `whenAwake` runs what is said once the node listens. */
  constructor(
    private readonly node: Node,
    private readonly whenAwake: (run: () => void) => void,
  ) {
    const { port, requirepass } = node.config;
    this.local = `127.0.0.1:${port}`;
    this.client = node.accept(this);
    // Where that fails, each command says so.
    if (requirepass !== '') this.say(['AUTH', Buffer.from(requirepass, 'latin1')]).catch(() => {});
  }

  /** True if it was turned away, or thrown out. */
  get isGone(): boolean {
    return this.client === null || this.client.gone;
  }

  say(words: readonly Word[]): Promise<RawReply> {
    const { client, node } = this;
    return new Promise((resolve, reject) => {
      if (client === null || client.gone) return reject(new TestError(this.refusal));
      this.waiting.push({ resolve, reject });
      const bytes = encodeRequest(words.map((word) => (typeof word === 'number' ? String(word) : word)));
      const { shared } = node.requestHandler;
      this.whenAwake(() => {
        for (let at = 0; at < bytes.length; at += shared.length) node.received(client, bytes.copy(shared, 0, at));
      });
    });
  }

  write(bytes: Buffer): void {
    this.reader.feed(Buffer.from(bytes)); // the node uses its buffer again
  }

  private heard(reply: RawReply): void {
    const first = this.waiting.shift();
    if (first === undefined && reply instanceof ReplyError) this.refusal = reply.text;
    else if (first === undefined) this.onMessage(plain(reply));
    else if (reply instanceof ReplyError) first.reject(new TestError(reply.text));
    else first.resolve(reply);
  }

  queuedBytes(): number {
    return 0;
  }

  end(): void {
    this.lose('the connection was closed');
  }

  close(): void {
    this.end();
  }

  lose(reason: string): void {
    for (const { reject } of this.waiting.splice(0)) reject(new TestError(reason));
  }
}
