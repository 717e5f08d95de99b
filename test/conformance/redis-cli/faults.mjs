/** The wrong servers of `self-check.mjs`. Each stays valid RESP, so that only a comparison of values can notice it. */

/** Replaces a word of a request. */
const word = (from, to) => [new RegExp(`\\$\\d+\\r\\n${from}\\r\\n`, 'gi'), `$$${to.length}\r\n${to}\r\n`];
const command = (name) => new RegExp(`^\\*\\d+\\r\\n\\$\\d+\\r\\n${name}\\r\\n`, 'i');

/**
 * For `relay.mjs`. `request` and `reply` are arguments of `replace`, `after` must match the last request, and `fails`
 * is a check that must fail. The gate runs the first five.
 */
// biome-ignore format: a table
export const CORRUPTIONS = [
  { name: 'a dump with a wrong checksum', fails: 'replication: --rdb writes a complete dump',
    reply: ['redis-bits', 'redis-bitz'] },
  { name: 'a user is accepted with any password', fails: 'users: only the right password is accepted',
    request: word('>p[0-9a-f]{32}', 'nopass') },
  { name: 'TTL in milliseconds', fails: 'commands: an expiry time',
    request: word('ttl', 'pttl') },
  { name: 'UNSUBSCRIBE counts 0', fails: 'pubsub: each reply counts the remaining subscriptions',
    reply: [/(\nunsubscribe\r\n\$\d+\r\n\S+\r\n):\d+/g, '$1:0'] },
  { name: 'RESP3 messages as arrays', fails: 'pubsub: SUBSCRIBE with -3',
    reply: [/>(3\r\n\$7\r\nmessage)/g, '*$1'] },

  { name: 'PTTL in seconds', fails: 'commands: an expiry time',
    request: word('pttl', 'ttl') },
  { name: 'PEXPIRE in seconds', fails: 'commands: an expiry time',
    request: word('pexpire', 'expire') },
  { name: 'EX in milliseconds', fails: 'commands: SET with EX, PX, NX and XX',
    request: word('ex', 'px') },
  { name: 'PX in seconds', fails: 'commands: SET with EX, PX, NX and XX',
    request: word('px', 'ex') },
  { name: 'a key of another type counts as missing', fails: 'commands: a key of another type',
    reply: [/^-WRONGTYPE.*/, '$$-1'] },
  { name: 'keys never expire', fails: 'commands: a key expires',
    after: command('expire'), request: word('1', '1000') },
  { name: 'SELECT accepts any number', fails: 'commands: -n selects a database',
    reply: ['-ERR DB index is out of range', '+OK'] },
  { name: 'DEL counts missing keys', fails: 'commands: STRLEN, EXISTS and DEL',
    after: command('del'), reply: [':1', ':2'] },
  { name: 'RESTORE ignores the checksum', fails: 'stdin: -X restores what DUMP printed',
    reply: [/-ERR DUMP payload.*/, '+OK'] },
  { name: 'COMMAND DOCS is missing', fails: 'stdin: help shows the syntax from COMMAND DOCS',
    request: word('docs', 'count') },
  { name: 'a null array as a null string', fails: 'resp2: null array',
    reply: ['*-1\r\n', '$$-1\r\n'] },
  { name: 'an integer through a double', fails: 'resp2: integer',
    reply: [':-9007199254740993', ':-9007199254740992'] },
  { name: 'a score through a 32-bit float', fails: 'resp2: double',
    reply: ['16777217.5', '16777218.0'] },
  { name: 'CONFIG GET as an array', fails: 'resp3: CONFIG GET returns a map',
    after: command('config'), reply: ['%1', '*2'] },
  { name: "RESP2's null in RESP3", fails: 'resp3: null',
    reply: [/^_\r\n/, '$$-1\r\n'] },
  { name: 'a set as an array', fails: 'resp3: set',
    reply: [/^~/, '*'] },
  { name: 'a double as a string', fails: 'formats: --json prints a double as a number',
    reply: [',1.5\r\n', '$$3\r\n1.5\r\n'] },
  { name: 'WATCH aborts every transaction', fails: 'transactions: WATCH ignores a write to another key',
    after: command('exec'), reply: ['*1\r\n+OK\r\n', '*-1\r\n'] },
  { name: 'MULTI can be nested', fails: 'transactions: MULTI and WATCH are refused in a transaction',
    reply: ['-ERR MULTI calls can not be nested', '+OK'] },
  { name: 'a pattern matches too much', fails: 'pubsub: PSUBSCRIBE with -2',
    request: [/:\?\r/, ':*\r'], reply: [/:\*\r/g, ':?\r'] },
  { name: 'notifications of every class', fails: 'pubsub: keyspace notifications',
    request: word('K\\$', 'KA') },
  { name: 'MONITOR always names database 0', fails: 'monitor: a command with its time, database, client and quoted arguments',
    reply: [/ \[3 /g, ' [0 '] },
  { name: 'one write of a pipeline is lost', fails: 'pipe: 20,000 commands in RESP',
    request: [/value\r\n101\r/, 'value\r\n100\r'] },
  { name: 'MATCH ignores case', fails: 'scan: --pattern without a match',
    request: ['CLI:', 'cli:'] },
  { name: 'a Lua number is rounded', fails: 'eval: Lua values become replies',
    request: ['{3.9', '{4.0'] },
  { name: 'redis.pcall raises its error', fails: 'eval: redis.pcall returns the error',
    request: ['redis.pcall', ' redis.call'] },
  { name: "a script's status as a bulk string", fails: 'eval: a status reply',
    after: command('eval'), reply: [/^\+OK/, '$$2\r\nOK'] },
  { name: 'the stream has the wrong database', fails: 'replication: --replica prints the writes, and no reads',
    reply: ['SELECT\r\n$1\r\n3', 'SELECT\r\n$$1\r\n0'] },
  { name: 'the dump has a wrong expiry time', fails: 'replication: --rdb writes a complete dump',
    request: word('4102444801', '4102444800') },
  { name: 'MEMORY USAGE in bits', fails: 'analyses: --memkeys',
    after: command('memory'), reply: [/:(\d+)/g, (_, bytes) => `:${bytes * 8}`] },
  { name: 'a wrong reply to PING', fails: 'statistics: --latency-dist draws a spectrum',
    reply: ['+PONG', '+PANG'] },
  { name: 'used_memory in kilobytes', fails: 'statistics: --stat counts keys, memory, blocked clients and requests',
    reply: [/(\nused_memory:)(\d+)\d{3}\r/, (_, name, kilobytes) => `${name}000${kilobytes}\r`] },
  { name: 'a user may use any channel', fails: 'users: allowed and forbidden channels',
    request: word('&cli:own', '&*') },
];

/**
 * For the areas that start their own servers: the bytes that sextet sends, and the bytes of the same length that
 * `faulty-server.mjs` sends instead.
 */
// biome-ignore format: a table
export const FAULTS = {
  passwords:    ['-WRONGPASS ',               '+WRONGPASS '],
  tls:          ['\r\nencrypted\r\n',         '\r\ndecrypted\r\n'],
  sockets:      [' flags=U ',                 ' flags=N '],
  redirects:    ['-ASK 12182 ',               '-ASK 12183 '],
  create:       ['\r\nvalue-of-cli:2\r\n',    '\r\nvalue-of-cli:4\r\n'],
  reshard:      ['timeout\r\n$4\r\n7000\r\n', 'timeout\r\n$4\r\n5000\r\n'],
  fix:          ['-TRYAGAIN ',                '-TRYLATER '],
  import:       ['BUSYKEY ',                  'BUSYKEX '],
};
