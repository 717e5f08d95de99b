/** The managed services on the command line. */
import { X509Certificate } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { CLI_PATH, ENVIRONMENT, RunningProcess } from '../cli/cli-runner.js';

const cwd = mkdtempSync(join(tmpdir(), 'sextet-managed-'));
afterAll(() => rmSync(cwd, { recursive: true, force: true, maxRetries: 5 }));

async function sextet(line, variables = {}, ...args) {
  const env = { ...ENVIRONMENT, ...variables };
  const running = new RunningProcess(process.execPath, [CLI_PATH, ...line.split(' '), ...args], { env, cwd });
  return `${await running.ended} ${running.out}${running.err}`;
}

test.each([
  ['up --like elasticache:7.4', /^2 .*engine versions 6\.2/],
  ['up --like elasticache --sentinel', /^2 .*has no sentinels/],
  ['exec --like elasticache-serverless --primaries 3 true', /^2 .*--primaries does not fit/],
])('sextet %s is refused', async (line, message) => expect(await sextet(line)).toMatch(message));

test('exec prints the hint of a refusal', async () => {
  const output = await sextet(
    'exec --like elasticache-serverless --',
    {},
    process.execPath,
    CLI_PATH,
    'cli',
    'KEYS',
    '*',
  );
  expect(output).toMatch(/unknown command 'keys'.*sextet: ElastiCache Serverless refuses KEYS\. Use SCAN/s);
});

test("inside exec, sextet's tools break no rule", async () => {
  const program = `for (const tool of ['status', 'doctor'])
    child_process.execFileSync(process.execPath, [${JSON.stringify(CLI_PATH)}, tool], { stdio: 'inherit' })`;
  const output = await sextet('exec --like elasticache-serverless --', {}, process.execPath, '-e', program);
  expect(output).toMatch(/^0 /);
  expect(output).not.toMatch(/service rule|three primaries/);
});

test("with --tls, exec lets Node.js trust the certificate and keeps the user's CAs", async () => {
  writeFileSync(join(cwd, 'own.pem'), rootCertificates[0]);
  const program = `const { REDIS_HOST, REDIS_PORT, NODE_EXTRA_CA_CERTS } = process.env;
    const socket = tls.connect(+REDIS_PORT, REDIS_HOST, () => {
      console.log(socket.getPeerCertificate().subjectaltname, fs.readFileSync(NODE_EXTRA_CA_CERTS, 'utf8'));
      socket.destroy();
    })`;
  const variables = { NODE_EXTRA_CA_CERTS: 'own.pem' };
  const output = await sextet('exec --like elasticache --tls --', variables, process.execPath, '-e', program);
  expect(output).toMatch(/^0 DNS:localhost -/);
  expect(output).toContain(rootCertificates[0]);
});

test('up runs Serverless from sextet.toml, keeps it through restarts, and drops it with the key', async () => {
  const describe = (keys) => writeFileSync(join(cwd, 'sextet.toml'), `[cache]\ntls = true\nreplicas = 1\n${keys}\n`);
  const names = () => new X509Certificate(readFileSync(join(cwd, 'sextet-data/cache/tls/node.crt'))).subjectAltName;
  onTestFinished(async () => {
    await sextet('down');
    rmSync(join(cwd, 'sextet.toml'));
  });
  describe('like = "elasticache-serverless"');
  expect(await sextet('up --detach --port 0')).toMatch(/^0 .*2 nodes, 1 primary.*host: 'localhost'.*dnsLookup/s);
  expect(names()).toBe('DNS:localhost');
  const view = await sextet('cli cache CLUSTER SLOTS');
  expect(view.match(/localhost/g)).toHaveLength(2);
  await sextet('cli cache SET a 1');
  expect(await sextet('failover cache node-2')).toMatch(/^1 .*never change/);
  expect(await sextet('up --detach --like elasticache-serverless:7.1')).toMatch(/^1 .*Cannot apply --like/);
  await sextet('node cache kill node-1');
  expect(await sextet('up --detach')).toMatch(/^0 /);
  expect([await sextet('cli cache GET a'), await sextet('cli cache CLUSTER SLOTS')]).toEqual(['0 1\n', view]);
  expect(await sextet('doctor cache')).not.toContain('three primaries');
  expect(await sextet('status')).toMatch(/^0 .*rediss:..localhost:/s);
  expect(await sextet('down')).toMatch(/^0 /);
  describe('primaries = 1');
  expect(await sextet('up --detach')).toMatch(/^0 .*Clients need the new tls.ca.crt/s);
  expect(names()).toContain('127.0.0.1');
  expect(await sextet('cli cache KEYS *')).toBe('0 a\n');
  expect(await sextet('cli cache CLUSTER SLOTS')).toMatch(/^0 0\n16383\n127\.0\.0\.1/);
});

test('a directory keeps its service without --like', async () => {
  onTestFinished(async () => void (await sextet('down --dir kept')));
  expect(await sextet('up --dir kept --detach --port 0 --standalone --like elasticache-serverless')).toMatch(/^0 /);
  await sextet('down --dir kept');
  expect(await sextet('up --dir kept --detach --proxy')).toMatch(/^1 .*has no proxy/);
  expect(await sextet('up --dir kept --detach')).toMatch(/^0 /);
  expect(await sextet('cli --dir kept MGET a b')).toContain('CROSSSLOT');
});
