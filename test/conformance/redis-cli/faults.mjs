/**
 * One broken reply for each area: the bytes that sextet sends, and the bytes that `faulty-server.mjs` sends instead.
 * Each is valid RESP of the same length, so that only a comparison of the value can notice it.
 */
// biome-ignore format: a table
export const FAULTS = {
  commands:     [':17\r\n',                   ':16\r\n'],
  stdin:        ['two words!',                'two words?'],
  resp2:        [':-9007199254740993\r\n',    ':-9007199254740992\r\n'],
  resp3:        ['~1\r\n',                    '*1\r\n'],
  formats:      [',1.5\r\n',                  ',2.5\r\n'],
  transactions: ['+OK\r\n:42\r\n',            '+OK\r\n:41\r\n'],
  pubsub:       ['\r\nsmessage\r\n',          '\r\npmessage\r\n'],
  monitor:      ['[0 lua]',                   '[1 lua]'],
  pipe:         ['-ERR value is not',         '+ERR value is not'],
  scan:         ['\r\ncli:499\r\n',           '\r\ncli:498\r\n'],
  eval:         ['<reply> 41',                '<reply> 40'],
  replication:  ['\r\nSREM\r\n',              '\r\nSPOP\r\n'],
  analyses:     [':300\r\n',                  ':299\r\n'],
  statistics:   ['db0:keys=3,',               'db0:keys=4,'],
  passwords:    ['-NOAUTH ',                  '-NOPERM '],
  users:        ['-NOPERM ',                  '-NOAUTH '],
  tls:          ['\r\nencrypted\r\n',         '\r\ndecrypted\r\n'],
  sockets:      [' flags=U ',                 ' flags=N '],
  redirects:    ['-ASK 12182 ',               '-ASK 12183 '],
  create:       ['\r\nvalue-of-cli:2\r\n',    '\r\nvalue-of-cli:4\r\n'],
  reshard:      ['timeout\r\n$4\r\n3000\r\n', 'timeout\r\n$4\r\n5000\r\n'],
  fix:          ['-TRYAGAIN ',                '-TRYLATER '],
  import:       ['BUSYKEY ',                  'BUSYKEX '],
  // Not an area: the client waits for the rest of this reply.
  hang:         [':17\r\n',                   '$17\r\n'],
};
