/** Checks rate-limiter-flexible, which counts in a script so that concurrent clients cannot exceed the limit. */
import { expect, expectSame } from '../../support/checks.mjs';
import { until } from '../../support/until.mjs';
import { connect, failOver, isCluster, runChecks } from './job.mjs';
import { requirePackage } from './install.mjs';

const { RateLimiterRedis } = requirePackage('rate-limiter-flexible');

const WRITERS = 8;
const REQUESTS = 200; // per writer
const POINTS = 1_000;
const HOUR = 3_600;
const WAIT_MS = 30_000;

function limiter(options) {
  return new RateLimiterRedis({ storeClient: connect(), points: POINTS, duration: HOUR, ...options });
}

/** @returns whether the request was allowed. A server error is thrown. */
async function consume(limit, who) {
  try {
    await limit.consume(who);
    return true;
  } catch (refusal) {
    if (refusal instanceof Error) throw refusal;
    return false;
  }
}

/** In a cluster, the writers continue through a failover, and the promoted replica must keep the exact count. */
async function exactSum() {
  let [asked, granted, isOver] = [0, 0, !isCluster];
  const write = async () => {
    const limit = limiter({ keyPrefix: 'shared' });
    for (let i = 0; i < REQUESTS || !isOver; i++) {
      asked++;
      if (await consume(limit, 'all')) granted++;
    }
  };
  const writers = Promise.all(Array.from({ length: WRITERS }, write));
  if (isCluster) await failOver('shared:all');
  isOver = true;
  await writers;
  const { consumedPoints } = await limiter({ keyPrefix: 'shared' }).get('all');
  expectSame({ consumedPoints, granted }, { consumedPoints: asked, granted: POINTS }, 'sums');
}

async function newWindow() {
  const limit = limiter({ keyPrefix: 'short', points: 1, duration: 1 });
  await until(async () => !(await consume(limit, 'me')), { timeoutMs: WAIT_MS });
  await until(() => consume(limit, 'me'), { timeoutMs: WAIT_MS });
}

async function blocked() {
  const limit = limiter({ keyPrefix: 'strict', points: 1, duration: HOUR, blockDuration: 2 * HOUR });
  expectSame([await consume(limit, 'me'), await consume(limit, 'me')], [true, false], 'what is granted');
  const { msBeforeNext } = await limit.get('me');
  expect(msBeforeNext > HOUR * 1_000, `only ${msBeforeNext} ms to wait`);
}

await runChecks({
  [`rate-limiter-flexible: ${WRITERS} concurrent writers are granted exactly the limit`]: exactSum,
  'rate-limiter-flexible: the limit resets after its window': newWindow,
  'rate-limiter-flexible: exceeding the limit blocks the client for blockDuration': blocked,
});
