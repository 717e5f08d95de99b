/**
 * Connections that listen to channels, and what is proven with them in a cluster of both kinds: messages cross the bus
 * both ways, shard channels keep to their shard, and who listens is sent away when a slot goes to the other kind.
 */
import { Client } from '../../support/client.mjs';
import { decode } from '../../support/resp.mjs';
import { expectSame } from './checks.mjs';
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

export async function hearEachOther(checks, nodes) {
  const listeners = await Promise.all(nodes.map((node) => Subscriber.at(node, 'SUBSCRIBE', 'news')));
  for (const [i, { name, port }] of nodes.entries())
    await checks.check(`what is published at ${name} is heard at all six`, async () => {
      expectSame(await cli(port, 'publish', 'news', `${i}`), '1', 'who heard it there');
      const expected = Array.from({ length: i + 1 }, (_, k) => `message news ${k}`);
      await Promise.all(listeners.map((listener) => listener.hears(expected)));
    });
  for (const listener of listeners) listener.leave();
}

/** `giveSlot` gives the slot of a channel from one node to the other. */
export async function losesItsListeners(checks, from, to, channel, giveSlot) {
  await checks.check(`who listens to a shard channel at ${from.name} is sent away when its slot goes`, async () => {
    const listener = await Subscriber.at(from, 'SSUBSCRIBE', channel);
    expectSame(await cli(from.port, 'spublish', channel, 'm'), '1', 'who heard it');
    await giveSlot();
    await listener.hears([`smessage ${channel} m`, `sunsubscribe ${channel} 0`]);
    const next = await Subscriber.at(to, 'SSUBSCRIBE', channel);
    expectSame(await cli(to.port, 'spublish', channel, 'n'), '1', 'who heard it at the other node');
    await next.hears([`smessage ${channel} n`]);
    for (const one of [listener, next]) one.leave();
  });
}
