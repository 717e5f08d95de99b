/** Builds a server without a keyspace from the connection layer, as a Sentinel or a proxy would. */
import type { Server } from 'node:net';
import { describe, expect, onTestFinished, test } from 'vitest';
import type { Host } from '../../../src/base/host.js';
import { CONNECTION_GROUPS } from '../../../src/commands/connection-groups.js';
import { ConnectionDispatcher } from '../../../src/commands/dispatch.js';
import type { ConnectionHandler } from '../../../src/commands/handler.js';
import type { CommandGroup } from '../../../src/commands/table.js';
import { Config } from '../../../src/node/config/config.js';
import { inMemoryEnv } from '../../../src/node/config/env.js';
import { BaseClient, type Connection } from '../../../src/node/connections/base-client.js';
import { ClientChecks } from '../../../src/node/connections/client-checks.js';
import { RespServer } from '../../../src/node/connections/resp-server.js';
import { openClientPorts } from '../../../src/server/net/open-ports.js';
import { RealHost } from '../../../src/server/real-host.js';
import { Tls } from '../../../src/server/tls/tls.js';
import { Client } from '../../support/client.mjs';
import { freePort } from '../../support/launcher.mjs';
import { TestConnection, TestHost } from '../../support/test-node.js';

class TicketClient extends BaseClient {
  declare readonly node: TicketServer;
}

/** TICKET returns the next number and publishes it. */
const ticket: ConnectionHandler<TicketClient> = (_request, reply, _db, { node }) => {
  const number = ++node.lastTicket;
  node.pubsub.broadcast('tickets', Buffer.from(String(number)));
  reply.integer(number);
};

const TICKET_GROUP: CommandGroup<ConnectionHandler<TicketClient>> = {
  name: 'tickets',
  rows: [['ticket', 1, 'fast', '', '1.0.0', ticket, 'Returns the next ticket number.']],
  docs: () => [['ticket', 'O(1)', '']],
};

class TicketServer extends RespServer<TicketClient> {
  readonly mode = 'tickets';
  readonly dispatcher: ConnectionDispatcher<TicketClient> = new ConnectionDispatcher(
    this.table,
    this.out,
    new ClientChecks<TicketClient>(this),
  );
  lastTicket = 0;

  constructor(host: Host, config: Config) {
    super(host, config, [...CONNECTION_GROUPS, TICKET_GROUP]);
  }

  createClient(id: number, link: Connection, nowMs: number): TicketClient {
    return new TicketClient(id, this, link, nowMs);
  }
}

function configWith(directives: Record<string, string>): Config {
  const config = new Config(inMemoryEnv(() => null));
  for (const [name, value] of Object.entries(directives))
    expect(config.set(config.find(name)!, value.split(' '), { inFile: true }).ok).toBe(true);
  return config;
}

function start(directives: Record<string, string> = {}) {
  const host = new TestHost();
  const node = new TicketServer(host, configWith(directives));
  node.start();
  let count = 0;
  const connect = (): TestConnection<TicketClient> => {
    const connection = new TestConnection({ node, host }, `127.0.0.1:${50_000 + count}`, count++);
    connection.client = node.accept(connection);
    return connection;
  };
  return { host, node, connect };
}

describe('a RespServer subclass on a test host', () => {
  test('answers a pipeline in order, whether it arrives at once or byte by byte', () => {
    const client = start().connect();
    const pipeline = Buffer.from('TICKET\r\n*2\r\n$4\r\nECHO\r\n$2\r\nhi\r\nTICKET x\r\n*1\r\n$6\r\nticket\r\n');
    const arity = "-ERR wrong number of arguments for 'ticket' command\r\n";
    client.send(pipeline);
    expect(client.take()).toBe(`:1\r\n$2\r\nhi\r\n${arity}:2\r\n`);
    for (const byte of pipeline) client.send(Buffer.of(byte));
    expect(client.take()).toBe(`:3\r\n$2\r\nhi\r\n${arity}:4\r\n`);
  });

  test.each(['GET k', 'SELECT 1', 'MULTI', 'CLIENT TRACKING on'])('rejects %s as an unknown command', (line) => {
    expect(start().connect().cmd(line)).toMatch(/^-ERR unknown (sub)?command/);
  });

  test('HELLO 3 switches one client to RESP3, and RESET switches it back', () => {
    const { connect } = start();
    const [client, other] = [connect(), connect()];
    expect(client.cmd('HELLO 3')).toMatch(/^%7\r\n.*\$4\r\nmode\r\n\$7\r\ntickets\r\n/s);
    expect([client.cmd('CLIENT GETNAME'), other.cmd('CLIENT GETNAME')]).toEqual(['_\r\n', '$-1\r\n']);
    expect(client.cmd('RESET')).toBe('+RESET\r\n');
    expect(client.cmd('CLIENT GETNAME')).toBe('$-1\r\n');
  });

  test("an ACL user's permissions cover the server's own commands", () => {
    const { connect } = start({ requirepass: 'root' });
    const [admin, client] = [connect(), connect()];
    expect(client.cmd('TICKET')).toBe('-NOAUTH Authentication required.\r\n');
    expect(admin.cmd('AUTH root')).toBe('+OK\r\n');
    expect(admin.cmd('ACL SETUSER alice on >secret +ticket +subscribe &tickets')).toBe('+OK\r\n');
    expect(client.cmd('AUTH alice wrong')).toMatch(/^-WRONGPASS/);
    expect(client.cmd('AUTH alice secret')).toBe('+OK\r\n');
    expect(client.cmd('TICKET')).toBe(':1\r\n');
    expect(client.cmd('PING')).toMatch(/^-NOPERM .* 'ping' command/);
    expect(client.cmd('SUBSCRIBE other')).toMatch(/^-NOPERM .* channels/);
    expect(admin.cmd('ACL LOG')).toMatch(/^\*3\r\n/);
    expect(admin.cmd('ACL DELUSER alice')).toBe(':1\r\n');
    expect(client.open).toBe(false);
  });

  test('subscribers get messages in their protocol, and only RESP3 subscribers may run other commands', () => {
    const { connect } = start();
    const [resp2, resp3, publisher] = [connect(), connect(), connect()];
    resp3.cmd('HELLO 3');
    for (const client of [resp2, resp3]) client.cmd('SUBSCRIBE tickets');
    const message = (text: string): string => `3\r\n$7\r\nmessage\r\n$7\r\ntickets\r\n$1\r\n${text}\r\n`;
    expect(publisher.cmd('PUBLISH tickets a')).toBe(':2\r\n');
    expect([resp2.take(), resp3.take()]).toEqual([`*${message('a')}`, `>${message('a')}`]);
    expect(resp2.cmd('TICKET')).toMatch(/^-ERR Can't execute 'ticket'/);
    expect(resp3.cmd('TICKET')).toBe(`>${message('1')}:1\r\n`);
    expect(publisher.cmd('CLIENT KILL TYPE pubsub')).toBe(':2\r\n');
    expect(publisher.cmd('PUBLISH tickets b')).toBe(':0\r\n');
  });

  test('CLIENT LIST and COMMAND report the clients and commands of the subclass', () => {
    const client = start().connect();
    client.cmd('CLIENT SETNAME me');
    expect(client.cmd('CLIENT LIST')).toMatch(/id=1 addr=127.0.0.1:50000 .* name=me .* flags=N .* cmd=client\|list /);
    expect(client.cmd('COMMAND DOCS')).toContain('Returns the next ticket number.');
  });

  test('maxclients, the idle timeout and protocol errors close connections', () => {
    const { host, node, connect } = start({ maxclients: '2', timeout: '5' });
    const [idle, invalid] = [connect(), connect()];
    expect(connect().take()).toBe('-ERR max number of clients reached\r\n');
    invalid.send(Buffer.from('*x\r\n'));
    expect([invalid.take(), invalid.open]).toEqual(['-ERR Protocol error: invalid multibulk length\r\n', false]);
    host.advance(4000);
    expect(idle.open).toBe(true);
    host.advance(3000);
    expect([idle.open, node.clients.size]).toEqual([false, 0]);
  });

  test('a subscriber that does not read is closed at the output buffer limit', () => {
    const { connect } = start({ 'client-output-buffer-limit': 'pubsub 64kb 0 0' });
    const [subscriber, publisher] = [connect(), connect()];
    subscriber.cmd('SUBSCRIBE tickets');
    subscriber.isReadPaused = true;
    publisher.run('PUBLISH', 'tickets', 'x'.repeat(100_000));
    expect(subscriber.open).toBe(false);
  });
});

test('a RespServer subclass supports AUTH, pipelines, RESP3 and Pub/Sub on a real socket', async () => {
  const port = await freePort();
  const config = configWith({ port: String(port), bind: '127.0.0.1', requirepass: 'root' });
  const server = new TicketServer(new RealHost({ log: () => {} }, ''), config);
  const listeners: Server[] = [];
  onTestFinished(() => {
    for (const client of server.clients.all.values()) server.drop(client);
    for (const listener of listeners) listener.close();
  });
  const tls = new Tls(config, () => {});
  const hooks = { tls, isEmbedded: false, note: () => {}, opened: (each: Server) => void listeners.push(each) };
  expect(await openClientPorts(server, hooks)).toBe(true);

  const [admin, alice] = [await Client.connect(port), await Client.connect(port)];
  await admin.call('AUTH', 'root');
  await admin.call('ACL', 'SETUSER', 'alice', 'on', '>secret', '+subscribe', '&tickets');
  expect(String(await alice.callRaw('HELLO', '3', 'AUTH', 'alice', 'secret'))).toMatch(/^%7\r\n/);
  alice.write('SUBSCRIBE tickets\r\n');
  expect(await alice.read()).toEqual(['subscribe', 'tickets', 1]);
  admin.write('TICKET\r\nTICKET\r\nTICKET\r\n');
  expect([await admin.read(), await admin.read(), await admin.read()]).toEqual([1, 2, 3]);
  expect(String(await alice.readFrame())).toBe('>3\r\n$7\r\nmessage\r\n$7\r\ntickets\r\n$1\r\n1\r\n');
});
