/** The modes that load, list and analyze many keys. */
import { encode } from '../../../support/resp.mjs';
import { OTHER_DB } from '../servers.mjs';
import { check, prints } from '../session.mjs';

const range = (count, make) => Array.from({ length: count }, (_, i) => make(i));

/** The whole output of `--pipe`. The client prints each error on standard error. */
export const piped = (replies, ...errors) =>
  [
    'All data transferred. Waiting for the last reply...',
    'Last reply received from server.',
    `errors: ${errors.length}, replies: ${replies}`,
    ...errors,
  ].join('\n');

const resp = (...lines) => Buffer.concat(lines.map((line) => encode(...line.split(' '))));

export const PIPE = {
  name: 'pipe',
  about: '--pipe',
  checks: [
    check('20,000 commands in RESP', async (t) => {
      // Each key is written twice, so a wrong order shows.
      const input = Buffer.concat(range(20_000, (i) => encode('SET', `cli:${i >> 1}`, `value\r\n${i}`)));
      await t.prints('--pipe', piped(20_000), { input });
      await t.holds('GET cli:0', 'value\r\n1');
      await Promise.all(range(10_000, (i) => t.holds(`GET cli:${i}`, `value\r\n${2 * i + 1}`)));
    }),
    check('inline commands', async (t) => {
      await t.prints('--pipe', piped(2), { input: 'SET cli:a "b c\\x21"\r\n\r\nSET  cli:b d\n' });
      await t.holds('GET cli:a', 'b c!');
      await t.holds('GET cli:b', 'd');
    }),
    check('an error is counted, and later commands run', async (t) => {
      const input = resp('SET cli:k v', 'INCR cli:k', 'SET cli:k w');
      await t.prints('--pipe', piped(3, 'ERR value is not an integer or out of range'), { input, code: 1 });
      await t.holds('GET cli:k', 'w');
    }),
    prints('no input', '--pipe', piped(0)),
    prints(
      '--pipe-timeout ends a blocked load',
      '--pipe --pipe-timeout 1',
      /^All data transferred\..*\nerrors: 1, replies: 0\nNo replies for 1 seconds.*$/,
      { input: resp('BLPOP cli:none 0'), code: 1 },
    ),
  ],
};

const KEYS = range(500, (i) => `cli:${i}`);

/** SCAN may repeat a key, and has no order. */
const scan = (name, args, expected, options) =>
  check(
    name,
    async (t) => {
      const run = await t.prints(args, [], { given: KEYS.map((key) => `SET ${key} v`) });
      const found = new Set(run.text.split('\n').filter(Boolean));
      const missing = expected.filter((key) => !found.delete(key));
      run.expectSame({ missing, extra: [...found] }, { missing: [], extra: [] }, `${expected.length} keys`);
    },
    options,
  );

export const SCAN = {
  name: 'scan',
  about: '--scan',
  checks: [
    scan('every key', '--scan', KEYS),
    scan('--pattern', '--scan --pattern cli:4[0-1]?', KEYS.slice(400, 420)),
    scan('--pattern without a match', '--scan --pattern CLI:4*', []),
    scan('--quoted-pattern', ['--scan', '--quoted-pattern', '"cli:\\x34\\x32"'], ['cli:42']),
    scan('--count', '--scan --count 200', KEYS, { needs: '--count' }),
    scan('an empty database', `-n ${OTHER_DB} --scan`, []),
  ],
};

const PADDING = 'x'.repeat(50);
/** The length of the big key of each type, and the command that adds an element. */
// biome-ignore format: a table
const TYPES = {
  string: [60_000],
  list:   [300, (key, i) => `RPUSH ${key} ${i}${PADDING}`],
  set:    [200, (key, i) => `SADD ${key} ${i}${PADDING}`],
  hash:   [150, (key, i) => `HSET ${key} ${i} ${PADDING}`],
  zset:   [140, (key, i) => `ZADD ${key} ${i} ${i}${PADDING}`],
  stream: [250, (key, i) => `XADD ${key} ${i + 1} f ${PADDING}`],
};

/** One big key, and one with a single element. */
function sized(type) {
  const [length, add] = TYPES[type];
  if (type === 'string') return ['SET cli:small-string x', `SET cli:string ${'x'.repeat(length)}`];
  return [add(`cli:small-${type}`, 0), ...range(length, (i) => add(`cli:${type}`, i))];
}
const biggest = (type, size) => new RegExp(`^Biggest +${type} found '?"cli:${type}"'? has ${size} `, 'm');

const bigkeys = (type, [length]) =>
  prints(
    `--bigkeys finds the biggest ${type}`,
    '--bigkeys',
    [
      'Sampled 2 keys in the keyspace!',
      biggest(type, length),
      new RegExp(`^2 ${type}s with ${length + 1} \\w+ \\(100`, 'm'),
    ],
    { given: sized(type) },
  );

/** Memory usage differs between servers. The report must have the server's own figure, near the data's size. */
const memkeys = (name, args, samples, types) =>
  check(name, async (t) => {
    const run = await t.prints(args, [`Sampled ${2 * types.length} keys in`], { given: types.flatMap(sized) });
    for (const type of types) {
      const bytes = await t.call(`MEMORY USAGE cli:${type} ${samples}`);
      const least = TYPES[type][0] * (type === 'string' ? 1 : PADDING.length);
      run.expect(biggest(type, bytes));
      const near = Math.min(Math.max(bytes, least), least * (type === 'string' ? 1.5 : 5));
      run.expectSame(bytes, near, `the nearest plausible number of bytes of cli:${type}`);
    }
  });

async function heat(t) {
  await t.configure('maxmemory-policy', 'volatile-lfu');
  await t.configure('lfu-log-factor', '0'); // each access counts
  await t.configure('lfu-decay-time', '0');
  await t.given('SET cli:hot v', 'SET cli:warm v', 'SET cli:cold v');
  await t.given(...range(40, () => 'GET cli:hot'), ...range(10, () => 'GET cli:warm'));
}
/** A new key's counter is 5. */
const hotKey = (key, reads) => `hot key found with counter: ${5 + reads}\tkeyname: "cli:${key}"`;

export const ANALYSES = {
  name: 'analyses',
  about: '--bigkeys, --memkeys, --hotkeys and --keystats',
  checks: [
    ...Object.entries(TYPES).map(([type, row]) => bigkeys(type, row)),
    prints('--bigkeys on an empty server', '--bigkeys', ['Sampled 0 keys in the keyspace!']),
    memkeys('--memkeys', '--memkeys', '', ['string']),
    memkeys('--memkeys-samples with each type', '--memkeys --memkeys-samples 1000', 'SAMPLES 1000', Object.keys(TYPES)),
    check('--hotkeys ranks keys by their reads', async (t) => {
      await heat(t);
      await t.prints('--hotkeys', [[hotKey('hot', 40), hotKey('warm', 10), hotKey('cold', 0)].join('\n')]);
    }),
    check(
      '--hotkeys-count',
      async (t) => {
        await heat(t);
        await t.prints('--hotkeys --hotkeys-count 1', new RegExp(`keyspace!\\n${hotKey('hot', 40)}$`));
      },
      { needs: '--hotkeys-count' },
    ),
    check('--hotkeys needs an LFU policy', async (t) => {
      await t.configure('maxmemory-policy', 'noeviction');
      await t.prints('--hotkeys', ['ERR An LFU maxmemory policy is not selected'], { given: ['SET cli:k v'], code: 1 });
    }),
    prints(
      '--keystats',
      '--keystats --top 1',
      [
        'Keys sampled: 12\n',
        /--- Top 1 key sizes ---\n +1 +[\d.]+K string +"cli:string"\n\n/,
        ...['list', 'set', 'hash', 'zset', 'stream'].map((type) => `"cli:${type}" has ${TYPES[type][0]} `),
      ],
      { given: Object.keys(TYPES).flatMap(sized), needs: '--keystats' },
    ),
  ],
};
