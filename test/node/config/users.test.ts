/**
 * Authentication settings from `requirepass`, `user` directives and `aclfile`. Expected replies come from Redis 7.0.15
 * with the same configuration, unless a test says otherwise.
 */
import { describe, expect, test } from 'vitest';
import { isCommandName } from '../../../src/node/config/command-names.js';
import { parseCommandLine } from '../../../src/node/config/command-line.js';
import { inMemoryEnv } from '../../../src/node/config/env.js';
import { Node } from '../../../src/node/node.js';
import { TestNode, TestHost } from '../../support/test-node.js';

const SECRET = '2bb80d537b1da3e38bd30361aa855686bde0eacd7162fef6a25fe97bf527a25b';
const ALL = '~* &* +@all';

/** Sends PING, AUTH secret, AUTH default secret and PING on a new connection. Returns the first word of each reply. */
function authReplies(server: TestNode): string {
  const client = server.connect();
  const answers = ['PING', 'AUTH secret', 'AUTH default secret', 'PING'].map((line) => client.cmd(line));
  return answers.map((answer) => answer.split(/[ \r]/)[0]).join(' ');
}

const OPEN = '+PONG -ERR +OK +PONG';
const LOCKED = '-NOAUTH +OK +OK +PONG';
const SHUT = '-NOAUTH -WRONGPASS -WRONGPASS -NOAUTH';

describe('the default user', () => {
  // biome-ignore format: a table
  test.each<[string, string[], string]>([
    // case                      lines                                                             replies
    ['no configuration',         [],                                                               OPEN],
    ['the line from CONFIG REWRITE', [`user default on nopass ${ALL}`],                                OPEN],
    ['requirepass',              ['requirepass secret'],                                           LOCKED],
    ['a password',               [`user default on >secret ${ALL}`],                               LOCKED],
    ['a password hash',          [`user default on #${SECRET} ${ALL}`],                            LOCKED],
    ['several passwords',        [`user default on >a >secret <a ${ALL}`],                         LOCKED],
    ['mixed-case rules',         ['user default ON >secret ALLKEYS allchannels AllCommands'],      LOCKED],
    ['nopass, then a password',  [`user default on nopass >secret ${ALL}`],                        LOCKED],
    ['a password, then nopass',  [`user default on >secret nopass ${ALL}`],                        OPEN],
    ['a different requirepass',  ['requirepass other', `user default on >secret ${ALL}`],          LOCKED],
    ['a password removed by hash', [`user default on >secret !${SECRET} ${ALL}`],                    SHUT],
    ['resetpass',                [`user default on >secret resetpass ${ALL}`],                     SHUT],
    ['reset',                    [`user default on >secret reset ${ALL}`],                         SHUT],
    ['a disabled default user',  ['user default off'],                                             SHUT],
    ['no "on" rule',             ['user default >secret'],                                         SHUT],
    ['off and nopass',           ['user default off nopass'],  '-NOAUTH -ERR -WRONGPASS -NOAUTH'],
    ['an upper-case name',       [`user DEFAULT on >secret ${ALL}`],                               OPEN],
    ['a re-added category',      [`user default on >secret ${ALL} -@dangerous +@dangerous`],       LOCKED],
    ['%R and %W patterns',       ['user default on >secret %R~* %W~* &* +@all'],                   LOCKED],
    ['acl-pubsub-default',       ['user default on >secret ~* +@all', 'acl-pubsub-default allchannels'], LOCKED],
  ])('authentication with %s', (_, lines, expected) => expect(authReplies(new TestNode(...lines))).toBe(expected));

  test('requirepass overrides nopass, unlike in Redis', () => {
    const server = new TestNode('requirepass secret', `user default on nopass ${ALL}`);
    expect(authReplies(server)).toBe(LOCKED);
    expect(server.node.access.startupLog.join()).toContain('requirepass overrides');
  });

  test("CONFIG SET requirepass replaces the default user's passwords", () => {
    const server = new TestNode(`user default on >a >secret ${ALL}`);
    const admin = server.connect();
    admin.cmd('AUTH a');
    expect(admin.run('CONFIG', 'GET', 'requirepass')).toBe('*2\r\n$11\r\nrequirepass\r\n$0\r\n\r\n');
    expect(admin.run('CONFIG', 'SET', 'requirepass', '')).toBe('+OK\r\n'); // unchanged, so the passwords stay
    expect(authReplies(server)).toBe(LOCKED);
    admin.cmd('CONFIG SET requirepass new');
    expect(authReplies(server)).toBe(SHUT);
    admin.run('CONFIG', 'SET', 'requirepass', '');
    expect(authReplies(server)).toBe(OPEN);
  });

  test("a failed CONFIG SET leaves the default user's passwords unchanged", () => {
    const server = new TestNode(`user default on >secret ${ALL}`);
    server.node.config.onAct('maxclients', () => 'no');
    const admin = server.connect();
    admin.cmd('AUTH secret');
    expect(admin.cmd('CONFIG SET requirepass new maxclients 5')).toMatch(/^-ERR CONFIG SET failed/);
    expect(authReplies(server)).toBe(LOCKED);
  });

  test('a new requirepass applies to open connections that never authenticated', () => {
    const server = new TestNode('requirepass a');
    const [anonymous, authenticated] = [server.connect(), server.connect()];
    authenticated.cmd('AUTH a');
    authenticated.run('CONFIG', 'SET', 'requirepass', '');
    expect(anonymous.cmd('PING')).toBe('+PONG\r\n');
    authenticated.cmd('CONFIG SET requirepass b');
    expect([anonymous.cmd('PING'), authenticated.cmd('PING')]).toEqual([
      '-NOAUTH Authentication required.\r\n',
      '+PONG\r\n',
    ]);
  });

  test('the startup log warns if a user is disabled or if no client can authenticate', () => {
    const notes = (...lines: string[]) => new TestNode(...lines).node.access.startupLog.map(([, text]) => text);
    expect(notes('user alice on >pw ~* &* +@all', 'user bob')).toEqual([
      expect.stringContaining("Nobody can log in as 'bob'"),
    ]);
    expect(notes('user alice on', 'user default on')).toEqual([expect.stringContaining('no client can authenticate')]);
    expect(notes('user alice on nopass', 'user default on')).toEqual([]);
  });
});

/** Returns the error that prevents startup with this configuration, or 'none'. */
function refusalOf(conf: string, aclFile: string | null = null): string {
  const env = inMemoryEnv((path) => (path === '/r.conf' ? Buffer.from(conf) : null));
  const line = parseCommandLine(['/r.conf'], env);
  if (!line.ok) return line.stderr;
  if (!line.run) throw new Error(line.print);
  const host = new TestHost();
  if (aclFile !== null) host.pages.set('/u.acl', Buffer.from(aclFile));
  return new Node(host, line.config).access.startupErrors?.join('\n') ?? 'none';
}

describe('startup fails', () => {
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
  ])('on an invalid rule: %s', (line, error) => expect(refusalOf(line)).toContain(`${place(line)}${error}\n`));

  test('on a duplicate user', () => {
    expect(refusalOf('user a on\nuser a off\n')).toContain(
      "Error in user declaration 'a': Duplicate user found. A user",
    );
  });

  // biome-ignore format: a table
  test.each<[string, string]>([
    ['user a on +@nocat',         "Error in user declaration '+@nocat': Unknown command or category name in ACL"],
    ['user a +xadd -eval|x',      "Error in user declaration '-eval|x': Unknown command or category name in ACL"],
    ['user "a b" on',             "Error in user declaration 'a b': Spaces not allowed in ACL usernames"],
  ])('on an error that Redis reports only after loading modules: %s', (line, error) =>
    expect(refusalOf(`\n${line}`)).toContain(`${place(line, 2)}${error}\n`),
  );

  test('on a rule that a later acl-pubsub-default makes invalid', () => {
    expect(refusalOf('user a &x\nacl-pubsub-default allchannels\n')).toMatch(
      /^Error in the configured user 'a': rule '&x' is invalid: Adding a pattern .*\nThe server does not start/,
    );
    expect(refusalOf('user a on +get|x +xadd +acl|list (~a +eval) -@stream')).toBe('none');
  });
});

describe('aclfile', () => {
  const ABORTED = 'The server does not start with errors in its ACL file: ';
  const END = ' WARNING: ACL errors detected, no change to the previously active ACL rules was performed';

  // biome-ignore format: a table
  test.each<[string, string | null, string]>([
    ['a missing file',      null,                             "Error loading ACLs, opening file '/u.acl': No such file or directory"],
    ['several errors',      'user a bogus\nuser b +@x\n\nuser a\nuser\n', `/u.acl:1: Syntax error. /u.acl:2: Error in applying operation '+@x': Unknown command or category name in ACL. WARNING: Duplicate user 'a' found on line 4. /u.acl:5 should start with user keyword followed by the username.${END}`],
    ['a double space',      'user  default on\n',             `/u.acl:1: Syntax error.${END}`],
    ['a tab in a name',     'user a\ton\n',                   `'/u.acl:1: username 'a\ton' contains invalid characters.${END}`],
  ])('startup fails on %s', (_, file, error) => expect(refusalOf('aclfile /u.acl\n', file)).toBe(ABORTED + error));

  test('cannot be combined with user directives', () => {
    expect(refusalOf('aclfile /u.acl\nuser a on\n', '')).toMatch(/^Configuration error: there are 'user' lines/);
  });

  function withFile(file: string, ...lines: string[]): TestNode {
    const server = new TestNode();
    server.host.pages.set('/u.acl', Buffer.from(file));
    const conf = ['aclfile /u.acl', ...lines].join('\n');
    const line = parseCommandLine(
      ['/r.conf'],
      inMemoryEnv((path) => (path === '/r.conf' ? Buffer.from(conf) : null)),
    );
    if (!line.ok || !line.run) throw new Error('it does not start');
    return Object.assign(server, { node: new Node(server.host, line.config) });
  }

  // biome-ignore format: a table
  test.each<[string, string, string]>([
    ['a password',              `user default on >secret ${ALL}\r\nuser a on\r\n`,  LOCKED],
    ['a disabled default user', 'user default off\n',                               SHUT],
    ['an empty file',           '',                                                 OPEN],
    ['only other users',        `user alice on >secret ${ALL}`,                     OPEN],
  ])('authentication with %s', (_, file, expected) => expect(authReplies(withFile(file))).toBe(expected));

  test('requirepass applies if the file does not define the default user, unlike in Redis', () => {
    expect(authReplies(withFile('', 'requirepass secret'))).toBe(LOCKED);
  });
});

describe('isCommandName', () => {
  test.each(['get', 'config|get', 'eval', 'xadd', 'acl|setuser'])('accepts %s', (name) =>
    expect(isCommandName(name)).toBe(true),
  );
  test.each(['nonsense', 'config|nonsense', 'GET', ''])('rejects %j', (name) =>
    expect(isCommandName(name)).toBe(false),
  );
});

test('CONFIG REWRITE writes all users, with hashed passwords', () => {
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
