/** On macOS and Windows, listening on 127.0.0.1 succeeds beside a listener on 0.0.0.0, such as a Redis in Docker. */
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { freePort } from '../../support/ports.mjs';
import { CLI_PATH, CliRunner, ENVIRONMENT, ROOT } from '../cli/cli-runner.js';

const cli = new CliRunner();
const other = createServer((socket) => socket.destroy());
/** Ends a program that has wrongly started and keeps running. */
const TIMEOUT_MS = 60_000;
let port = 0;

beforeAll(async () => {
  port = await freePort();
  await once(other.listen(port, '127.0.0.1'), 'listening');
});
afterAll(() => void other.close());

function run(args: string[]): string {
  const preload = process.platform === 'linux' ? 'like-macos.cjs' : 'shared-port.cjs';
  const flag = `--require ${JSON.stringify(join(ROOT, 'test/platforms', preload))}`;
  const env = {
    ...ENVIRONMENT,
    REDIS_URL: '',
    VITEST: '',
    NODE_OPTIONS: flag,
    SEXTET_NODE_OPTIONS: flag,
    WILDCARD_PORT: `${port}`,
  };
  const { stdout, stderr } = spawnSync(process.execPath, args, {
    cwd: ROOT,
    env,
    encoding: 'utf8',
    timeout: TIMEOUT_MS,
    killSignal: 'SIGKILL',
  });
  return stdout + stderr;
}

test.each([
  ['up --standalone --port PORT', 'Port PORT is in use'],
  ['up --standalone --port 0 --rest-port PORT', 'Port PORT is in use by'],
  ['up --nodes 3 --replicas 0 --port 0 --proxy-port PORT', 'Port PORT is in use'],
])('%s leaves the port to its owner', (line, message) => {
  const args = [...line.replace('PORT', `${port}`).split(' '), '--detach', '--dir', cli.newDir(`${line.length}`)];
  expect(run([CLI_PATH, ...args])).toContain(message.replace('PORT', `${port}`));
});

test('sextet proxy leaves the port to its owner', () => {
  expect(run([CLI_PATH, 'proxy', '--port', `${port}`, `127.0.0.1:${port}`])).toContain(`Cannot listen on port ${port}`);
});

/** Reports success for every socket, as nock and msw do. */
const ALWAYS_CONNECTS = `import { Socket } from 'node:net';
  const { connect } = Socket.prototype;
  Socket.prototype.connect = function (...args) {
    process.nextTick(() => this.rawListeners('connect').forEach((listener) => listener.call(this)));
    return connect.apply(this, args);
  };`;

test('a socket that only reports a connection neither occupies a port nor hides its owner', () => {
  const script = `import { startServer } from 'sextet'; ${ALWAYS_CONNECTS}
    for (const port of [0, ${port}])
      console.log(await startServer({ port }).then((server) => server.close(), (error) => error.code));`;
  expect(run(['--input-type=module', '-e', script])).toBe('undefined\nSTART_FAILED\n');
});

test('a TLS server in a child process starts although a socket reports a handshake before the child listens', () => {
  const script = `import { startServer } from 'sextet'; import { TLSSocket } from 'node:tls';
    const { connect } = TLSSocket.prototype;
    TLSSocket.prototype.connect = function (...args) {
      process.nextTick(() => this.emit('secureConnect'));
      return connect.apply(this, args);
    };
    const server = await startServer({ isolation: 'process', tls: true });
    console.log(await server.command('PING'));
    await server.close();`;
  expect(run(['--input-type=module', '-e', script])).toBe('PONG\n');
});

test('sextet/ioredis opens no port, so it works while another program has 6379', () => {
  // The test must not touch the machine's own port 6379, so it redirects every attempt.
  const script = `import net from 'node:net'; import Redis from 'sextet/ioredis';
    const { connect } = net;
    net.connect = () => (console.log('probed'), connect(${port}, '127.0.0.1'));
    const { listen } = net.Server.prototype;
    net.Server.prototype.listen = function (_, done) {
      console.log('listened');
      return listen.call(this, 0, '127.0.0.1', done);
    };
    console.log(await new Redis().ping());`;
  expect(run(['--input-type=module', '-e', script])).toBe('PONG\n');
});

test('the test API leaves a fixed port to its owner', () => {
  const script = `import { startCluster, startServer } from 'sextet';
    for (const start of [startServer, startCluster])
      for (const options of [{ port: ${port} }, { rest: { port: ${port} } }])
        console.log(await start(options).then((started) => started.close(), (error) => error.message));`;
  const refusal = `Cannot listen on 127.0.0.1:${port}: Address already in use. Use another port.\n`;
  expect(run(['--input-type=module', '-e', script])).toBe(refusal.repeat(4));
});

test.runIf(process.platform === 'linux')('a development server leaves a fixed port to its owner', () => {
  const options = JSON.stringify({ dir: join(cli.dir, '..', 'dev'), port });
  expect(run(['test/e2e/embed/dev-user.cjs', options])).toMatch(/^START_FAILED .*Address already in use/s);
});
