/** Commands on the command line and on standard input. */
import { OTHER_DB } from '../servers.mjs';
import { check, prints } from '../session.mjs';

const WRONG_TYPE = 'WRONGTYPE Operation against a key holding the wrong kind of value';
const ALL_BYTES = Buffer.from(Array.from({ length: 256 }, (_, i) => i));

/** A check of the lines that one connection sends, each with its reply as a terminal shows it. */
export const dialogue = (name, rows, { args = '', ...options } = {}) =>
  prints(name, `--no-raw ${args}`, rows.map(([, reply]) => reply).join('\n'), {
    input: rows.map(([line]) => `${line}\n`).join(''),
    ...options,
  });

export const COMMANDS = {
  name: 'commands',
  about: 'single commands, with -n, -r and -e',
  checks: [
    prints('PING', 'ping', 'PONG'),
    check('SET and GET', async (t) => {
      await t.prints(['set', 'cli:k', 'Émile says hello'], 'OK');
      await t.prints('get cli:k', 'Émile says hello');
      await t.prints('strlen cli:k', '17');
    }),
    check('an expiry time', async (t) => {
      await t.prints('set cli:k v exat 4102444800', 'OK');
      await t.prints('expiretime cli:k', '4102444800');
    }),
    check('-n selects a database', async (t) => {
      await t.prints(`-n ${OTHER_DB} set cli:k other`, 'OK');
      await t.prints(`-n ${OTHER_DB} get cli:k`, 'other');
      await t.prints('exists cli:k', '0');
    }),
    prints('-r and -i repeat a command', '-r 3 -i 0.01 incr cli:n', '1\n2\n3'),
    prints('-e exits with 1 after an error', '-e lpush cli:k x', WRONG_TYPE, { given: ['SET cli:k v'], code: 1 }),
    prints('an unknown command', 'nosuch a', "ERR unknown command 'nosuch', with args beginning with: 'a' "),
    prints('a wrong number of arguments', 'get', "ERR wrong number of arguments for 'get' command"),
    check('--quoted-input sends any byte', async (t) => {
      await t.prints(['--quoted-input', 'set', 'cli:k', '"a\\x00\\r\\nb"'], 'OK');
      await t.holds('GET cli:k', 'a\0\r\nb');
    }),
    prints('--name names the connection', '--name probe client getname', 'probe', { needs: '--name' }),
    check('a blocked command gets a later write', async (t) => {
      const waiting = t.start('blpop cli:queue 0', { input: '' });
      await t.prints('rpush cli:queue job', '1');
      await waiting.until('cli:queue\njob');
    }),
    check('INFO is printed as text', (t) =>
      t.prints('--no-raw info keyspace', /^# Keyspace\r\ndb0:keys=2,expires=1,/, {
        given: ['SET cli:a 1', 'SET cli:b 2 EX 1000'],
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
      ['incr cli:k', '(error) ERR value is not an integer or out of range'],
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
      const { stdout } = await t.prints(['-D', '', 'dump', 'cli:from'], [], { given: ['RPUSH cli:from a b 3'] });
      await t.prints('-X tag restore cli:to 0 tag replace', 'OK', { input: stdout });
      await t.holds('LRANGE cli:to 0 -1', ['a', 'b', '3']);
    }),
    prints('help shows the syntax from COMMAND DOCS', '', [/GETRANGE key start end/, /group: string/], {
      input: 'help getrange\n',
    }),
  ],
};

export const TRANSACTIONS = {
  name: 'transactions',
  about: 'MULTI, EXEC, DISCARD and WATCH',
  checks: [
    dialogue('EXEC returns each reply', [
      ['multi', 'OK'],
      ['set cli:n 41', 'QUEUED'],
      ['incr cli:n', 'QUEUED'],
      ['exec', '1) OK\n2) (integer) 42'],
    ]),
    dialogue('DISCARD drops the commands', [
      ['multi', 'OK'],
      ['set cli:k v', 'QUEUED'],
      ['discard', 'OK'],
      ['exists cli:k', '(integer) 0'],
      ['exec', '(error) ERR EXEC without MULTI'],
    ]),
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
    check("WATCH notices another client's write", async (t) => {
      const run = t.start('--no-raw');
      run.type('watch cli:k');
      await run.until('OK');
      await t.given('SET cli:k theirs');
      for (const line of ['multi', 'set cli:k mine', 'exec', 'get cli:k']) run.type(line);
      await run.until('OK\nOK\nQUEUED\n(nil)\n"theirs"');
    }),
  ],
};
