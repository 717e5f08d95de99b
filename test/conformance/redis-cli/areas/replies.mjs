/** Every reply type in RESP2 and RESP3, and the output formats. `--no-raw` shows the type of a reply. */
import { check, prints } from '../session.mjs';

const DATA = ['SET cli:s text', 'RPUSH cli:l a b', 'HSET cli:h f v', 'SADD cli:u m', 'ZADD cli:z 1.5 m inf top'];
const BIG = '1234567890123456789012345678901234567890';
const lua = (value) => ['eval', `redis.setresp(3); return ${value}`, '0'];

// biome-ignore format: a table
const TYPES = [
  // type             command                          RESP2                               RESP3, if it differs
  ['simple string',   'type cli:s',                    'string'],
  ['error',           'incr cli:s',                    '(error) ERR value is not an integer or out of range'],
  ['integer',         'decrby cli:n 9007199254740993', '(integer) -9007199254740993'],
  ['bulk string',     'get cli:s',                     '"text"'],
  ['empty string',    'getrange cli:s 9 10',           '""'],
  ['null',            'get cli:none',                  '(nil)'],
  ['null array',      'blpop cli:none 0.01',           '(nil)'],
  ['array',           'lrange cli:l 0 -1',             '1) "a"\n2) "b"'],
  ['empty array',     'lrange cli:none 0 -1',          '(empty array)'],
  ['array with null', 'mget cli:s cli:none',           '1) "text"\n2) (nil)'],
  ['nested array',    'lmpop 1 cli:l left',            '1) "cli:l"\n2) 1) "a"'],
  ['map',             'hgetall cli:h',                 '1) "f"\n2) "v"',                   '1# "f" => "v"'],
  ['empty map',       'hgetall cli:none',              '(empty array)',                    '(empty hash)'],
  ['set',             'smembers cli:u',                '1) "m"',                           '1~ "m"'],
  ['empty set',       'smembers cli:none',             '(empty array)',                    '(empty set)'],
  ['double',          'zscore cli:z m',                '"1.5"',                            '(double) 1.5'],
  ['infinity',        'zscore cli:z top',              '"inf"',                            '(double) inf'],
  ['pairs',           'zrange cli:z 0 0 withscores',   '1) "m"\n2) "1.5"', '1) 1) "m"\n   2) (double) 1.5'],
  ['true',            lua('true'),                     '(integer) 1',                      '(true)'],
  ['false',           lua('false'),                    '(integer) 0',                      '(false)'],
  ['verbatim string', lua("{verbatim_string={format='txt',string='a b'}}"), '"a b"',       'a b'],
];

const typeCheck = (protocol, type, command, expected, options) => {
  const args = [protocol, '--no-raw', ...(typeof command === 'string' ? command.split(' ') : command)];
  return prints(type, args, expected, { given: DATA, ...options });
};

export const RESP2 = {
  name: 'resp2',
  about: 'each reply type with -2',
  checks: [
    ...TYPES.map(([type, command, expected]) => typeCheck('-2', type, command, expected)),
    typeCheck('-2', 'big number', lua(`{big_number='${BIG}'}`), `"${BIG}"`),
  ],
};

export const RESP3 = {
  name: 'resp3',
  about: 'each reply type with -3',
  checks: [
    ...TYPES.map(([type, command, resp2, resp3 = resp2]) => typeCheck('-3', type, command, resp3)),
    // The clients parse a big number but cannot print it. Their complaint has hiredis' number for the type.
    typeCheck('-3', 'big number', lua(`{big_number='${BIG}'}`), 'Unknown reply type: 13', {
      code: 1,
      skip: (client) => client.isShim && 'the expected output is a complaint of the real clients',
    }),
    check('attribute', null, { skip: (client) => `${client.name} cannot read attributes` }),
    check('push', async (t) => {
      const run = t.start('-3 --no-raw --show-pushes yes');
      for (const line of ['client tracking on', 'get cli:k']) run.type(line);
      await run.until('OK\n(nil)');
      await t.given('SET cli:k v');
      run.type('ping');
      await run.until("OK\n(nil)\n-> invalidate: 'cli:k'\nPONG");
    }),
    prints('HELLO 3 switches a session', '--no-raw', [/# "proto" => \(integer\) 3$/m, /\n1# "f" => "v"$/], {
      given: DATA,
      input: 'hello 3\nhgetall cli:h\n',
    }),
    prints('HELLO refuses an unknown version', 'hello 4', 'NOPROTO unsupported protocol version'),
  ],
};

export const FORMATS = {
  name: 'formats',
  about: '--raw, --csv, --json and --quoted-json',
  checks: [
    prints('--raw with -d and -D', '--raw -d , -D ; -r 2 lrange cli:l 0 -1', 'a,b;a,b;', { given: DATA }),
    prints('--csv', '--csv mget cli:s cli:none', '"text",NULL', { given: DATA }),
    prints('--json prints a map as an object', '--json hgetall cli:h', '{"f":"v"}', { given: DATA }),
    prints('--json prints a double as a number', '--json zmscore cli:z m none', '[1.5,null]', { given: DATA }),
    prints('--json with -2', '-2 --json hgetall cli:h', '["f","v"]', { given: DATA }),
    prints('--quoted-json', '--quoted-json echo é', '"\\\\xc3\\\\xa9"'),
  ],
};
