/**
 * Runs stream consumer groups while primaries are replaced, and checks that no entry is lost or processed twice.
 *
 *    node test/conformance/cluster/failovers/workers.mjs [--seconds 20] [--seed 1] [--how kill|failover]
 *                                                        [--server real]
 *
 *    a producer ──XADD──▶ stream ──XREADGROUP──▶ ten consumers of one group ──XACK──▶
 *
 * Each shard has two streams, and WAIT 1 follows every XADD and XACK. A replicated entry must survive and be processed.
 * An entry whose XACK was replicated must never be delivered again. After a reconnect, a consumer first reads its
 * pending entries, as a restarted worker would.
 *
 * For `--seconds`, primaries are killed or failed over in turn, and each one rejoins. Ends with `N passed, N failed`.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { needPrograms } from '../../../../scripts/apt.mjs';
import { Checks, expect } from '../../../support/checks.mjs';
import { stopAll } from '../../../support/launcher.mjs';
import { until } from '../../../support/until.mjs';
import { finish } from '../../../support/harness.mjs';
import { endOn } from '../../../support/suites.mjs';
import { wholeNumber } from '../../../support/slice.mjs';
import { withTempDir } from '../nodes.mjs';
import { RETRY_MS, Shards, SlotConnection } from './shards.mjs';

const NODE_TIMEOUT_MS = 2000;
const STREAMS_PER_SHARD = 2;
const CONSUMERS = 10;
const GROUP = 'workers';
/** The COUNT of each XREADGROUP. */
const BATCH = 10;
const BLOCK_MS = 1000;
const WAIT_MS = 1000;
const WORKED_OFF_LIMIT_MS = 60_000;
const PAGE = 1000;

const { values: options } = parseArgs({
  options: {
    seconds: { type: 'string', default: '20' },
    seed: { type: 'string', default: '1' },
    how: { type: 'string', default: 'kill' },
    server: { type: 'string', default: 'ours' },
  },
});

const fieldOf = (reply, name) => reply[reply.indexOf(name) + 1];

/** One stream, with the history of its entries by ID. */
class Stream {
  /** The replicated entries and their values. */
  added = new Map();
  delivered = new Set();
  /** The time at which WAIT confirmed each entry's XACK. */
  doneAt = new Map();
  lost = [];
  missed = [];
  repeated = [];

  constructor(nodes, tag, slot) {
    Object.assign(this, { nodes, key: `{${tag}}:jobs`, slot, way: new SlotConnection(nodes, slot) });
  }

  async createGroup() {
    await write(await this.way.line(), 'XGROUP', 'CREATE', this.key, GROUP, '$', 'MKSTREAM');
    this.way.end(); // the slot owner will change
  }

  async ask(...words) {
    const reply = await (await this.way.line()).tryCall(...words);
    if (reply instanceof Error) throw reply;
    return reply;
  }

  /** Records a delivery. An entry that was confirmed as acknowledged before the request must not be delivered. */
  noteDelivered(ids, askedAt) {
    for (const id of ids) {
      this.delivered.add(id);
      if (this.doneAt.get(id) < askedAt) this.repeated.push(`${this.key} ${id}`);
    }
  }

  /** Whether all entries have been delivered and acknowledged. */
  async isWorkedOff() {
    const [group] = await this.ask('XINFO', 'GROUPS', this.key);
    const stream = await this.ask('XINFO', 'STREAM', this.key);
    const isAtEnd = fieldOf(group, 'last-delivered-id') === fieldOf(stream, 'last-generated-id');
    return isAtEnd && fieldOf(group, 'pending') === 0;
  }

  /** Compares the recorded history with the contents of the stream. */
  async audit() {
    const found = new Map();
    for (let from = '-', size = PAGE; size === PAGE; from = `(${[...found.keys()].at(-1)}`) {
      const page = await this.ask('XRANGE', this.key, from, '+', 'COUNT', PAGE);
      for (const [id, [, value]] of page) found.set(id, value);
      size = page.length;
    }
    for (const [id, value] of this.added) if (found.get(id) !== value) this.lost.push(`${this.key} ${id}`);
    for (const id of found.keys()) if (!this.delivered.has(id)) this.missed.push(`${this.key} ${id}`);
  }
}

/** Repeats a step and reconnects after errors. `end` lets the current step finish. */
class Worker {
  #isOver = false;

  constructor({ nodes, slot }, step) {
    this.way = new SlotConnection(nodes, slot);
    this.done = this.#work(step);
  }

  async #work(step) {
    while (!this.#isOver)
      try {
        await step(await this.way.line());
      } catch {
        this.way.end();
        await sleep(RETRY_MS);
      }
    this.way.end();
  }

  end() {
    this.#isOver = true;
    return this.done;
  }
}

/** Sends a write and WAIT. Returns the reply and whether the replica has the write. */
async function write(line, ...words) {
  const [reply, copies] = await Promise.all([line.tryCall(...words), line.tryCall('WAIT', 1, WAIT_MS)]);
  if (reply instanceof Error) throw reply;
  return [reply, copies >= 1];
}

function produce(stream) {
  let n = 0;
  return new Worker(stream, async (line) => {
    const value = String(n++);
    const [id, isSafe] = await write(line, 'XADD', stream.key, '*', 'n', value);
    if (isSafe) stream.added.set(id, value);
  });
}

function consume(stream, name) {
  /** The connection on which this consumer last saw that it has no pending entries. */
  let clear = null;
  return new Worker(stream, async (line) => {
    const from = clear === line ? '>' : '0';
    const askedAt = performance.now();
    const how = ['GROUP', GROUP, name, 'COUNT', BATCH, 'BLOCK', BLOCK_MS];
    const reply = await line.tryCall('XREADGROUP', ...how, 'STREAMS', stream.key, from);
    if (reply instanceof Error) throw reply;
    const ids = (reply?.[0][1] ?? []).map(([id]) => id);
    if (ids.length === 0) {
      clear = line;
      return;
    }
    stream.noteDelivered(ids, askedAt);
    const [count, isSafe] = await write(line, 'XACK', stream.key, GROUP, ...ids);
    if (count !== ids.length) stream.repeated.push(`${stream.key} ${ids}: XACK found ${count}`);
    if (isSafe) for (const id of ids) stream.doneAt.set(id, performance.now());
  });
}

/** Replaces the primary of each shard in turn. The seed picks the first. */
async function replacePrimaries(shards, streams) {
  const endAt = performance.now() + wholeNumber(options.seconds) * 1000;
  let count = 0;
  while (performance.now() < endAt) {
    const change = await shards.takeOver(
      streams[(wholeNumber(options.seed) + count++) % streams.length].slot,
      options.how === 'kill',
    );
    await shards.comeBack(change);
  }
  return `${options.how}, ${count} times`;
}

async function runChecks(checks, folder) {
  const shards = await Shards.start(options.server, folder, NODE_TIMEOUT_MS);
  const tags = await shards.tags(STREAMS_PER_SHARD);
  const streams = tags.map(([tag, slot]) => new Stream(shards.nodes, tag, slot));
  for (const stream of streams) await stream.createGroup();
  const producers = streams.map(produce);
  const consumers = streams.flatMap((stream) => Array.from({ length: CONSUMERS }, (_, i) => consume(stream, `c${i}`)));
  await until(() => streams.every((stream) => stream.doneAt.size > 0));
  if (!(await checks.check('primaries are replaced and rejoin', () => replacePrimaries(shards, streams)))) return;
  await Promise.all(producers.map((producer) => producer.end()));
  await checks.check('all entries are eventually processed', async () => {
    for (const stream of streams) await until(() => stream.isWorkedOff(), { timeoutMs: WORKED_OFF_LIMIT_MS });
  });
  await Promise.all(consumers.map((consumer) => consumer.end()));
  for (const stream of streams) await stream.audit();
  const expectNone = (faults, history) => () => {
    const found = streams.flatMap((stream) => stream[faults]);
    expect(found.length === 0, `${found.length} ${faults}\n${found.join('\n')}`);
    const counts = streams.map((stream) => stream[history].size);
    expect(Math.min(...counts) > 0, `a stream had no work: ${counts}`);
    return `${counts.reduce((a, b) => a + b)} in ${counts.length} streams`;
  };
  await checks.check('every replicated entry survives', expectNone('lost', 'added'));
  await checks.check('every surviving entry was delivered', expectNone('missed', 'delivered'));
  await checks.check('no entry is redelivered after its XACK was replicated', expectNone('repeated', 'doneAt'));
}

endOn(['SIGINT', 'SIGTERM'], stopAll);
await finish(async () => {
  needPrograms('redis-server', 'redis-cli');
  const checks = new Checks();
  await withTempDir((folder) => runChecks(checks, folder));
  checks.printSummary();
}, stopAll);
process.exit();
