/**
 * Runs many failovers on a cluster of six processes under write load, and checks every acknowledged write.
 *
 *    node test/conformance/cluster/failovers/rounds.mjs [--rounds 200] [--how kill|failover] [--server real]
 *                                                       [--seed 1] [--tls] [--users]
 *
 *    kill       Sends SIGKILL to a primary while each shard has a writer that sends SET and WAIT 1. Writes that WAIT
 *               confirmed must survive. Measures the time until all survivors report `ok` and the new slot owner.
 *               The node is then restarted and must sync as a replica.
 *    failover   Sends CLUSTER FAILOVER to the replica, with writers that do not use WAIT. No acknowledged write may
 *               be lost. Primaries vote once per two node timeouts for replicas of the same primary, so the test
 *               waits that long before it replaces a node again.
 *
 * The seed picks the shard of each round. Each round counts as a case, and so does the final check of all writes.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { seeded } from '../../../golden/seeded.mjs';
import { printSummary } from '../../../support/checks.mjs';
import { stopAll } from '../../../support/launcher.mjs';
import { until } from '../../../support/until.mjs';
import { wholeNumber } from '../../../support/slice.mjs';
import { encryptAll } from '../../../support/tls.mjs';
import { connectClient, limitAll } from '../../../support/users.mjs';
import { withTempDir } from '../nodes.mjs';
import { RETRY_MS, Shards, SlotConnection } from './shards.mjs';

const NODE_TIMEOUT_MS = 2000;
const WAIT_MS = 1000;
/** The number of keys per MGET when the writes are verified. */
const CHECK_BATCH = 500;

const { values: options } = parseArgs({
  options: {
    rounds: { type: 'string', default: '200' },
    seed: { type: 'string', default: '1' },
    how: { type: 'string', default: 'kill' },
    server: { type: 'string', default: 'ours' },
    timeout: { type: 'string', default: String(NODE_TIMEOUT_MS) },
    tls: { type: 'boolean', default: false },
    users: { type: 'boolean', default: false },
  },
});
const isKill = options.how === 'kill';
if (options.tls) await encryptAll();
if (options.users) limitAll();

/** Writes continuously to one shard, follows failovers, and records the acknowledged writes. */
class Writer {
  constructor(nodes, tag, slot) {
    Object.assign(this, { way: new SlotConnection(nodes, slot), tag, slot, next: 0, isOver: false });
    this.acknowledged = []; // writes that got an OK reply
    this.confirmed = new Set(); // writes that WAIT confirmed on the replica
    this.done = this.work();
  }

  key(n) {
    return `{${this.tag}}:${n}`;
  }

  async work() {
    while (!this.isOver) {
      try {
        const line = await this.way.line();
        const n = this.next++;
        const [reply, copies] = await Promise.all([
          line.tryCall('SET', this.key(n), n),
          isKill ? line.tryCall('WAIT', 1, WAIT_MS) : 0,
        ]);
        if (reply !== 'OK') {
          line.close();
          await sleep(RETRY_MS);
          continue;
        }
        this.acknowledged.push(n);
        if (isKill && copies >= 1) this.confirmed.add(n);
      } catch {
        await sleep(RETRY_MS);
      }
    }
    this.way.end();
  }

  /** Waits for one more write that must survive a failover, so that a round has something to lose. */
  untilSafeWrite() {
    const count = () => (isKill ? this.confirmed.size : this.acknowledged.length);
    const before = count();
    return until(() => count() > before);
  }

  /** Counts the lost writes from number `from` on, as [writes that had to survive, other writes]. */
  async missing(port, from) {
    const line = connectClient(port);
    const lost = [0, 0];
    const numbers = this.acknowledged.filter((n) => n >= from);
    for (let at = 0; at < numbers.length; at += CHECK_BATCH) {
      const batch = numbers.slice(at, at + CHECK_BATCH);
      const values = await line.tryCall('MGET', ...batch.map((n) => this.key(n)));
      if (!Array.isArray(values)) throw new Error(`MGET: ${values}`);
      values.forEach((value, i) => {
        if (value === String(batch[i])) return;
        lost[!isKill || this.confirmed.has(batch[i]) ? 0 : 1]++;
      });
    }
    line.close();
    return lost;
  }
}

async function round(shards, writer) {
  await writer.untilSafeWrite();
  const from = Math.max(0, writer.next - 2000);
  const change = await shards.takeOver(writer.slot, isKill);
  const acknowledged = writer.acknowledged.length;
  await until(() => writer.acknowledged.length > acknowledged); // the writer has found the new primary
  const lost = await writer.missing(change.successorPort, from);
  await shards.comeBack(change);
  return { took: change.took, lost };
}

function quantile(sorted, q) {
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * q))];
}

async function main(folder) {
  const shards = await Shards.start(options.server, folder, Number(options.timeout));
  const writers = (await shards.tags(1)).map(([tag, slot]) => new Writer(shards.nodes, tag, slot));
  const random = seeded(wholeNumber(options.seed));
  const counts = { passed: 0, failed: 0 };
  const times = [];
  const lost = [0, 0];
  for (let r = 0; r < wholeNumber(options.rounds); r++) {
    const { took, lost: here } = await round(shards, writers[Math.floor(random() * writers.length)]);
    counts[here[0] === 0 ? 'passed' : 'failed']++;
    times.push(took);
    lost[0] += here[0];
    lost[1] += here[1];
    if ((r + 1) % 10 === 0 || here[0] > 0) console.log(`round ${r + 1}: ${Math.round(took)} ms, lost so far ${lost}`);
  }
  for (const writer of writers) writer.isOver = true;
  await Promise.all(writers.map(({ done }) => done));
  let [gone, goneAnyway] = [0, 0];
  for (const writer of writers) {
    const [a, b] = await writer.missing(await shards.ownerOf(writer.slot), 0);
    gone += a;
    goneAnyway += b;
  }
  const sum = (pick) => writers.reduce((total, writer) => total + pick(writer), 0);
  times.sort((a, b) => a - b);
  console.log(`${options.how}, ${options.server}: ${times.length} rounds, node timeout ${options.timeout} ms`);
  console.log(`time to ok: median ${Math.round(quantile(times, 0.5))} ms, p99 ${Math.round(quantile(times, 0.99))} ms`);
  console.log(`writes acknowledged ${sum((w) => w.acknowledged.length)}, confirmed ${sum((w) => w.confirmed.size)}`);
  console.log(`guaranteed writes lost: ${gone}; unconfirmed writes lost: ${goneAnyway}`);
  counts[gone === 0 ? 'passed' : 'failed']++;
  return counts;
}

try {
  const { passed, failed } = await withTempDir(main);
  printSummary(passed, failed);
} catch (failure) {
  console.error(failure);
  printSummary(0, 1);
} finally {
  await stopAll();
}
process.exit();
