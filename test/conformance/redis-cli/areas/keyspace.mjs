/** The modes that load, list and analyze many keys. */
import { encode } from '../../../support/resp.mjs';
import { OTHER_DB } from '../servers.mjs';
import { check, prints } from '../session.mjs';

const range = (count, make) => Array.from({ length: count }, (_, i) => make(i));

export const PIPE = {
  name: 'pipe',
  about: '--pipe',
  checks: [
    check('20,000 commands in RESP', async (t) => {
      const input = Buffer.concat(range(20_000, (i) => encode('SET', `cli:${i}`, `value\r\n${i}`)));
      await t.prints('--pipe', /^errors: 0, replies: 20000$/m, { input });
      await t.holds('DBSIZE', 20_000);
      await t.holds('MGET cli:0 cli:19999', ['value\r\n0', 'value\r\n19999']);
    }),
    check('inline commands', async (t) => {
      await t.prints('--pipe', /^errors: 0, replies: 2$/m, { input: 'RPUSH cli:l a "b c"\r\nRPUSH cli:l d\n' });
      await t.holds('LRANGE cli:l 0 -1', ['a', 'b c', 'd']);
    }),
    check('an error is counted, and later commands run', async (t) => {
      const expected = [/^errors: 1, replies: 3$/m, 'ERR value is not an integer or out of range'];
      await t.prints('--pipe', expected, { input: 'SET cli:k v\r\nINCR cli:k\r\nAPPEND cli:k w\r\n', code: 1 });
      await t.holds('GET cli:k', 'vw');
    }),
    prints('no input', '--pipe', /^errors: 0, replies: 0$/m),
    prints('--pipe-timeout ends a blocked load', '--pipe --pipe-timeout 1', ['No replies for 1 seconds'], {
      input: 'BLPOP cli:none 0\r\n',
      code: 1,
    }),
  ],
};

const KEYS = range(500, (i) => `cli:${i}`);

/** SCAN may repeat a key, and has no order. */
const scan = (name, args, expected, options) =>
  check(
    name,
    async (t) => {
      const run = await t.prints(args, [], { given: [['MSET', ...KEYS.flatMap((key) => [key, 'v'])]] });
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
    scan('--quoted-pattern', ['--scan', '--quoted-pattern', '"cli:\\x34\\x32"'], ['cli:42']),
    scan('--count', '--scan --count 200', KEYS, { needs: '--count' }),
    scan('an empty database', `-n ${OTHER_DB} --scan`, []),
  ],
};

/** One small and one big key of each type. */
const SIZED = [
  ['MSET', 'cli:s', 'x', 'cli:string', 'x'.repeat(30_000)],
  ...[
    ['RPUSH', 'list', 300, (i) => [`item-${i}`]],
    ['SADD', 'set', 200, (i) => [`member-${i}`]],
    ['HSET', 'hash', 150, (i) => [`field-${i}`, i]],
    ['ZADD', 'zset', 140, (i) => [i, `member-${i}`]],
  ].flatMap(([command, type, count, item]) => [
    [command, `cli:small-${type}`, ...item(0)],
    [command, `cli:${type}`, ...range(count, item).flat()],
  ]),
  'XADD cli:small-stream 1 f v',
  ...range(30, (i) => `XADD cli:stream ${i + 1} f ${'v'.repeat(200)}`),
];
const LENGTHS = { string: 30_000, list: 300, set: 200, hash: 150, zset: 140, stream: 30 };
const biggest = (type, size) => new RegExp(`^Biggest +${type} found '?"cli:${type}"'? has ${size} `, 'm');

/** Memory usage differs between servers. The report must have the server's own figure, which must cover the data. */
const memkeys = (name, args, samples) =>
  check(name, async (t) => {
    const run = await t.prints(args, ['Sampled 12 keys in the keyspace!'], { given: SIZED });
    for (const [type, length] of Object.entries(LENGTHS)) {
      const bytes = await t.call(`MEMORY USAGE cli:${type} ${samples}`);
      run.expect(biggest(type, bytes));
      run.expectSame(Math.min(bytes, length), length, `the least number of bytes of cli:${type}`);
    }
  });

async function heat(t) {
  await t.configure('maxmemory-policy', 'allkeys-lfu');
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
    prints(
      '--bigkeys finds the biggest key of each type',
      '--bigkeys',
      [
        'Sampled 12 keys in the keyspace!',
        ...Object.entries(LENGTHS).flatMap(([type, length]) => [
          biggest(type, length),
          `\n2 ${type}s with ${length + 1} `,
        ]),
      ],
      { given: SIZED },
    ),
    prints('--bigkeys on an empty server', '--bigkeys', ['Sampled 0 keys in the keyspace!']),
    memkeys('--memkeys', '--memkeys', ''),
    memkeys('--memkeys-samples', '--memkeys --memkeys-samples 1000', 'SAMPLES 1000'),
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
        ...['list', 'set', 'hash', 'zset', 'stream'].map((type) => `"cli:${type}" has ${LENGTHS[type]} `),
      ],
      { given: SIZED, needs: '--keystats' },
    ),
  ],
};
