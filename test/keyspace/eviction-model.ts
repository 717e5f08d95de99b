/** Replays cache traces against sextet's eviction and against a model of Valkey's. A miss stores the key. */
import { NO_EXPIRY, NONE } from '../../src/keyspace/entry.js';
import { Eviction } from '../../src/keyspace/maintenance/eviction.js';
import type { UsageKind } from '../../src/keyspace/maintenance/usage.js';
import { Request } from '../../src/resp/request.js';
import { CommandRunner } from '../support/command-runner.js';

/** Enough keys for the sweep. */
const CAPACITY = 2500;
const REQUESTS = 40_000;
const REQUEST_INTERVAL_MS = 20;
const SAMPLES = 5;
const POOL_SIZE = 16;

const zipf = (random: () => number): number => Math.floor((20 * CAPACITY) ** random());

/** Each function returns the number of the key of request `i`. */
export const TRACES: Record<string, (i: number, random: () => number) => number> = {
  zipf: (_, random) => zipf(random),
  'zipf with scans': (i, random) => (i % 4000 < 1500 ? 1e6 + i : zipf(random)),
  'a hot set beside a scan': (i, random) => (i % 3 === 0 ? 1e6 + i : Math.floor(random() * CAPACITY * 0.6)),
  'recent keys': (i, random) => Math.floor(i / 5 + random() ** 0.5 * CAPACITY),
};

export function traceOf(name: string): number[] {
  const { random } = new CommandRunner(1).engine;
  return Array.from({ length: REQUESTS }, (_, i) => TRACES[name](i, random));
}

function runnerWith(usage: UsageKind): CommandRunner {
  const runner = new CommandRunner(1);
  runner.engine.usage = usage;
  runner.engine.usageClock.random = runner.engine.random;
  return runner;
}

export function hitRateOfSextet(trace: number[], usage: UsageKind, nameOf: (key: number) => string): number {
  const { engine, db } = runnerWith(usage);
  const eviction = new Eviction(engine);
  eviction.policy = `allkeys-${usage}`;
  eviction.samples = SAMPLES;
  const requests = new Map([...new Set(trace)].map((key) => [key, Request.of('SET', nameOf(key), 'v')]));
  for (const key of trace) {
    engine.setClock(engine.now + REQUEST_INTERVAL_MS);
    const request = requests.get(key);
    if (db.size > CAPACITY) eviction.evictOne(false);
    if (db.lookup(request, 1) === NONE) db.setString(NONE, request, 1, 2, NO_EXPIRY);
  }
  return engine.hits / trace.length;
}

/** Valkey keeps the stalest of its random samples in a pool, and evicts the best even if it has been used since. */
export function hitRateOfModel(trace: number[], usage: UsageKind): number {
  const { engine } = runnerWith(usage);
  const { usageClock, random } = engine;
  const bits = new Map<number, number>();
  const keys: number[] = [];
  let pool: { at: number; staleness: number }[] = [];
  const stalenessOf = (used: number): number =>
    usage === 'lru' ? usageClock.idleSeconds(used, engine.now) : -usageClock.frequency(used, engine.now);
  const evict = (): number => {
    for (let n = 0; n < SAMPLES; n++) {
      const at = Math.floor(random() * keys.length);
      pool.push({ at, staleness: stalenessOf(bits.get(keys[at])) });
    }
    const [{ at }] = pool.sort((a, b) => b.staleness - a.staleness);
    pool = pool.slice(0, POOL_SIZE).filter((other) => other.at !== at);
    bits.delete(keys[at]);
    return at;
  };
  let hits = 0;
  for (const key of trace) {
    engine.setClock(engine.now + REQUEST_INTERVAL_MS);
    const isHit = bits.has(key);
    if (isHit) hits++;
    else keys[keys.length < CAPACITY ? keys.length : evict()] = key;
    bits.set(key, isHit && usage === 'lfu' ? usageClock.touchLfu(bits.get(key), engine.now) : engine.usageBits);
  }
  return hits / trace.length;
}
