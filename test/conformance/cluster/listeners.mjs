/**
 * Pub/sub checks for a mixed cluster of sextet and Redis nodes. Messages must cross the bus in both directions, and
 * shard subscribers must be unsubscribed when their slot moves to another node.
 */
import { expectSame } from '../../support/checks.mjs';
import { Client } from '../../support/client.mjs';
import { decode } from '../../support/resp.mjs';
import { cli } from './nodes.mjs';

class Subscriber {
  #messages = [];

  constructor(client) {
    this.client = client;
  }

  static async at({ port }, ...subscribe) {
    const client = await Client.connect(port);
    await client.call(...subscribe);
    return new Subscriber(client);
  }

  /** Compares all messages so far, in any order. */
  async hears(expected) {
    while (this.#messages.length < expected.length) this.#messages.push((await this.client.read()).join(' '));
    this.#messages.push(...this.client.takeFrames().map((frame) => decode(frame).join(' ')));
    expectSame(this.#messages.toSorted(), expected.toSorted(), 'messages');
  }

  leave() {
    this.client.close();
  }
}

export async function checkPubSub(checks, nodes) {
  const listeners = await Promise.all(nodes.map((node) => Subscriber.at(node, 'SUBSCRIBE', 'news')));
  for (const [i, { name, port }] of nodes.entries())
    await checks.check(`a message published on ${name} reaches subscribers on all six nodes`, async () => {
      expectSame(await cli(port, 'publish', 'news', `${i}`), '1', 'local receivers');
      const expected = Array.from({ length: i + 1 }, (_, k) => `message news ${k}`);
      await Promise.all(listeners.map((listener) => listener.hears(expected)));
    });
  for (const listener of listeners) listener.leave();
}

/** `giveSlot` moves the channel's slot from `from` to `to`. */
export async function checkShardUnsubscribe(checks, from, to, channel, giveSlot) {
  await checks.check(`a shard subscriber on ${from.name} is unsubscribed when its slot moves`, async () => {
    const listener = await Subscriber.at(from, 'SSUBSCRIBE', channel);
    expectSame(await cli(from.port, 'spublish', channel, 'm'), '1', 'receivers');
    await giveSlot();
    await listener.hears([`smessage ${channel} m`, `sunsubscribe ${channel} 0`]);
    const next = await Subscriber.at(to, 'SSUBSCRIBE', channel);
    expectSame(await cli(to.port, 'spublish', channel, 'n'), '1', 'receivers on the new owner');
    await next.hears([`smessage ${channel} n`]);
    for (const one of [listener, next]) one.leave();
  });
}
