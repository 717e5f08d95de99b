/** Every reply type in RESP2 and RESP3, and the output formats. `--no-raw` shows the type of a reply. */
import { check, prints } from '../session.mjs';

/** A check writes only the keys that it names. */
const DATA = {
  'cli:s': ['SET cli:s text'],
  'cli:e': [['SET', 'cli:e', '']],
  'cli:l': ['RPUSH cli:l b', 'RPUSH cli:l a'],
  'cli:h': ['HSET cli:h f v'],
  'cli:u': ['SADD cli:u m'],
  'cli:z': ['ZADD cli:z 1.5 m'],
  // A 32-bit float cannot hold this score, and each server prints the same digits for it.
  'cli:d': ['ZADD cli:d 16777217.5 m'],
  'cli:i': ['ZADD cli:i -inf m'],
};
const dataOf = (line) => (line.match(/cli:\w+/g) ?? []).flatMap((key) => DATA[key] ?? []);
const withData = (name, args, expected) => prints(name, args, expected, { given: dataOf(args) });
const BIG = '1234567890123456789012345678901234567890';
const lua = (value) => ['eval', `redis.setresp(3); return ${value}`, '0'];

// biome-ignore format: a table
const TYPES = [
  // type             command                          RESP2                               RESP3, if it differs
  ['simple string',   'type cli:s',                    'string'],
  ['error',           'incr cli:s',                    '(error) ERR value is not an integer or out of range'],
  ['integer',         'decrby cli:n 9007199254740993', '(integer) -9007199254740993'],
  ['bulk string',     'get cli:s',                     '"text"'],
  ['empty string',    'get cli:e',                     '""'],
  ['null',            'get cli:none',                  '(nil)'],
  ['null array',      'blpop cli:none 1',              '(nil)'],
  ['array',           'lrange cli:l 0 -1',             '1) "b"\n2) "a"'],
  ['empty array',     'lrange cli:none 0 -1',          '(empty array)'],
  ['array with null', 'mget cli:s cli:none',           '1) "text"\n2) (nil)'],
  ['map',             'hgetall cli:h',                 '1) "f"\n2) "v"',                   '1# "f" => "v"'],
  ['empty map',       'hgetall cli:none',              '(empty array)',                    '(empty hash)'],
  ['set',             'smembers cli:u',                '1) "m"',                           '1~ "m"'],
  ['empty set',       'smembers cli:none',             '(empty array)',                    '(empty set)'],
  ['double',          'zscore cli:d m',                '"16777217.5"',                     '(double) 16777217.5'],
  ['infinity',        'zscore cli:i m',                '"-inf"',                           '(double) -inf'],
  ['pairs',           'zrange cli:z 0 0 withscores',   '1) "m"\n2) "1.5"', '1) 1) "m"\n   2) (double) 1.5'],
  ['true',            lua('true'),                     '(integer) 1',                      '(true)'],
  ['false',           lua('false'),                    '(integer) 0',                      '(false)'],
  ['verbatim string', lua("{verbatim_string={format='txt',string='a b'}}"), '"a b"',       'a b'],
];

/** The client prints these types like others, so their bytes are compared too. */
// biome-ignore format: a table
const FRAMES = {
  'null':            { '-2': '$-1\r\n',                       '-3': '_\r\n' },
  'null array':      { '-2': '*-1\r\n',                       '-3': '_\r\n' },
  'array with null': { '-2': '*2\r\n$4\r\ntext\r\n$-1\r\n',   '-3': '*2\r\n$4\r\ntext\r\n_\r\n' },
  'verbatim string': { '-2': '$3\r\na b\r\n',                 '-3': '=7\r\ntxt:a b\r\n' },
  'big number':      { '-2': `$${BIG.length}\r\n${BIG}\r\n`,  '-3': `(${BIG}\r\n` },
};

function typeCheck(protocol, type, command, expected, options) {
  const words = typeof command === 'string' ? command.split(' ') : command;
  const run = async (t) => {
    await t.given(...dataOf(words.join(' ')));
    await t.prints([protocol, '--no-raw', ...words], expected, options);
    if (type in FRAMES) await (await t.wire(protocol))(words, FRAMES[type][protocol]);
  };
  return check(type, run, options);
}

const nested = (protocol) =>
  prints('nested array', `${protocol} --no-raw`, 'OK\nQUEUED\n1) 1) "text"\n   2) (nil)', {
    given: DATA['cli:s'],
    input: 'multi\nmget cli:s cli:none\nexec\n',
  });

const HELLO = /^"server","\w+","version","[\d.]+","proto",3,"id",\d+,"mode","standalone","role","master","modules",.*$/;

export const RESP2 = {
  name: 'resp2',
  about: 'each reply type with -2',
  checks: [
    ...TYPES.map(([type, command, expected]) => typeCheck('-2', type, command, expected)),
    nested('-2'),
    typeCheck('-2', 'big number', lua(`{big_number='${BIG}'}`), `"${BIG}"`),
  ],
};

export const RESP3 = {
  name: 'resp3',
  about: 'each reply type with -3',
  checks: [
    ...TYPES.map(([type, command, resp2, resp3 = resp2]) => typeCheck('-3', type, command, resp3)),
    nested('-3'),
    // The clients parse a big number but cannot print it. Their complaint has hiredis' number for the type.
    typeCheck('-3', 'big number', lua(`{big_number='${BIG}'}`), 'Unknown reply type: 13', {
      code: 1,
      skip: (client) => client.isShim && 'the expected output is a complaint of the real clients',
    }),
    check('attribute', null, { skip: (client) => `${client.name} cannot read attributes` }),
    check('push', async (t) => {
      const run = t.start('-3 --no-raw --show-pushes yes');
      await run.type('client tracking on', 'get cli:k').until('OK\n(nil)');
      // Only a key that the client has read is invalidated, and only once.
      await t.given('SET cli:unread v', 'SET cli:k v', 'SET cli:k w');
      await run.type('ping').until("OK\n(nil)\n-> invalidate: 'cli:k'\nPONG");
    }),
    prints('CONFIG GET returns a map', '-3 --no-raw config get maxmemory', /^1# "maxmemory" => "\d+"$/),
    check('HELLO 3 switches a session', async (t) => {
      await t.prints('--csv hello 3', HELLO);
      const wire = await t.wire('-3');
      await wire('GET cli:none', '_\r\n');
      await wire('HELLO 2', /^\*.*\r\nproto\r\n:2\r\n/s);
      await wire('GET cli:none', '$-1\r\n');
    }),
    prints('HELLO refuses an unknown version', 'hello 4', 'NOPROTO unsupported protocol version'),
  ],
};

export const FORMATS = {
  name: 'formats',
  about: '--raw, --csv, --json and --quoted-json',
  checks: [
    withData('--raw with -d and -D', '--raw -d , -D ; -r 2 lrange cli:l 0 -1', 'b,a;b,a;'),
    withData('--csv', '--csv mget cli:s cli:none', '"text",NULL'),
    withData('--json prints a map as an object', '--json hgetall cli:h', '{"f":"v"}'),
    withData('--json prints a double as a number', '--json zscore cli:z m', '1.5'),
    withData('--json with -2', '-2 --json hgetall cli:h', '["f","v"]'),
    prints('--quoted-json', '--quoted-json echo é', '"\\\\xc3\\\\xa9"'),
  ],
};
