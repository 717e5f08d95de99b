/** What the relay concludes from the messages of a Postgres connection. */
import { expect, test } from 'vitest';
import { isPostgresStartup, Postgres } from '../../../src/embed/relay/postgres.js';

const STARTUP = '\0\0\0\x10\0\x03\0\0user\0a\0\0';
const SSL_REQUEST = '\0\0\0\x08\x04\xd2\x16\x2f';
const ERROR = 'ESERROR\0Mfailed\0\0';

const bytesOf = (text: string) => Buffer.from(text, 'latin1');
/** The first character of each message is its type. */
const encode = (messages: string[]) =>
  bytesOf(messages.map((text) => `${text[0]}\0\0\0${String.fromCharCode(text.length + 3)}${text.slice(1)}`).join(''));

function connect() {
  const postgres = new Postgres();
  const receive = (...messages: string[]) => postgres.rowsIn(encode(messages));
  function send(...messages: string[]) {
    const requests = postgres.requestsIn(encode(messages));
    for (const request of requests) request.onSent();
    return requests;
  }
  expect(String(postgres.requestsIn(bytesOf(SSL_REQUEST))[0].answer)).toBe('N');
  postgres.requestsIn(bytesOf(STARTUP))[0].onSent();
  expect(postgres.isAnswering).toBe(true);
  receive('ZI');
  return { postgres, send, receive };
}

test('a transaction stays open after an error, until ROLLBACK', () => {
  const { postgres, send, receive } = connect();
  for (const [query, replies, isInTransaction, result] of [
    ['SELECT 1/0', [ERROR, 'ZI'], false, '(error) failed'],
    ['BEGIN', ['CBEGIN\0', 'ZT'], true, 'OK'],
    ['INSERT', ['CINSERT 0 2\0', 'ZT'], true, '2 rows'],
    ['SELECT 1/0', [ERROR, 'ZE'], true, '(error) failed'],
    ['ROLLBACK', ['CROLLBACK\0', 'ZI'], false, 'OK'],
  ]) {
    expect(send(`Q${query}\0`)[0].statements).toEqual([query]);
    receive(...replies);
    expect(postgres).toMatchObject({ isInTransaction, result, isAnswering: false });
  }
});

// `>` sends messages of these types, and `<` receives them. After a step with `!`, the server owes nothing.
// biome-ignore format: a table
test.each([
  ['a query',                    '>Q <TDC <Z!'],
  ['pipelined queries',          '>QQ <CZ <CZ!'],
  ['a Sync',                     '>PBES <12C <Z!'],
  ['a Flush',                    '>PDH <1t <T! >BEH <2D <s! >CH <3!'],
  ['an error before a Sync',     '>PBES <E <Z! >Q <CZ!'],
  ['an error before a Flush',    '>PBEH <E! >BEH! >S <Z! >PH <1!'],
  ['an error without a request', '<E! >Q'],
  ['COPY',                       '>Q <G! >d! >c <C <Z!'],
  ['COPY in both directions',    '>Q <W! >c <CZ!'],
  ['COPY after a Sync',          '>BES <2G! >d! >cS <C <Z!'],
  ['an aborted COPY',            '>Q <G! >f <E <Z!'],
  ['a rejected COPY',            '>Q <G! >d! <EZ! >c!'],
])('the end of the reply is found for %s', (_, steps) => {
  const { postgres, send, receive } = connect();
  for (const step of steps.split(' ')) {
    (step.startsWith('>') ? send : receive)(...step.match(/\w/g));
    expect(postgres.isAnswering, step).toBe(!step.endsWith('!'));
  }
});

test('an execution shows its prepared statement, until that is closed', () => {
  const { send } = connect();
  const statementsOf = (...messages: string[]) => send(...messages, 'S').map(({ statements }) => statements);
  expect(statementsOf('Ps\0SELECT $1\0')).toEqual([[]]);
  expect(statementsOf('Bp\0s\0', 'Ep\0')).toEqual([['SELECT $1']]);
  expect(statementsOf('CPp\0', 'Ep\0')).toEqual([['FETCH p']]);
  expect(statementsOf('CSs\0', 'Bp\0s\0', 'Ep\0')).toEqual([['EXECUTE s']]);
});

test('the digest of the parameters depends on their values, not on the names', () => {
  const { send } = connect();
  const [first, renamed, changed] = ['Bp\0s\0a', 'Bqq\0t\0a', 'Bp\0s\0b'].map((bind) => send(bind, 'S')[0].parameters);
  expect([renamed === first, changed === first]).toEqual([true, false]);
});

test('each fetch from a suspended portal counts its own rows', () => {
  const { postgres, receive } = connect();
  receive('Da', 'Db', 's', 'Dc', 'Dd', 's');
  expect(postgres.result).toBe('2 rows');
});

test('only data rows are returned, also if they arrive byte by byte', () => {
  const { postgres } = connect();
  const rows = [...encode(['Tn', 'Da', 'CSELECT 1\0', 'ZI'])].flatMap((byte) => postgres.rowsIn(Buffer.of(byte)));
  expect(rows).toEqual([encode(['Da'])]);
});

test('only a whole startup message identifies Postgres', () => {
  const others = ['\0', `${STARTUP}x`, STARTUP.replace('user', 'name'), STARTUP.replace('\x03', '\x02')];
  expect([STARTUP, SSL_REQUEST, ...others].filter((text) => isPostgresStartup(bytesOf(text)))).toEqual([
    STARTUP,
    SSL_REQUEST,
  ]);
});
