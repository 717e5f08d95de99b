/**
 * `--parts modules`: JSON and Bloom commands at depth 16, and the memory per document, beside redis-server with
 * RedisJSON and RedisBloom. redis-benchmark replaces `__rand_int__` with twelve digits.
 */
import { startWithModules } from '../../test/conformance/modules/real-modules.mjs';
import { encode } from '../../test/support/resp.mjs';
import { measureShape } from '../server/memory.mjs';
import { measureThroughput } from '../server/throughput.mjs';

const RANDOM = '__rand_int__';

const userOf = (i) => ({
  id: i,
  name: `User ${i}`,
  email: `user${i}@example.com`,
  active: i % 2 === 0,
  visits: i % 1000,
  balance: (i % 10_000) / 4 + 0.1,
  tags: ['customer', 'newsletter'],
  address: { street: `${i} Main Street`, city: 'Springfield', postal_code: String(10_000 + (i % 90_000)) },
});

/** RedisJSON stores equal strings once per server, so repeated long names and values are its best case. */
const orderOf = (i) => ({
  order_number: i,
  payment_status: 'awaiting_payment',
  line_items: Array.from({ length: 10 }, (_, n) => ({
    product_id: (i * 31 + n) % 50_000,
    unit_price: 9.99 + n,
    quantity: 1 + (n % 3),
    currency: 'EUR',
    warehouse: 'north-east',
  })),
});

const USER = JSON.stringify(userOf(1234));
const setDocument = (make) => (i) => encode('JSON.SET', `doc:${i}`, '$', JSON.stringify(make(i))).toString('latin1');

const PLAN = {
  prepare: [encode('JSON.SET', 'user', '$', USER), encode('BF.RESERVE', 'seen', '0.01', '1000000')],
  calls: {
    'JSON.SET': { words: ['JSON.SET', `doc:${RANDOM}`, '$', USER], share: 0.5 },
    'JSON.SET path': { words: ['JSON.SET', 'user', '$.address.city', `"${RANDOM}"`] },
    'JSON.GET': { words: ['JSON.GET', 'user', '$.address.city'] },
    'JSON.NUMINCRBY': { words: ['JSON.NUMINCRBY', 'user', '$.visits', '1'] },
    'BF.ADD': { words: ['BF.ADD', 'seen', RANDOM], share: 2 },
    'BF.EXISTS': { words: ['BF.EXISTS', 'seen', RANDOM], share: 2 },
  },
};

// biome-ignore format: a table
const SHAPES = [
  // data                                   share of --keys   threshold           request i
  ['JSON documents of about 210 bytes',     1 / 8,            'memory of a type', setDocument(userOf)],
  ['JSON documents of about 1,000 bytes',   1 / 32,           'memory of a type', setDocument(orderOf)],
];

const start = (kind) => startWithModules(['json', 'bloom'], { kind });

export async function measureModules({ rounds, scale, keys }, verdicts) {
  const [ours, real] = [await start('ours'), await start('real')];
  const plan = { ...PLAN, ours, real, depths: [16], tests: Object.keys(PLAN.calls), rounds, scale: scale / 4 };
  const throughput = await measureThroughput({ ...plan, bars: 'modules ' }, verdicts);
  await Promise.all([ours.stop(), real.stop()]);
  const memory = [];
  for (const shape of SHAPES) memory.push(await measureShape(shape, { keys, start }, verdicts));
  return { ...throughput, memory };
}
