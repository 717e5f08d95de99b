/** Commands on the command line and on standard input. */
import { until } from '../../../support/until.mjs';
import { OTHER_DB } from '../servers.mjs';
import { check, prints } from '../session.mjs';

const WRONG_TYPE = 'WRONGTYPE Operation against a key holding the wrong kind of value';
const NOT_INTEGER = 'ERR value is not an integer or out of range';
/** The TTL of a key that was given 70,000 seconds. The time that passes during a check may change the last digits. */
const TTL = /^\(integer\) (70000|69\d{3})$/;
const ALL_BYTES = Buffer.from(Array.from({ length: 256 }, (_, i) => i));

/** A check of the lines that one connection sends, each with its reply as a terminal shows it. */
export const dialogue = (name, rows, { args = '', ...options } = {}) =>
  prints(name, `--no-raw ${args}`, rows.map(([, reply]) => reply).join('\n'), {
    input: rows.map(([line]) => `${line}\n`).join(''),
    ...options,
  });

/** The same rows, each as its own command line. */
const lines = (name, rows) =>
  check(name, async (t) => {
    for (const [line, reply] of rows) await t.prints(`--no-raw ${line}`, reply);
  });

export const COMMANDS = {
  name: 'commands',
  about: 'single commands, with -n, -r and -e',
  checks: [
    lines('PING', [
      ['ping', 'PONG'],
      ['ping back', '"back"'],
    ]),
    check('SET and GET', async (t) => {
      await t.prints(['--no-raw', 'set', 'cli:k', 'Émile says hello'], 'OK', { given: ['SET cli:k before'] });
      await t.prints('get cli:k', 'Émile says hello');
      await t.prints('--no-raw get cli:K', '(nil)');
    }),
    lines('STRLEN, EXISTS and DEL', [
      ['set cli:k Émile-says-hello', 'OK'],
      ['strlen cli:k', '(integer) 17'],
      ['exists cli:k', '(integer) 1'],
      ['del cli:k cli:none', '(integer) 1'],
      ['exists cli:k', '(integer) 0'],
    ]),
    lines('an expiry time', [
      ['set cli:k v', 'OK'],
      ['ttl cli:k', '(integer) -1'],
      ['expire cli:k 70000', '(integer) 1'],
      ['ttl cli:k', TTL],
      ['pttl cli:k', /^\(integer\) (70000000|69\d{6})$/],
      ['pexpire cli:k 70000000', '(integer) 1'],
      ['ttl cli:k', TTL],
      ['expire cli:none 5', '(integer) 0'],
      ['ttl cli:none', '(integer) -2'],
    ]),
    lines('SET with EX, PX, NX and XX', [
      ['set cli:k never xx', '(nil)'],
      ['set cli:k first nx ex 70000', 'OK'],
      ['set cli:k never nx', '(nil)'],
      ['get cli:k', '"first"'],
      ['ttl cli:k', TTL],
      ['set cli:k second xx', 'OK'],
      ['ttl cli:k', '(integer) -1'],
      ['set cli:k third px 70000000', 'OK'],
      ['ttl cli:k', TTL],
    ]),
    check('a key expires', async (t) => {
      await t.given('SET cli:k v', 'SET cli:stays v');
      for (const line of ['expire cli:stays 1000', 'expire cli:k 1']) await t.prints(line, '1');
      await until(async () => (await t.call('GET cli:k')) === null, { timeoutMs: 10_000 }).catch(() => {});
      await t.prints('--no-raw get cli:k', '(nil)');
      await t.prints('get cli:stays', 'v');
    }),
    check('-n selects a database', async (t) => {
      await t.prints(`-n ${OTHER_DB} set cli:k other`, 'OK');
      await t.prints(`-n ${OTHER_DB} get cli:k`, 'other');
      for (const db of [0, 1]) await t.prints(`-n ${db} --no-raw get cli:k`, '(nil)');
      await t.prints('select 2000000000', 'ERR DB index is out of range');
    }),
    prints('-r and -i repeat a command', '-r 3 -i 0.01 incr cli:n', '1\n2\n3'),
    check('-e exits with 1 after an error', async (t) => {
      await t.prints('-e incr cli:k', NOT_INTEGER, { given: ['SET cli:k v'], code: 1 });
      await t.prints('-e get cli:k', 'v');
    }),
    check('a key of another type', async (t) => {
      await t.given('SET cli:k v', 'RPUSH cli:l a');
      for (const line of ['get cli:l', 'rpush cli:k a']) await t.prints(line, WRONG_TYPE);
    }),
    prints('an unknown command', 'nosuch a', "ERR unknown command 'nosuch', with args beginning with: 'a' "),
    prints('a wrong number of arguments', 'get', "ERR wrong number of arguments for 'get' command"),
    check('--quoted-input sends any byte', async (t) => {
      await t.prints(['--quoted-input', 'set', 'cli:k', '"a\\x00\\r\\nb"'], 'OK');
      await t.holds('GET cli:k', 'a\0\r\nb');
    }),
    prints('--name names the connection', '--name probe client getname', 'probe', { needs: '--name' }),
    check('a blocked command gets a later write', async (t) => {
      // The client may arrive after its write. The runner's own command is sent before the writer starts.
      const waiting = t.start('--csv blpop cli:other cli:queue 0', { input: '' });
      const wire = await t.wire('-2');
      await wire('blpop cli:early 0');
      for (const key of ['cli:early', 'cli:queue']) await t.prints(`rpush ${key} job`, '1');
      await waiting.until('"cli:queue","job"');
      await wire(null, '*2\r\n$9\r\ncli:early\r\n$3\r\njob\r\n');
      await t.holds('EXISTS cli:queue', 0);
    }),
    check('INFO is printed as text', (t) =>
      t.prints('--no-raw info keyspace', /^# Keyspace\r\ndb0:keys=3,expires=1,.*\r\ndb3:keys=1,expires=0,.*\r$/, {
        given: [...['a', 'b', 'c'].map((key) => `SET cli:${key} v`), 'EXPIRE cli:b 1000', 'SELECT 3', 'SET cli:a v'],
      }),
    ),
  ],
};

export const STDIN = {
  name: 'stdin',
  about: 'commands and arguments from standard input, with -x and -X',
  checks: [
    dialogue('one command on each line', [
      ['set cli:k "two words"', 'OK'],
      ['append cli:k "\\x21"', '(integer) 10'],
      ['get cli:k', '"two words!"'],
    ]),
    dialogue('an error does not end the session', [
      ['set cli:k v', 'OK'],
      ['incr cli:k', `(error) ${NOT_INTEGER}`],
      ['get cli:k', '"v"'],
    ]),
    dialogue('SELECT lasts until the next SELECT', [
      [`select ${OTHER_DB}`, 'OK'],
      ['set cli:k v', 'OK'],
      ['select 0', 'OK'],
      ['get cli:k', '(nil)'],
      [`select ${OTHER_DB}`, 'OK'],
      ['get cli:k', '"v"'],
    ]),
    prints('a number repeats a command', '', '1\n2\n3', { input: '3 incr cli:n\n' }),
    check('-x stores a megabyte with every byte value', async (t) => {
      const value = Buffer.concat(Array(4096).fill(ALL_BYTES));
      await t.prints('-x set cli:k', 'OK', { input: value });
      const run = await t.prints(['-D', '', 'get', 'cli:k'], []);
      run.expectSame([run.stdout.length, run.stdout.equals(value)], [value.length, true], 'length and equality');
    }),
    check('-X restores what DUMP printed', async (t) => {
      const { stdout } = await t.prints(['-D', '', 'dump', 'cli:from'], [], { given: ['SET cli:from dumped'] });
      const restore = (input, expected) => t.prints('-X tag restore cli:to 70000000 tag', expected, { input });
      const damaged = Buffer.from(stdout.toString('latin1').replace('dumped', 'damped'), 'latin1');
      await restore(damaged, 'ERR DUMP payload version or checksum are wrong');
      await restore(stdout, 'OK');
      await restore(stdout, 'BUSYKEY Target key name already exists.');
      await t.holds('GET cli:to', 'dumped');
      await t.prints('ttl cli:to', /^(70000|69\d{3})$/);
    }),
    check('help shows the syntax from COMMAND DOCS', async (t) => {
      // Without an answer, the client prints its built-in help.
      await t.prints(
        '--csv command docs getrange',
        /^"getrange","summary","[^"]+","since","2\.4\.0","group","string",/,
      );
      const expected = /^\s*GETRANGE key start end\s+summary: .+\s+since: 2\.4\.0\s+group: string\s*$/;
      await t.prints('', expected, { input: 'help getrange\n' });
    }),
  ],
};

const watched = (name, written, before, ending) =>
  check(name, async (t) => {
    const run = await t.start('--no-raw').type('watch cli:first cli:k').until('OK');
    await t.given(`SET ${written} theirs`);
    run.type(...before, 'multi', 'set cli:k mine', 'exec', 'get cli:k');
    const first = `${'OK\n'.repeat(2 + before.length)}QUEUED\n${ending}`;
    await run.until(first);
    // EXEC ends the watch, whether it succeeds or not.
    await t.given('SET cli:k later');
    await run.type('multi', 'get cli:k', 'exec').until(`${first}\nOK\nQUEUED\n1) "later"`);
  });

export const TRANSACTIONS = {
  name: 'transactions',
  about: 'MULTI, EXEC, DISCARD and WATCH',
  checks: [
    dialogue('EXEC returns each reply', [
      ['multi', 'OK'],
      ['set cli:n 41', 'QUEUED'],
      ['incr cli:n', 'QUEUED'],
      ['exec', '1) OK\n2) (integer) 42'],
      ['get cli:n', '"42"'],
    ]),
    dialogue('DISCARD drops the commands', [
      ['multi', 'OK'],
      ['set cli:k v', 'QUEUED'],
      ['discard', 'OK'],
      ['exists cli:k', '(integer) 0'],
      ['exec', '(error) ERR EXEC without MULTI'],
      ['discard', '(error) ERR DISCARD without MULTI'],
    ]),
    // Valkey has other texts than Redis.
    prints('MULTI and WATCH are refused in a transaction', '--no-raw', /^OK\n(\(error\) ERR (?!unknown).*\n){2}OK$/, {
      input: 'multi\nmulti\nwatch cli:k\ndiscard\n',
    }),
    dialogue('a refused command aborts the transaction', [
      ['multi', 'OK'],
      ['set cli:k v', 'QUEUED'],
      ['get', "(error) ERR wrong number of arguments for 'get' command"],
      ['exec', '(error) EXECABORT Transaction discarded because of previous errors.'],
      ['exists cli:k', '(integer) 0'],
    ]),
    dialogue('a failed command does not stop the others', [
      ['multi', 'OK'],
      ['set cli:k v', 'QUEUED'],
      ['lpop cli:k', 'QUEUED'],
      ['get cli:k', 'QUEUED'],
      ['exec', `1) OK\n2) (error) ${WRONG_TYPE}\n3) "v"`],
    ]),
    check('another client sees no write before EXEC', async (t) => {
      const run = await t.start('--no-raw').type('multi', 'set cli:k v').until('OK\nQUEUED');
      await t.holds('GET cli:k', null);
      await run.type('exec').until('OK\nQUEUED\n1) OK');
      await t.holds('GET cli:k', 'v');
    }),
    watched("WATCH notices another client's write", 'cli:k', [], '(nil)\n"theirs"'),
    watched('WATCH ignores a write to another key', 'cli:other', [], '1) OK\n"mine"'),
    watched('UNWATCH forgets the write', 'cli:k', ['unwatch'], '1) OK\n"mine"'),
  ],
};
