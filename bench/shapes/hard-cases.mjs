/** Data and loads that are hard for an engine: old, mixed, skewed or huge. Costs are the server's CPU time. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { startServer } from '../../test/support/launcher.mjs';
import { significant } from '../numbers.mjs';
import { scatter, filler, withSubject } from './subject.mjs';

const MB = 2 ** 20;

async function shortTtls(subject, scaled) {
  await subject.send(scaled(50_000), (i) => ['SET', `session:${i}`, filler(100), 'EX', 3600]);
  const listener = await subject.server.connect();
  await listener.call('SUBSCRIBE', '__keyevent@0__:expired');
  let [timely, refused] = [0, 0];
  listener.socket.on('data', () => {
    for (const frame of listener.takeFrames()) if (Date.now() - /:at(\d+)/.exec(frame)[1] <= 200) timely++;
  });
  const [batches, batch, startedAt] = [scaled(2200), 40, Date.now()];
  for (let n = 0; n < batches; n++) {
    await sleep(Math.max(0, startedAt + n * 10 - Date.now()));
    const at = Date.now() + 500;
    const sets = Array.from({ length: batch }, (_, i) => [
      'SET',
      `{tag}:${n * batch + i}:at${at}`,
      filler(800),
      'PXAT',
      at,
    ]);
    refused += (await subject.client.pipeline(sets)).filter((reply) => reply.includes('-OOM')).length;
  }
  await sleep(750);
  return [refused, (100 * timely) / Math.max(1, batches * batch - refused)];
}

/** Fills the memory with keys that have a TTL, and returns a function that builds a SET which must evict one. */
export async function evictingSets(subject, prefix) {
  const set = (i) => ['SET', `${prefix}cached:${i}`, filler(800), 'EX', 3600];
  await subject.send(10_000, set);
  await subject.call(
    'CONFIG',
    'SET',
    'maxmemory-policy',
    'volatile-lru',
    'maxmemory',
    await subject.info('memory', 'used_memory'),
  );
  let next = 10_000;
  await subject.call('CONFIG', 'RESETSTAT');
  while ((await subject.info('stats', 'evicted_keys')) === 0) await subject.send(100, () => set(next++));
  return () => set(next++);
}

async function volatileLru(subject, scaled) {
  await subject.call('DEBUG', 'POPULATE', scaled(500_000), '{tag}', 32);
  const set = await evictingSets(subject, '{tag}');
  // The mean of all requests, because the cheapest window would hide the evictions that find no candidate.
  return [(await subject.microsOf(() => subject.send(scaled(100_000), set))) / scaled(100_000)];
}

async function holes(subject, scaled) {
  await subject.microsPerCommand((i) => (i % 2 === 0 ? ['SET', 'warm', filler(20_000)] : ['DEL', 'warm']), 10);
  await subject.call('DEBUG', 'POPULATE', scaled(250_000), 'key', 1900);
  await subject.send(scaled(250_000), (i) => (scatter(i, 5) === 0 ? ['DEL', `key:${i}`] : null));
  const micros = await subject.microsOf(() => subject.send(scaled(5000), (i) => ['SET', `new:${i}`, filler(20_000)]));
  return [micros / scaled(5000)];
}

/** Sizes from 32 bytes to 16 KB, evenly spread on a logarithmic scale. */
const mixedBytes = (i) => Math.floor(32 * 2 ** (scatter(i, 900) / 100));
const MEAN_MIXED_BYTES = 2600;

async function turnover(subject, scaled) {
  const count = scaled((1000 * MB) / MEAN_MIXED_BYTES);
  let next = 0;
  const write = async (share) => {
    const set = () => ['SET', `key:${next}`, filler(mixedBytes(next++))];
    return (await subject.microsOf(() => subject.send(count * share, set))) / (count * share);
  };
  await write(1);
  const [earlyMicros, earlyMb] = [await write(0.25), subject.residentMb];
  await write(1.75);
  return [earlyMicros, await write(0.25), earlyMb, subject.residentMb];
}

/** Redis 7.0 writes the file, because every server reads its format. */
function writeFile(dir, scaled) {
  return withSubject(startServer, { kind: 'real', dir, config: { rdbcompression: 'no' } }, async (subject) => {
    await subject.call('DEBUG', 'POPULATE', scaled(10_000_000), 'key', 185);
    await subject.call('SAVE');
  });
}

async function load(subject, scaled) {
  await subject.untilInfo('persistence', 'loading', 0);
  if ((await subject.call('DBSIZE')) !== scaled(10_000_000)) throw new Error('the server has not loaded all keys');
  return [(await subject.cpuMicros()) / 1e6];
}

async function sparse(subject, scaled) {
  await subject.call('DEBUG', 'POPULATE', scaled(1_000_000), 'key', 960);
  await subject.send(scaled(1_000_000), (i) => (i % 500 === 0 ? null : ['DEL', `key:${i}`]));
  await sleep(Math.min(30_000, scaled(30_000)));
  return [subject.residentMb];
}

async function hugeList(subject, scaled) {
  const elements = Array.from({ length: 100 }, (_, i) => `${scatter(i, 1e9)}`.padEnd(50, `${i}.`));
  await subject.send(scaled(50_000), () => ['RPUSH', 'list', ...elements]);
  const beforeMb = subject.residentMb;
  await subject.call('BGSAVE');
  const sentAt = performance.now();
  await subject.call('RPUSH', 'list', 'one more');
  const replyMs = performance.now() - sentAt;
  let peakMb = beforeMb;
  do {
    peakMb = Math.max(peakMb, subject.residentMb);
    await sleep(20);
  } while ((await subject.info('persistence', 'rdb_bgsave_in_progress')) === 1);
  return [replyMs, peakMb - beforeMb];
}

async function blocking(subject, scaled) {
  const clients = [];
  while (clients.length < scaled(10_000)) {
    const length = Math.min(100, scaled(10_000) - clients.length);
    clients.push(...(await Promise.all(Array.from({ length }, () => subject.server.connect({ timeoutMs: 0 })))));
    await clients.at(-1).call('PING'); // a full accept queue would delay the next connection by a second
  }
  const round = async (some, blockOf, wakeOf) => {
    const micros = await subject.microsOf(async () => {
      const replies = some.map((client, i) => client.call(...blockOf(i).split(' ')));
      if (wakeOf !== undefined) {
        await subject.call('PING'); // INFO visits every client, so it should be needed only once
        await subject.untilInfo('clients', 'blocked_clients', some.length);
        await subject.send(some.length, (i) => wakeOf(i).split(' '));
      }
      await Promise.all(replies);
    });
    return micros / 1000;
  };
  await subject.call('XGROUP', 'CREATE', 'jobs', 'g', '$', 'MKSTREAM');
  const consumers = clients.slice(0, scaled(3000)); // Valkey's cost is quadratic
  // biome-ignore format: a table
  return [
    await round(clients, () => 'BLPOP q 0',                 () => 'RPUSH q job'),
    await round(clients, (i) => `BLPOP q${i} 600`,          (i) => `RPUSH q${i} job`),
    await round(clients, () => 'XREAD BLOCK 0 STREAMS s $', () => 'XADD s * f v'),
    await round(consumers, (i) => `XREADGROUP GROUP g c${i} BLOCK 0 STREAMS jobs >`, () => 'XADD jobs * f v'),
    await round(clients, () => 'WAIT 1 500'),
  ];
}

/** `measure` returns a figure for each row. A row has a title, which describes scale 1, and may have a threshold. */
export const HARD_CASES = {
  'short-ttls': {
    measure: shortTtls,
    config: (scaled) => ({ maxmemory: (4 + scaled(60)) * MB, 'notify-keyspace-events': 'Ex' }),
    rows: [
      ['SETs refused in 64 MB: 4,000 a second with one tag and PX 500', { limit: 'refused writes' }],
      ['Those keys removed within 200 ms of their deadline, %', { limit: 'timely expiry' }],
    ],
  },
  'volatile-lru': {
    measure: volatileLru,
    rows: [['SET under volatile-lru beside 500,000 permanent keys with one tag, µs', { ratio: 'hard case' }]],
  },
  holes: {
    measure: holes,
    rows: [['SET of 20 KB after deleting a fifth of 250,000 values, µs', { ratio: 'hard case' }]],
  },
  turnover: {
    measure: turnover,
    config: (scaled) => ({ maxmemory: scaled(1000 * MB), 'maxmemory-policy': 'allkeys-lru' }),
    rows: [
      ['SET into a cache of 1,000 MB and mixed sizes that has just filled, µs'],
      ['SET into that cache after two turnovers, µs', { ratio: 'hard case' }],
      ['Resident MB of that cache when it has just filled'],
      ['Resident MB of that cache after two turnovers', { ratio: 'hard case' }],
    ],
  },
  load: {
    prepare: writeFile,
    measure: load,
    rows: [['Start from a file of 10 million keys, s', { ratio: 'hard case' }]],
  },
  sparse: {
    measure: sparse,
    isConcurrent: true, // mostly waits, and measures no time
    rows: [['Resident MB 30 s after deleting all but one key in 500 of 1 GB', { limit: 'sparse memory' }]],
  },
  'huge-list': {
    measure: hugeList,
    rows: [
      ['RPUSH to a list of 5 million during BGSAVE, ms until the reply', { limit: 'write during a save' }],
      ['Additional resident MB during that save, without a forked child'],
    ],
  },
  blocking: {
    measure: blocking,
    config: (scaled) => ({ maxclients: scaled(10_000) + 10 }),
    rows: [
      '10,000 clients in BLPOP on one key',
      '10,000 clients in BLPOP on a key each',
      '10,000 clients in XREAD',
      '3,000 clients in XREADGROUP',
      '10,000 clients in a WAIT that times out',
    ].map((clients) => [`Blocking and waking ${clients}, ms`, { ratio: 'blocked clients' }]),
  },
};

/** Returns the figures of one case for each server. */
async function measureCase({ prepare, config, measure, isConcurrent }, servers, scale) {
  const scaled = (n) => Math.ceil(n * scale);
  const dir = prepare && mkdtempSync(join(tmpdir(), 'sextet-bench-'));
  try {
    await prepare?.(dir, scaled);
    const options = { dir, config: config?.(scaled), waitForLoad: prepare === undefined };
    const figures = [];
    for (const [server, start] of Object.entries(servers)) {
      const run = withSubject(start, options, async (subject) => [server, await measure(subject, scaled)]);
      figures.push(isConcurrent ? run : await run);
    }
    return await Promise.all(figures);
  } finally {
    if (dir !== undefined) rmSync(dir, { recursive: true });
  }
}

export async function measureHardCases({ names, servers, scale }, verdicts) {
  const print = (title, cells) => console.log(title.padEnd(72) + cells.map((cell) => cell.padStart(10)).join(''));
  print(`Hard cases at scale ${scale}`, Object.keys(servers));
  const results = {};
  for (const name of names) {
    const figures = await measureCase(HARD_CASES[name], servers, scale);
    for (const [i, [title, { ratio, limit } = {}]] of HARD_CASES[name].rows.entries()) {
      const row = Object.fromEntries(figures.map(([server, values]) => [server, values[i]]));
      const verdict = verdicts.judge(ratio ?? limit, title, ratio === undefined ? row.ours : row.ours / row.valkey);
      print(title, [...Object.values(row).map(significant), verdict]);
      results[title] = row;
    }
  }
  return results;
}
