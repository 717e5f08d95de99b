/**
 * Repeats public reports about ElastiCache with the libraries that they name: `node test/integration/managed/run.mjs
 * [--only reports]`. Each call must pass on plain sextet and fail under the service with the reported error, and its
 * published cure must pass there. The controls are known to work on the real service.
 *
 * The first run installs the versions that this directory pins. test/embed/managed.test.ts has the bare commands.
 */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { fetchPackages, NPM_CALL } from '../../../scripts/fetch-packages.mjs';
import { expect, expectMatch } from '../../support/checks.mjs';
import { PROJECT } from '../../support/launcher.mjs';
import { runSuites } from '../../support/suites.mjs';

const DIR = join(PROJECT, 'build/packages/managed');
const CALL_LIMIT_MS = 60_000;
const here = (name) => join(import.meta.dirname, name);

function install() {
  // The cache handler names Next.js as a peer, but does not load it.
  fetchPackages(join(DIR, 'node'), ['package.json', 'package-lock.json'].map(here), `${NPM_CALL} --legacy-peer-deps`);
  const pip = 'python3 -m pip install --quiet --target . --requirement requirements.txt';
  fetchPackages(join(DIR, 'python'), [here('requirements.txt')], pip);
  for (const name of ['affected', 'fixed'])
    fetchPackages(join(DIR, name), ['calls.go', `${name}/go.mod`, `${name}/go.sum`].map(here), 'go build -o calls .');
}

const node = (...args) => [process.execPath, here('calls.mjs'), ...args];
const python = (name) => ['python3', here('calls.py'), name];
const go = (version, name) => [join(DIR, version, 'calls'), name];

const SERVERLESS = '--like elasticache-serverless';
const CROSSSLOT = /CROSSSLOT Keys in request don't hash to the same slot/;

/** `plain` and `service` are options of `sextet exec`. With `warning`, the evidence is too old for a refusal. */
const REPORTS = {
  'launchdarkly/js-core#872': { call: node('launchDarkly'), error: CROSSSLOT },
  'PostHog/posthog#77162': { call: node('mget'), error: CROSSSLOT },
  'danny-avila/LibreChat#13261': { call: node('deleteBatch'), error: CROSSSLOT, cure: node('deleteEach') },
  'langfuse/langfuse#9443': {
    call: node('keys'),
    error: /^ERR unknown command 'keys', with args beginning with: \{model-match\}:default:\*/m,
  },
  'socketio/socket.io-redis-adapter#553': {
    call: node('socketIo'),
    error: /^ERR unknown command 'psubscribe'/m,
    cure: node('socketIo', 'sharded'),
  },
  'redis/rueidis#612': {
    call: go('affected', 'cache'),
    error: /unknown subcommand 'tracking'\. Try CLIENT HELP\./,
    cure: go('affected', 'no-cache'),
    service: `${SERVERLESS}:7.1`,
  },
  'centrifugal/centrifugo#1087': {
    call: go('affected', 'publish'),
    error: /Script attempted to access keys that do not hash to the same slot script: \w{40}, on @user_script:89\./,
    cure: go('fixed', 'publish'),
    plain: '--cluster',
    service: `${SERVERLESS}:7.1`,
  },
  'django/channels_redis#379': {
    call: python('channels'),
    error: /ResponseError: Lua scripts without any input keys are not supported\./,
    cure: python('channels-pubsub'),
  },
  'trieb-work/nextjs-turbo-redis-cache#97': {
    call: node('turboCache'),
    error: /SCAN does not end/,
    cure: node('scanWithNodeRedis5'),
  },
  'valkey-io/iovalkey#29': { call: node('readPort'), error: /^MOVED \d+ /m, cure: node('readPort', 'readonly') },
  'danny-avila/LibreChat#9263': {
    call: node('ioredisCluster'),
    error: /Failed to refresh slots cache\./,
    cure: node('ioredisCluster', 'dnsLookup'),
    plain: '--cluster --tls',
    service: '--like elasticache --cluster --tls',
  },
  'taskforcesh/bullmq#2787': {
    call: node('bullmq', 'bullmq-affected'),
    warning: /^sextet: .*(MULTI|transaction)/m,
    cure: node('bullmq', 'bullmq'),
    plain: '--cluster',
  },
};

const CONTROLS = {
  'BullMQ with a hash tag': [node('bullmq', 'bullmq'), '--tls'],
  ioredis: [node('ioredisCluster', 'dnsLookup'), '--tls'],
  'node-redis': [node('nodeRedisCluster'), '--tls'],
  'redis-py': [python('cluster'), ''],
  'redis-py with TLS': [python('cluster'), '--tls'],
  GLIDE: [node('glide'), ''],
};

function exec(options, command) {
  const args = [join(PROJECT, 'bin/sextet.js'), 'exec', '--no-warm-up', ...options.trim().split(' '), '--', ...command];
  const env = { ...process.env, PACKAGES_DIR: join(DIR, 'node'), PYTHONPATH: join(DIR, 'python') };
  // Only Node.js reads NODE_EXTRA_CA_CERTS, and `exec` has to make it trust the certificate without help.
  delete env.NODE_EXTRA_CA_CERTS;
  return new Promise((resolve) =>
    execFile(process.execPath, args, { env, cwd: DIR, timeout: CALL_LIMIT_MS }, (error, stdout, stderr) =>
      resolve({ hasPassed: error === null, output: stdout + stderr }),
    ),
  );
}

async function passes(options, command) {
  const { hasPassed, output } = await exec(options, command);
  expect(hasPassed, output);
  return output;
}

async function passesQuietly(options, command) {
  const output = await passes(options, command);
  // A call exits without closing its client, which may be in the middle of another TLS handshake.
  expect(
    !/^sextet: (?!Refused a client connection|A client may have rejected)/m.test(output),
    `unexpected warning:\n${output}`,
  );
}

await runSuites('managed', ['python3', 'go'], {
  async reports(checks) {
    install();
    for (const [name, { call, error, warning, cure, plain = '', service = SERVERLESS }] of Object.entries(REPORTS)) {
      checks.heading(name);
      await checks.check('passes on plain sextet', () => passesQuietly(`--like valkey/valkey:9 ${plain}`, call));
      await checks.check(`${error ? 'fails' : 'gets a warning'} with ${service}`, async () => {
        const { hasPassed, output } = await exec(service, call);
        expect(hasPassed === (error === undefined), `the call ${hasPassed ? 'passed' : 'failed'}:\n${output}`);
        expectMatch(output, error ?? warning, 'not what was reported');
        return (error ?? warning).exec(output)[0];
      });
      if (cure) await checks.check('the cure passes', async () => void (await passes(service, cure)));
    }
  },
  async controls(checks) {
    install();
    for (const service of [SERVERLESS, '--like elasticache --cluster --replicas 1']) {
      checks.heading(service);
      for (const [name, [call, options]] of Object.entries(CONTROLS))
        await checks.check(name, () => passesQuietly(`${service} ${options}`, call));
    }
  },
});
