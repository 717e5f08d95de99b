/** Links must not outlive their rights. `b`, `c` and `a` are keys of the first, second and third primary. */
import { expect, test } from 'vitest';
import { ProxyStage, type StageClient } from './simulated-proxy.js';

const containing = (text: string) => expect.stringContaining(text);
const USERS = ['ACL SETUSER admin on >pw ~* &* +@all', 'ACL SETUSER guest on >pw ~* &public +@all'];

function stageWith(...commands: string[]): [ProxyStage, StageClient] {
  const stage = new ProxyStage({ conf: ['cluster-require-full-coverage no'] });
  const admin = stage.connect();
  expect(admin.pipeline(...commands)).toEqual(commands.map(() => 'OK'));
  return [stage, admin];
}

function setEverywhere(stage: ProxyStage, ...args: string[]): void {
  for (const machine of stage.sim.running) expect(stage.on(machine, ...args)).toBe('OK');
}

test('a subscription after AUTH needs the rights of the new user', () => {
  const [, client] = stageWith(...USERS);
  client.pipeline('AUTH admin pw', 'SUBSCRIBE public', 'UNSUBSCRIBE', 'AUTH guest pw');
  expect(client.call('SUBSCRIBE secret')).toContain('-NOPERM');
});

test('AUTH keeps the subscriptions of a RESP3 client, and restricts further ones', () => {
  const [stage, client] = stageWith(...USERS);
  client.pipeline('HELLO 3 AUTH admin pw', 'SUBSCRIBE secret', 'HELLO 3 AUTH guest pw');
  expect(client.pipeline('SUBSCRIBE secret', 'PSUBSCRIBE *')).toEqual([containing('-NOPERM'), containing('-NOPERM')]);
  expect(stage.connect().call('PUBLISH secret hi')).toBe(1);
  expect(client.take()).toEqual([['message', 'secret', 'hi']]);
});

test.each(['kill', 'losePower'] as const)('a new password applies to the next client after %s of a shard', (how) => {
  const [stage, old] = stageWith('SET a 1');
  stage.ownerOf('b')[how]('test');
  setEverywhere(stage, 'CONFIG', 'SET', 'requirepass', 'pw');
  expect(stage.connect().call('GET a')).toContain('-NOAUTH');
  expect(old.pipeline('GET a', 'RESET', 'GET a')).toEqual(['1', 'RESET', containing('-NOAUTH')]);
});

test('a password on one primary is enough, and its removal admits the clients that are connected', () => {
  const [stage] = stageWith('SET a 1');
  stage.on(stage.ownerOf('a'), 'CONFIG', 'SET', 'requirepass', 'pw');
  stage.sim.pass(1100);
  const client = stage.connect();
  expect(client.call('GET a')).toContain('-NOAUTH');
  expect(stage.connect().pipeline('AUTH default pw', ['CONFIG', 'SET', 'requirepass', ''])).toEqual(['OK', 'OK']);
  expect(client.call('GET a')).toBe('1');
});

test.each(['GET a', 'BLPOP a 0', 'SUBSCRIBE news', 'CLIENT TRACKING on BCAST'])(
  'a client whose password has changed is served on open links, and closed when %s needs a new one',
  (command) => {
    const [stage, admin] = stageWith('ACL SETUSER app on >old ~* &* +@all');
    const client = stage.connect();
    client.pipeline('AUTH app old', 'GET b');
    admin.call('ACL SETUSER app >new <old');
    client.send('INCR b', command, 'PING');
    stage.until(() => client.isClosed);
    expect(client.frames.map(String)).toEqual([':1\r\n']);
    expect(stage.process.lines).toContainEqual(containing('refuses its login: WRONGPASS'));
  },
);

test('a client from before a password is closed instead of getting NOAUTH for some keys', () => {
  const [stage, client] = stageWith('SET b 1');
  setEverywhere(stage, 'CONFIG', 'SET', 'requirepass', 'pw');
  client.send('GET a');
  stage.until(() => client.isClosed || client.frames.length > 0);
  expect(client.frames).toEqual([]);
});

test('a client that has used a password is served on new links after its removal', () => {
  const [stage, admin] = stageWith('CONFIG SET requirepass pw');
  const client = stage.connect();
  client.call('AUTH pw');
  admin.call(['CONFIG', 'SET', 'requirepass', '']);
  expect(client.call('GET a')).toBe(null);
});

test('ACL DELUSER closes the clients of the user, and a revoked MULTI runs no command', () => {
  const [stage, admin] = stageWith(...USERS);
  const client = stage.connect();
  client.pipeline('AUTH guest pw', 'MULTI', 'EXEC');
  admin.call('ACL SETUSER guest -multi');
  expect(client.call('MULTI')).toContain('-NOPERM');
  admin.call('ACL DELUSER guest');
  expect([client.isClosed, admin.isClosed]).toEqual([true, false]);
});

test('a remote client can change a protected directive if the nodes allow that to everyone', () => {
  const stage = new ProxyStage({ primaries: 1, conf: ['enable-protected-configs yes'] });
  expect(stage.connect().call('CONFIG SET dbfilename other.rdb')).toBe('OK');
});
