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

/** The client measures any reply to PING, even an error. */
const latency = (name, run) => check(name, (t) => t.holds('PING', 'PONG').then(() => run(t)));

export const STATISTICS = {
  name: 'statistics',
  about: '--stat, the --latency modes, --lru-test and --vset-recall',
  checks: [
    check('--stat counts keys, memory, blocked clients and requests', async (t) => {
      // With this value, the memory must be shown in megabytes at least.
      await t.given('SET cli:a 1', 'SET cli:b 2', ['SET', 'cli:c', 'v'.repeat(2 << 20)]);
      // The runner and two clients are connected. A running server may have others.
      const clients = t.servers.options === undefined ? '([3-9]|\\d\\d+)' : '3';
      t.start('blpop cli:none 0', { input: '' });
      // The client does not flush its output to a pipe, so the short interval must fill the buffer.
      const run = t.start('--stat -i 0.005', { input: '' });
      await run.until([
        /^keys +mem +clients +blocked +requests +connections/m,
        new RegExp(`^3 +[1-9][\\d.]*[MG] +${clients} +1 +[1-9]\\d* \\(\\+1\\) +([3-9]|\\d\\d+) `, 'm'),
      ]);
    }),
    latency('--latency prints its minimum, maximum, average and samples', async (t) => {
      const run = await t.prints('--latency -i 0.3', /^\d+ \d+ \d+\.\d\d [1-9]\d*$/);
      const [min, max, average] = run.text.split(' ').map(Number);
      run.expectSame(
        [min, average, max].sort((a, b) => a - b),
        [min, average, max],
        'the order',
      );
    }),
    latency('--latency-history begins a new range', (t) =>
      t
        .start('--no-raw --latency-history -i 0.2', { input: '' })
        .until(/avg: [\d.]+ \(\d+ samples\) -- [\d.]+ seconds range\n.*\(1 samples\)/),
    ),
    latency('--latency-dist draws a spectrum', (t) =>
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
      // The client writes five random letters, most often to this key.
      await t.prints('get lru:1', /^[A-z]{5}$/);
    }),
    check(
      '--vset-recall finds all neighbors in a small vector set',
      async (t) => {
        for (let i = 0; i < 8; i++) await t.given(`VADD cli:v VALUES 2 ${Math.cos(i * i)} ${Math.sin(i * i)} e${i}`);
        const run = t.start('--vset-recall cli:v --vset-recall-count 8', { input: '' });
        await run.until(['cli:v (dimension: 2)', 'Queries: 20 | Avg recall: 100.00%']);
      },
      { needs: '--vset-recall' },
    ),
  ],
};
