/** Command lines whose output must be the same for redis-cli and `sextet cli`. They run in order on one server. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';

export const GOLDEN_PATH = join(import.meta.dirname, 'output.json');
export const SERVER_CONFIG = { 'enable-debug-command': 'yes', requirepass: 'secret' };

const PROTOCOL_TYPES = 'string integer double null array set map verbatim true false'.split(' ');

/** Produces every type of reply, also empty and nested, and the states of a connection. */
const SCRIPT = String.raw`flushall
set "bin\xff" "a\"b\\c\r\n\t\a\b\x00\x0c\x7f\xc3\xa9\xff"
get "bin\xff"
get 'it\'s missing'
incrby big 9223372036854775807
rpush list 1 2 3 4 5 6 7 8 9 10 ''
lrange list 0 -1
lrange none 0 -1
smembers none
hgetall none
hset hash a 1 b 2
hgetall hash
zadd zset 1.5 a inf b
zrange zset 0 -1 withscores
xadd stream 1-1 a b
xread streams stream 0
eval "return {1,{2,{},{err='ERR inner'}},false,{ok='fine'}}" 0
eval "redis.setresp(3); return {map={k={map={one={1}}}}}" 0
nothing here
get "unbalanced

3 incr counter
multi
incr counter
lpop counter
exec
select 2
dbsize
${PROTOCOL_TYPES.map((type) => `debug protocol ${type}`).join('\r\n')}
quit
ping
`;

/** @type {readonly (readonly [args: string, stdin?: string])[]} `{url}` is the server's URL. */
export const CASES = [
  ['', SCRIPT],
  ['--no-raw', SCRIPT],
  ['--no-raw -3', SCRIPT],
  ['--raw -3', SCRIPT],
  ['--json', SCRIPT],
  ['--json -2', SCRIPT],
  ['--csv -3', SCRIPT],
  ['--no-raw info keyspace'],
  ['-r 2 -i 0.01 lrange list -2 -1'],
  ['-e lpop hash'],
  ['-x -n 1 set piped', 'a\xff\r\nb\n'],
  ['--no-auth-warning -u {url}/1 --no-raw get piped'],
  ['--no-raw --scan --pattern bin*'],
  ['--pipe', '*3\r\n$3\r\nset\r\n$1\r\na\r\n$1\r\nx\r\nincr a\r\nping'],
  [`--no-raw --eval script.lua a b , c`],
  ['-d , -D ; -r 2 lrange list 0 2'],
  ['-X tag lpos list tag rank 1', '3'],
  [String.raw`--quoted-json --quoted-input mget "\xfe" "a"`],
  [String.raw`--quoted-json --quoted-input echo "\xff\\\n"`],
  [String.raw`--scan --quoted-pattern "bin\xff"`],
  ['-3 --show-pushes yes', 'debug protocol push\nping\n'],
];

/**
 * Runs a case. Bytes are given and returned as latin1 strings.
 * @param {readonly string[]} program
 * @param {number} port
 * @param {(typeof CASES)[number]} testCase
 */
export function runCase([program, ...prefix], port, [line, stdin = '']) {
  const words = line.replace('{url}', `redis://default:secret@127.0.0.1:${port}`).split(' ').filter(Boolean);
  const { stdout, stderr, status } = spawnSync(program, [...prefix, '-p', String(port), ...words], {
    cwd: import.meta.dirname,
    env: { ...process.env, REDISCLI_AUTH: 'secret' },
    input: Buffer.from(stdin, 'latin1'),
  });
  return { args: line, stdout: stdout.toString('latin1'), stderr: stderr.toString('latin1'), status };
}
