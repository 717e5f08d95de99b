/**
 * Compares sextet's sentinels with Redis', both over Redis servers: the time from killing the primary until the first
 * and the last sentinel publish +switch-master, and the writes that survive SENTINEL FAILOVER. Also times
 * `startSentinel()` and a failover in it.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { startSentinel } from '../../lib/sextet.cjs';
import { failOverUnderWrites, startDeployment } from '../../test/conformance/sentinel/deployment.mjs';
import { fixed, median, thousands } from '../numbers.mjs';

const DOWN_AFTER_MS = 2000;

async function withDeployment(kind, measure) {
  const deployment = await startDeployment({
    server: 'real',
    sentinels: [kind, kind, kind],
    downAfterMs: DOWN_AFTER_MS,
  });
  try {
    await sleep(1000 + Math.random() * 1000); // a random phase of the ping period
    return await measure(deployment);
  } finally {
    await deployment.stop();
  }
}

async function timeFailover({ primary, sentinels }) {
  const subscribers = await Promise.all(sentinels.map((sentinel) => sentinel.connect()));
  for (const subscriber of subscribers) await subscriber.call('SUBSCRIBE', '+switch-master');
  const killedAt = performance.now();
  primary.process.kill('SIGKILL');
  const times = await Promise.all(subscribers.map((each) => each.read().then(() => performance.now() - killedAt)));
  for (const subscriber of subscribers) subscriber.close();
  return { firstMs: Math.min(...times), lastMs: Math.max(...times) };
}

async function timeEmbedded() {
  const startedAt = performance.now();
  const deployment = await startSentinel();
  const killedAt = performance.now();
  deployment.primary.kill();
  await deployment.settle();
  const times = { startMs: killedAt - startedAt, failoverMs: performance.now() - killedAt };
  await deployment.close();
  return times;
}

export async function measureSentinel({ rounds }, verdicts) {
  const runs = { ours: [], real: [], embedded: [] };
  for (let round = 0; round < rounds; round++) {
    for (const kind of ['ours', 'real']) runs[kind].push(await withDeployment(kind, timeFailover));
    runs.embedded.push(await timeEmbedded());
  }
  const middle = (kind, name) => median(runs[kind].map((run) => run[name]));
  console.log(`\nSentinel, down-after-milliseconds ${DOWN_AFTER_MS}, median of ${rounds}`);
  for (const [name, title] of Object.entries({ firstMs: 'first', lastMs: 'last' })) {
    const [ours, real] = [middle('ours', name), middle('real', name)];
    const verdict = verdicts.judge('sentinel failover', title, ours / real);
    console.log(
      `  kill to ${title} +switch-master: ${thousands(ours)} ms, Redis ${thousands(real)} ms, ${fixed(ours / real)} ${verdict}`,
    );
  }
  const writes = {};
  for (const kind of ['ours', 'real']) {
    writes[kind] = await withDeployment(kind, failOverUnderWrites);
    console.log(
      `  SENTINEL FAILOVER, ${kind}: ${thousands(writes[kind].kept)} of ${thousands(writes[kind].acknowledged)} writes kept`,
    );
  }
  const [startMs, failoverMs] = [middle('embedded', 'startMs'), middle('embedded', 'failoverMs')];
  const verdict = verdicts.judge('embedded sentinel', '', failoverMs);
  console.log(`  startSentinel(): ${thousands(startMs)} ms, kill and settle(): ${thousands(failoverMs)} ms ${verdict}`);
  return { runs, writes };
}
