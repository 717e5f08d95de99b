/** The modes that measure a server. No check judges a speed. */
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { check } from '../session.mjs';

/** `--lru-test` prints a line each second. */
const LRU_RUN_MS = 1_500;

/**
 * `--lru-test` never ends and never flushes its output to a pipe. So it runs through a relay that closes the connection
 * after the first report, which makes the client exit.
 */
async function throughClosingRelay({ host, port }, run) {
  const relay = createServer({ allowHalfOpen: true }, (client) => {
    const server = connect({ host, port });
    let firstAt;
    let lateReplies = 0;
    for (const socket of [client, server]) socket.setNoDelay(true).on('error', () => client.destroy());
    client.on('close', () => server.destroy()).pipe(server);
    server.on('end', () => client.end());
    server.on('data', (chunk) => {
      firstAt ??= performance.now();
      if (performance.now() - firstAt > LRU_RUN_MS) lateReplies++;
      // A batch has 250 commands, so these replies cannot all belong to the batch that preceded the report.
      if (lateReplies > 500) client.end();
      else client.write(chunk);
    });
  });
  await once(relay.listen(0, '127.0.0.1'), 'listening');
  try {
    return await run({ host: '127.0.0.1', port: relay.address().port });
  } finally {
    await new Promise((resolve) => relay.close(resolve));
  }
}

export const STATISTICS = {
  name: 'statistics',
  about: '--stat, the --latency modes, --lru-test and --vset-recall',
  checks: [
    check('--stat counts keys, blocked clients and requests', async (t) => {
      await t.given('MSET cli:a 1 cli:b 2 cli:c 3');
      t.start('blpop cli:none 0', { input: '' });
      // The client does not flush its output to a pipe, so the short interval must fill the buffer.
      const run = t.start('--stat -i 0.005', { input: '' });
      await run.until([
        /^keys +mem +clients +blocked +requests +connections/m,
        /^3 +[\d.]+[BKMG] +\d+ +1 +\d+ \(\+1\) +\d+/m,
      ]);
    }),
    check('--latency prints its minimum, maximum, average and samples', async (t) => {
      const run = await t.prints('--latency -i 0.3', /^\d+ \d+ \d+\.\d\d [1-9]\d*$/);
      const [min, max, average] = run.text.split(' ').map(Number);
      run.expectSame(
        [min, average, max].sort((a, b) => a - b),
        [min, average, max],
        'the order',
      );
    }),
    check('--latency-history begins a new range', (t) =>
      t
        .start('--no-raw --latency-history -i 0.2', { input: '' })
        .until(/avg: [\d.]+ \(\d+ samples\) -- [\d.]+ seconds range\n.*\(1 samples\)/),
    ),
    check('--latency-dist draws a spectrum', (t) =>
      t.start('--latency-dist -i 0.2', { input: '' }).until(/^From 0 to 100%.*\n-+\n\.-\*#123456789A/m),
    ),
    check('--lru-test hits the keys that it has written', async (t) => {
      const report = /^(\d+) Gets\/sec \| Hits: ([1-9]\d*) \(.*\) \| Misses: (\d+) /m;
      const run = await throughClosingRelay(
        t.address,
        (relay) => t.start('--lru-test 50', { input: '', ...relay }).ended,
      );
      const [gets, hits, misses] = report.exec(run.expect(report).text).slice(1).map(Number);
      run.expectSame(hits + misses, gets, 'hits and misses');
      const keys = await t.call('KEYS lru:*');
      run.expectSame(new Set(await Promise.all(keys.map((key) => t.call(['STRLEN', key])))).size, 1, 'value lengths');
    }),
    check(
      '--vset-recall finds all neighbors in a small vector set',
      async (t) => {
        for (let i = 0; i < 8; i++) await t.call(`VADD cli:v VALUES 2 ${Math.cos(i * i)} ${Math.sin(i * i)} e${i}`);
        const run = t.start('--vset-recall cli:v --vset-recall-count 8', { input: '' });
        await run.until(['cli:v (dimension: 2)', 'Queries: 20 | Avg recall: 100.00%']);
      },
      { needs: '--vset-recall' },
    ),
  ],
};
