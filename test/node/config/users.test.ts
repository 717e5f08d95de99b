/**
 * Who is let in, by `requirepass`, by `user` lines and by the file that `aclfile` names. The answers are those of
 * redis-server 7.0.15 with the same file, but where a test says otherwise.
 */
import { describe, expect, test } from 'vitest';
import { isCommandName } from '../../../src/node/config/command-names.js';
import { parseCommandLine } from '../../../src/node/config/command-line.js';
import { pagesWorld } from '../../../src/node/config/env.js';
import { Node } from '../../../src/node/node.js';
import { TestNode, TestHost } from '../../support/test-node.js';

const SECRET = '2bb80d537b1da3e38bd30361aa855686bde0eacd7162fef6a25fe97bf527a25b';
const ALL = '~* &* +@all';

/** What a new connection hears to PING, AUTH secret, AUTH default secret, PING: the first word of each answer. */
function heard(server: TestNode): string {
  const client = server.connect();
  const answers = ['PING', 'AUTH secret', 'AUTH default secret', 'PING'].map((line) => client.cmd(line));
  return answers.map((answer) => answer.split(/[ \r]/)[0]).join(' ');
}

const OPEN = '+PONG -ERR +OK +PONG';
const LOCKED = '-NOAUTH +OK +OK +PONG';
const SHUT = '-NOAUTH -WRONGPASS -WRONGPASS -NOAUTH';

describe('the user default', () => {
  // biome-ignore format: a table
  test.each<[string, string[], string]>([
    // what is special           lines                                                             heard
    ['nothing said',             [],                                                               OPEN],
    ['as CONFIG REWRITE has it', [`user default on nopass ${ALL}`],                                OPEN],
    ['requirepass',              ['requirepass secret'],                                           LOCKED],
    ['a password',               [`user default on >secret ${ALL}`],                               LOCKED],
    ['its digest',               [`user default on #${SECRET} ${ALL}`],                            LOCKED],
    ['several',                  [`user default on >a >secret <a ${ALL}`],                         LOCKED],
    ['another case',             ['user default ON >secret ALLKEYS allchannels AllCommands'],      LOCKED],
    ['nopass, then one',         [`user default on nopass >secret ${ALL}`],                        LOCKED],
    ['one, then nopass',         [`user default on >secret nopass ${ALL}`],                        OPEN],
    ['not what requirepass is',  ['requirepass other', `user default on >secret ${ALL}`],          LOCKED],
    ['taken back by digest',     [`user default on >secret !${SECRET} ${ALL}`],                    SHUT],
    ['taken back as a whole',    [`user default on >secret resetpass ${ALL}`],                     SHUT],
    ['reset',                    [`user default on >secret reset ${ALL}`],                         SHUT],
    ['off',                      ['user default off'],                                             SHUT],
    ['never on',                 ['user default >secret'],                                         SHUT],
    ['off, without password',    ['user default off nopass'],  '-NOAUTH -ERR -WRONGPASS -NOAUTH'],
    ['another name',             [`user DEFAULT on >secret ${ALL}`],                               OPEN],
    ['taken and given again',    [`user default on >secret ${ALL} -@dangerous +@dangerous`],       LOCKED],
    ['keys by what is done',     ['user default on >secret %R~* %W~* &* +@all'],                   LOCKED],
    ['channels for everybody',   ['user default on >secret ~* +@all', 'acl-pubsub-default allchannels'], LOCKED],
  ])('%s', (_, lines, expected) => expect(heard(new TestNode(...lines))).toBe(expected));

  test('requirepass counts where only nopass is against it: Redis would be open', () => {
    const server = new TestNode('requirepass secret', `user default on nopass ${ALL}`);
    expect(heard(server)).toBe(LOCKED);
    expect(server.node.access.startupLog.join()).toContain('requirepass overrides');
  });

  test('CONFIG SET requirepass replaces its passwords', () => {
    const server = new TestNode(`user default on >a >secret ${ALL}`);
    const admin = server.connect();
    admin.cmd('AUTH a');
    expect(admin.run('CONFIG', 'GET', 'requirepass')).toBe('*2\r\n$11\r\nrequirepass\r\n$0\r\n\r\n');
    expect(admin.run('CONFIG', 'SET', 'requirepass', '')).toBe('+OK\r\n'); // it was '' before: nothing changes
    expect(heard(server)).toBe(LOCKED);
    admin.cmd('CONFIG SET requirepass new');
    expect(heard(server)).toBe(SHUT);
    admin.run('CONFIG', 'SET', 'requirepass', '');
    expect(heard(server)).toBe(OPEN);
  });

  test('a refused change leaves them alone', () => {
    const server = new TestNode(`user default on >secret ${ALL}`);
    server.node.config.onAct('maxclients', () => 'no');
    const admin = server.connect();
    admin.cmd('AUTH secret');
    expect(admin.cmd('CONFIG SET requirepass new maxclients 5')).toMatch(/^-ERR CONFIG SET failed/);
    expect(heard(server)).toBe(LOCKED);
  });

  test('who came without a password is asked for the next one; who gave one is not', () => {
    const server = new TestNode('requirepass a');
    const [stranger, friend] = [server.connect(), server.connect()];
    friend.cmd('AUTH a');
    friend.run('CONFIG', 'SET', 'requirepass', '');
    expect(stranger.cmd('PING')).toBe('+PONG\r\n');
    friend.cmd('CONFIG SET requirepass b');
    expect([stranger.cmd('PING'), friend.cmd('PING')]).toEqual(['-NOAUTH Authentication required.\r\n', '+PONG\r\n']);
  });

  test('the log tells of users that are off, and of a server that nobody can enter', () => {
    const notes = (...lines: string[]) => new TestNode(...lines).node.access.startupLog.map(([, text]) => text);
    expect(notes('user alice on >pw ~* &* +@all', 'user bob')).toEqual([
      expect.stringContaining("The user 'bob' is disabled"),
    ]);
    expect(notes('user alice on', 'user default on')).toEqual([expect.stringContaining('no client can authenticate')]);
    expect(notes('user alice on nopass', 'user default on')).toEqual([]);
  });
});

/** What ends a start with this file: the error of the configuration, or the lines of the log. */
function refusalOf(conf: string, aclFile: string | null = null): string {
  const sim = pagesWorld((path) => (path === '/r.conf' ? Buffer.from(conf) : null));
  const line = parseCommandLine(['/r.conf'], sim);
  if (!line.ok) return line.stderr;
  if (!line.run) throw new Error(line.print);
  const host = new TestHost();
  if (aclFile !== null) host.pages.set('/u.acl', Buffer.from(aclFile));
  return new Node(host, line.config).access.startupErrors?.join('\n') ?? 'none';
}

describe('a start is refused', () => {
  const place = (line: string, number = 1): string =>
    `Reading the configuration file, at line ${number}\n>>> '${line}'\n`;

  // biome-ignore format: a table
  test.each<[string, string]>([
    ['user default on >a <b',             "Error in user declaration 'on': The password you are trying to remove from the user does not exist"],
    ['user default on #abc',              "Error in user declaration 'default': The password hash must be exactly 64 characters and contain only lowercase hexadecimal characters"],
    ['user default bogus',                "Error in user declaration 'user': Syntax error"],
    ['user alice on ~* ~a',               "Error in user declaration 'on': Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid and does not have any effect. Try 'resetkeys' to start with an empty list of patterns"],
    ['user a &* &a',                      "Error in user declaration 'a': Adding a pattern after the * pattern (or the 'allchannels' flag) is not valid and does not have any effect. Try 'resetchannels' to start with an empty list of channels"],
    ['user a %X~a',                       "Error in user declaration 'user': Syntax error"],
    ['user a on %~a',                     "Error in user declaration 'a': Syntax error"],
    ['user a on (on)',                    "Error in user declaration 'a': Syntax error"],
    ['user a on +get|',                   "Error in user declaration 'a': Syntax error"],
    ['user a on +config|get|x',           "Error in user declaration 'a': Allowing first-arg of a subcommand is not supported"],
    ['user alice on (~a',                 "Error in user declaration 'alice': Unknown command or category name in ACL"],
  ])('%s', (line, error) => expect(refusalOf(line)).toContain(`${place(line)}${error}\n`));

  test('a user that is there twice', () => {
    expect(refusalOf('user a on\nuser a off\n')).toContain(
      "Error in user declaration 'a': Duplicate user found. A user",
    );
  });

  // biome-ignore format: a table
  test.each<[string, string]>([
    ['user a on +@nocat',         "Error in user declaration '+@nocat': Unknown command or category name in ACL"],
    ['user a +xadd -eval|x',      "Error in user declaration '-eval|x': Unknown command or category name in ACL"],
    ['user "a b" on',             "Error in user declaration 'a b': Spaces not allowed in ACL usernames"],
  ])('where Redis still waits for modules: %s', (line, error) =>
    expect(refusalOf(`\n${line}`)).toContain(`${place(line, 2)}${error}\n`),
  );

  test('by a line that acl-pubsub-default makes wrong, further down', () => {
    expect(refusalOf('user a &x\nacl-pubsub-default allchannels\n')).toMatch(
      /^Error loading ACL rule '&x' for the user named 'a': Adding a pattern .*\nCritical error while loading/,
    );
    expect(refusalOf('user a on +get|x +xadd +acl|list (~a +eval) -@stream')).toBe('none');
  });
});

describe('aclfile', () => {
  const ABORTED = 'Aborting Redis startup because of ACL errors: ';
  const END = ' WARNING: ACL errors detected, no change to the previously active ACL rules was performed';

  // biome-ignore format: a table
  test.each<[string, string | null, string]>([
    ['missing',             null,                             "Error loading ACLs, opening file '/u.acl': No such file or directory"],
    ['errors add up',       'user a bogus\nuser b +@x\n\nuser a\nuser\n', `/u.acl:1: Syntax error. /u.acl:2: Error in applying operation '+@x': Unknown command or category name in ACL. WARNING: Duplicate user 'a' found on line 4. /u.acl:5 should start with user keyword followed by the username.${END}`],
    ['two blanks',          'user  default on\n',             `/u.acl:1: Syntax error.${END}`],
    ['a tab in a name',     'user a\ton\n',                   `'/u.acl:1: username 'a\ton' contains invalid characters.${END}`],
  ])('%s', (_, file, error) => expect(refusalOf('aclfile /u.acl\n', file)).toBe(ABORTED + error));

  test('and users beside it', () => {
    expect(refusalOf('aclfile /u.acl\nuser a on\n', '')).toMatch(/^Configuring Redis with users defined in redis.conf/);
  });

  function withFile(file: string, ...lines: string[]): TestNode {
    const server = new TestNode();
    server.host.pages.set('/u.acl', Buffer.from(file));
    const conf = ['aclfile /u.acl', ...lines].join('\n');
    const line = parseCommandLine(
      ['/r.conf'],
      pagesWorld((path) => (path === '/r.conf' ? Buffer.from(conf) : null)),
    );
    if (!line.ok || !line.run) throw new Error('it does not start');
    return Object.assign(server, { node: new Node(server.host, line.config) });
  }

  // biome-ignore format: a table
  test.each<[string, string, string]>([
    ['a password',              `user default on >secret ${ALL}\r\nuser a on\r\n`,  LOCKED],
    ['off',                     'user default off\n',                               SHUT],
    ['nobody',                  '',                                                 OPEN],
    ['others alone',            `user alice on >secret ${ALL}`,                     OPEN],
  ])('%s', (_, file, expected) => expect(heard(withFile(file))).toBe(expected));

  test('requirepass counts where the file does not speak of default: Redis would be open', () => {
    expect(heard(withFile('', 'requirepass secret'))).toBe(LOCKED);
  });
});

describe('commands that a configuration may name', () => {
  test.each(['get', 'config|get', 'eval', 'xadd', 'acl|setuser'])('%s', (name) =>
    expect(isCommandName(name)).toBe(true),
  );
  test.each(['nonsense', 'config|nonsense', 'GET', ''])('not %j', (name) => expect(isCommandName(name)).toBe(false));
});

test('CONFIG REWRITE keeps all users, and digests for passwords', () => {
  const server = new TestNode('user zoe on >secret ~a', `user default on nopass ${ALL}`, 'user al');
  server.node.config.file = '/r.conf';
  expect(server.connect().cmd('CONFIG REWRITE')).toBe('+OK\r\n');
  const lines = Buffer.from(server.host.pages.get('/r.conf')!).toString('latin1').split('\n');
  expect(lines.filter((line) => line.startsWith('user '))).toEqual([
    'user al off resetchannels -@all',
    `user default on nopass sanitize-payload ${ALL}`,
    `user zoe on #${SECRET} ~a resetchannels -@all`,
  ]);
});
