/** What the relay concludes from the packets of a MySQL connection. */
import { describe, expect, test } from 'vitest';
import { Mysql } from '../../../src/embed/relay/mysql.js';

const [IN_TRANSACTION, MORE_RESULTS] = [1, 8];
const ERROR = '\xff\x26\x04#23000failed';
const COLUMN = '\x03def';
const byte = String.fromCharCode;
const ok = (status = 0, rows = 0) => `\0${byte(rows)}\0${byte(status)}\0\0\0`;
const packet = (payload, sequence) => Buffer.from(`${byte(payload.length)}\0\0${byte(sequence)}${payload}`, 'latin1');

describe.each([
  ['with', '\0\0\0\0', ['\xfe\0\0\0\0']],
  ['without', '\0\0\0\x01', []],
])('%s EOF packets', (_, capabilities, eof) => {
  const rows = (status, ...values) => ['\x01', COLUMN, ...eof, ...values, `\xfe\0\0${byte(status)}\0`];

  function connect() {
    const mysql = new Mysql();
    /** Checks that the reply ends with its last packet, and no earlier. */
    function exchange(payload, replies, sequence = 0) {
      const [request] = mysql.requestsIn(packet(payload, sequence));
      request.onSent();
      const received = replies.flatMap((reply) => {
        expect(mysql.isAnswering).toBe(true);
        return mysql.rowsIn(packet(reply, 1)).map(String);
      });
      expect(mysql.isAnswering).toBe(false);
      return { ...request, received };
    }
    mysql.rowsIn(packet(`\x0a8.0\0${'\xff'.repeat(40)}`, 0));
    exchange(capabilities, ['\x01\x03', ok()], 1);
    return { mysql, exchange };
  }

  test('a transaction stays open after an error, until ROLLBACK', () => {
    const { mysql, exchange } = connect();
    for (const [query, replies, isInTransaction, result] of [
      ['INSERT', [ERROR], false, '(error) failed'],
      ['BEGIN', [ok(IN_TRANSACTION)], true, 'OK'],
      ['INSERT', [ok(IN_TRANSACTION, 2)], true, '2 rows'],
      ['INSERT', [ERROR], true, '(error) failed'],
      ['ROLLBACK', [ok()], false, 'OK'],
      ['SELECT without autocommit', rows(IN_TRANSACTION, '\x01a'), true, '1 row'],
    ]) {
      expect(exchange(`\x03${query}`, replies).statements).toEqual([query]);
      expect(mysql).toMatchObject({ isInTransaction, result });
    }
  });

  test("a reply includes all result sets, and MariaDB's reports of progress", () => {
    const replies = ['\xff\xff\xff', ...rows(MORE_RESULTS, '\x01a', '\0'), ...rows(MORE_RESULTS, '\x01b'), ok()];
    expect(connect().exchange('\x03CALL p()', replies).received).toEqual(['\x01a', '\0', '\x01b']);
  });

  test('a prepared statement counts when it is executed, and is known until it is closed', () => {
    const { exchange } = connect();
    expect(exchange('\x16DO ?', ['\0\x07\0\0\0\0\0\x01\0', COLUMN, ...eof]).statements).toEqual([]);
    const execute = (value) => exchange(`\x17\x07\0\0\0${value}`, [ok()]);
    expect(execute('a')).toMatchObject({ statements: ['DO ?'], parameters: execute('a').parameters });
    expect(execute('a').parameters).not.toBe(execute('b').parameters);
    exchange('\x19\x07\0\0\0', []);
    expect(execute('a').statements).toEqual(['EXECUTE']);
  });

  test('the lines of an uploaded file are no commands', () => {
    const { mysql, exchange } = connect();
    exchange('\x03LOAD DATA LOCAL', ['\xfbfile']);
    expect(exchange('\x03line', []).statements).toEqual([]);
    exchange('', [ok(0, 1)], 1);
    expect(mysql.result).toBe('1 row');
    expect(exchange('\x03DO 1', [ok()]).statements).toEqual(['DO 1']);
  });
});
