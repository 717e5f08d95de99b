/** Does the same to `sextet up` and to Redis. Every write that Redis keeps must be kept, in the same layout. */
import { expect, expectSame } from '../../../support/checks.mjs';
import { followAdvice } from './advice.mjs';
import { isManaged } from './sides.mjs';

const PLAIN_KEYS = 20;

export class Pair {
  /** Each key is written once, so a lost write is a missing key. */
  keys = [];
  flushed = new Set();
  batch = 0;
  tags = [];
  elections = [];
  /** What the user does after the next start. */
  afterStart = [];

  constructor(ours, redis, random, log) {
    Object.assign(this, { ours, redis, random, log });
  }

  /** Waits for both sides even if one fails, so that no server starts after the clean-up. */
  async both(act) {
    const results = await Promise.allSettled([this.ours, this.redis].map(async (side) => await act(side)));
    for (const { status, reason } of results) if (status === 'rejected') throw reason;
    return results.map(({ value }) => value);
  }

  pick(list) {
    return list[Math.floor(this.random() * list.length)];
  }

  get primaries() {
    return this.redis.layout.filter(({ primary, slots }) => !primary && slots.length > 0);
  }

  get replicas() {
    return this.redis.layout.filter(({ primary }) => primary);
  }

  get managed() {
    return [...this.redis.ports.keys()].filter(isManaged).sort();
  }

  /** The start of the keys that were written last. */
  get prefix() {
    return `batch-${this.batch}:`;
  }

  async create(size) {
    await this.both((side) => side.create(Array.from({ length: size }, (_, i) => `node-${i + 1}`)));
    if (this.redis.isCluster) {
      // redis-cli moves the lowest slots of a node, so those need keys.
      const commands = Array.from({ length: 20_000 }, (_, tag) => ['CLUSTER', 'KEYSLOT', String(tag)]);
      this.tags = (await this.redis.ask('node-1', commands)).flatMap((slot, tag) =>
        slot % 5461 < 12 ? `{${tag}}` : [],
      );
    }
    await this.write();
  }

  async settle() {
    await this.both((side) => side.settle());
    expectSame(this.ours.layout, this.redis.layout, 'the layout differs from that of Redis');
  }

  async write() {
    await this.settle();
    this.batch++;
    const keys = [...this.tags, ...Array(PLAIN_KEYS).keys()].map((suffix) => this.prefix + suffix);
    const [ours, theirs] = await this.both((side) => side.keysWithReply(keys, (key) => ['SET', key, 'value'], 'OK'));
    expect(theirs.length > 0, 'Redis has accepted no write');
    expectSame(ours, theirs, 'the accepted writes');
    this.keys.push(...theirs);
    await this.settle();
  }

  async down() {
    this.elections = [];
    await this.both((side) => side.down());
  }

  /** Compares before it follows any advice: a user who ignores the advice must not do worse than with Redis. */
  async up() {
    const [output] = await this.both((side) => (side === this.ours ? side.sextet('up', '--detach') : side.up()));
    await this.compare(output);
    if (this.redis.isCluster) await this.dropMovedSlots();
    for (const act of this.afterStart.splice(0)) await this.both(act);
    await followAdvice(this, output);
    await this.compare(output);
  }

  /**
   * A snapshot can have keys of slots that have moved since. Redis marks those as importing, and redis-cli then refuses
   * to reshard. Its `fix` would choose an owner, on a tie by the order of the node IDs, which differ between the sides.
   */
  async dropMovedSlots() {
    const views = await Promise.all(this.primaries.map(({ name }) => this.redis.call(name, 'CLUSTER', 'NODES')));
    for (const [i, { name }] of this.primaries.entries())
      for (const [, slot] of views[i].matchAll(/\[(\d+)-<-/g)) {
        if (views.join().includes(`[${slot}->-`)) continue;
        const view = await this.ours.call(name, 'CLUSTER', 'NODES');
        // `up` may have taken a replica's newer snapshot, which no longer has these keys.
        const hasKeys = Number(await this.ours.call(name, 'CLUSTER', 'COUNTKEYSINSLOT', slot)) > 0;
        expect(view.includes(`[${slot}-<-`) || !hasKeys, `${name} has keys of slot ${slot}, but does not import it`);
        await this.both(async (side) => {
          for (const key of await side.call(name, 'CLUSTER', 'GETKEYSINSLOT', slot, this.keys.length))
            await side.ask(name, [['ASKING'], ['DEL', key]]);
          await side.call(name, 'CLUSTER', 'SETSLOT', slot, 'STABLE');
        });
      }
  }

  readable(side, keys = this.keys) {
    return side.keysWithReply(keys, (key) => ['GET', key], 'value');
  }

  async compare(output) {
    await this.both((side) => side.settle());
    const [ours, theirs] = await this.both(async (side) => new Set(await this.readable(side)));
    this.log(`of ${this.keys.length} writes, Redis has ${theirs.size} and sextet ${ours.size}`);
    const lost = [...theirs].filter((key) => !ours.has(key));
    expect(lost.length === 0, `${lost.length} writes that Redis keeps are lost, such as ${lost[0]}:\n${output}`);
    const revived = [...ours].filter((key) => this.flushed.has(key) && !theirs.has(key));
    expect(revived.length === 0, `${revived.length} flushed keys are back, such as ${revived[0]}:\n${output}`);
    await this.settle();
  }
}
