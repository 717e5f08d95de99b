/**
 * `--parts search-size`: background work and many indexes. `--scale 17` runs them with a million documents.
 * A stall is the slowest PING of a second client while the query runs.
 */
import { startWithModules } from '../../test/conformance/modules/real-modules.mjs';
import { encode } from '../../test/support/resp.mjs';
import { until } from '../../test/support/until.mjs';
import { fixed, thousands } from '../numbers.mjs';

const DOCUMENTS = 60_000;
const OTHER_KEYS = 2_000_000;
const INDEXES = 1000;
const WRITES = 400_000;
const BATCH = 1000;
const SETTINGS = { compat: 'redis-8', 'enable-debug-command': 'yes', 'search-max-build-wait': 600_000 };
const CREATE = 'FT.CREATE docs PREFIX 1 doc: SCHEMA title TEXT group TAG'.split(' ');
const QUERY = ['FT.SEARCH', 'docs', '@title:common', 'LIMIT', 0, 0];

async function pipeline(client, count, argsOf) {
  for (let from = 0; from < count; from += BATCH) {
    const batch = Array.from({ length: Math.min(BATCH, count - from) }, (_, i) => encode(...argsOf(from + i)));
    const replies = await client.exchange(Buffer.concat(batch));
    if (replies.toString('latin1', 0, 1) === '-') throw new Error(replies.toString('latin1', 0, 200));
  }
}

const addDocuments = (client, count) =>
  pipeline(client, count, (i) => [
    'HSET',
    `doc:${i}`,
    'title',
    `common word${i % 5000} a${i}`,
    'group',
    i % 50,
    'note',
    `n${i}`,
  ]);

/** Sends the query right behind `first`, and checks its count. */
async function timeQuery(server, client, expected, first) {
  const other = await server.connect();
  await client.call(...first);
  const startedAt = performance.now();
  let queryMs = null;
  const answer = client.call(...QUERY).finally(() => (queryMs = performance.now() - startedAt));
  answer.catch(() => {}); // awaited below
  let stallMs = 0;
  while (queryMs === null) {
    const sentAt = performance.now();
    await other.call('PING');
    stallMs = Math.max(stallMs, performance.now() - sentAt);
  }
  const [total] = await answer;
  if (total !== expected) throw new Error(`The query finds ${total} documents instead of ${expected}`);
  return { queryMs, stallMs };
}

const CASES = {
  async 'old field after FT.ALTER'(server, client, { documents }) {
    await client.call(...CREATE);
    await addDocuments(client, documents);
    return timeQuery(server, client, documents, 'FT.ALTER docs SCHEMA ADD note TEXT'.split(' '));
  },
  async 'after all documents expire'(server, client, { documents }) {
    await client.call(...CREATE);
    await addDocuments(client, documents);
    const at = Date.now() + 500 + Math.ceil(documents / 50);
    await pipeline(client, documents, (i) => ['PEXPIREAT', `doc:${i}`, at]);
    await until(() => Date.now() > at, { timeoutMs: 600_000, intervalMs: 1 });
    return timeQuery(server, client, 0, ['PING']);
  },
  async 'new index beside other keys'(server, client, { otherKeys }) {
    await client.call('DEBUG', 'POPULATE', otherKeys);
    await addDocuments(client, BATCH);
    return timeQuery(server, client, BATCH, CREATE);
  },
};

async function withServer(measure) {
  const server = await startWithModules(['search'], { config: SETTINGS });
  try {
    return await measure(server, await server.connect());
  } finally {
    await server.stop();
  }
}

/** The server's CPU time for one HSET of a key that no index covers. */
function timeUnindexedWrites(indexes, writes) {
  return withServer(async (_, client) => {
    const cpuMicros = async () => {
      const info = await client.call('INFO', 'cpu');
      return ['sys', 'user'].reduce((sum, part) => sum + Number(info.match(`used_cpu_${part}:([\\d.]+)`)[1]), 0) * 1e6;
    };
    const write = () => pipeline(client, writes, (i) => ['HSET', `tenant:none:${i % 10_000}`, 'title', i]);
    await pipeline(client, indexes, (i) => [
      'FT.CREATE',
      `i${i}`,
      'PREFIX',
      1,
      `tenant:${i}:`,
      'SCHEMA',
      'title',
      'TAG',
    ]);
    await write();
    const before = await cpuMicros();
    await write();
    return ((await cpuMicros()) - before) / writes;
  });
}

export async function measureSearchSize({ scale }, verdicts) {
  const sizes = { documents: Math.ceil(DOCUMENTS * scale), otherKeys: Math.ceil(OTHER_KEYS * Math.min(scale, 1)) };
  const rows = [];
  console.log(`\n${thousands(sizes.documents)} documents, ${thousands(sizes.otherKeys)} other keys`);
  for (const [name, run] of Object.entries(CASES)) {
    const { queryMs, stallMs } = await withServer((server, client) => run(server, client, sizes));
    const verdict = verdicts.judge('search stall', name, stallMs);
    console.log(
      `${name.padEnd(30)}answered in ${fixed(queryMs, 1)} ms, longest stall ${fixed(stallMs, 1)} ms  ${verdict}`,
    );
    rows.push({ name, queryMs, stallMs });
  }
  const writes = Math.ceil(WRITES * Math.min(scale, 1));
  const [one, many] = [await timeUnindexedWrites(1, writes), await timeUnindexedWrites(INDEXES, writes)];
  const name = `HSET beside ${thousands(INDEXES)} indexes`;
  const verdict = verdicts.judge('search indexes', name, many / one);
  console.log(`${name.padEnd(30)}${fixed(many)} us, ${fixed(many / one)} times the CPU beside one index  ${verdict}`);
  return [...rows, { name, unit: 'us', one, many }];
}
