/** The ways to reach a server and to log in. */
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { freePort } from '../../../support/launcher.mjs';
import { makeCredentials } from '../../../support/tls.mjs';
import { settingUp } from '../problems.mjs';
import { OTHER_DB } from '../servers.mjs';
import { check } from '../session.mjs';
import { piped } from './keyspace.mjs';

const PASSWORD = 'open:s@same';
const WRONG_PASSWORD = 'WRONGPASS invalid username-password pair or user is disabled.';
const NO_AUTH = 'NOAUTH Authentication required.';

/** The options that reach the server without logging in. */
const anonymous = ({ address }) => ['-h', address.host, '-p', address.port, '--no-auth-warning'];

/** Each is close to the right password. */
const nearMisses = (password) => [password.slice(0, -1), `${password}x`, password.toUpperCase()];

/** `optionsOf` returns the options of `prints` that log in with a password. */
const login = (name, optionsOf, accepted = 'guarded') =>
  check(name, async (t) => {
    const attempt = (password, expected) => {
      const { args = '', ...options } = optionsOf(password, t);
      return t
        .start(`${args} get cli:k`, { to: anonymous(t), input: '', ...options })
        .ended.then((run) => run.expect(expected));
    };
    await t.given(`SELECT ${OTHER_DB}`, 'SET cli:k in-another-database', 'SELECT 0', 'SET cli:k guarded');
    await attempt(PASSWORD, accepted);
    for (const wrong of nearMisses(PASSWORD))
      await attempt(wrong, [`AUTH failed: ${WRONG_PASSWORD}`, /^(?![\s\S]*(guarded|in-another))/]);
  });

const anonymously = (name, rows) =>
  check(name, async (t) => {
    const input = rows.map(([line]) => `${line}\n`).join('');
    const expected = new RegExp(`^${rows.map(([, reply]) => reply).join('\\n')}$`);
    await t.prints('--csv', expected, { to: anonymous(t), input, given: ['SET cli:k guarded'] });
    await t.holds('GET cli:k', 'guarded');
  });
const [REFUSED, WRONG] = [NO_AUTH, WRONG_PASSWORD].map((message) => `ERROR,"${message}"`);

export const PASSWORDS = {
  name: 'passwords',
  about: '-a, --askpass, REDISCLI_AUTH and -u',
  setup: () => ({ config: { requirepass: PASSWORD } }),
  checks: [
    anonymously('no password', [
      ['get cli:k', REFUSED],
      ['set cli:k stolen', REFUSED],
      ['ping', REFUSED],
    ]),
    // Servers often handle these commands apart from the others. Some clients keep listening after the refusal.
    check('no password for SUBSCRIBE, MONITOR and SYNC', async (t) => {
      const wire = await t.wire('-2', { ...t.address, password: undefined });
      await wire('GET cli:k', `-${NO_AUTH}\r\n`);
      for (const command of ['SUBSCRIBE cli:news', 'MONITOR', 'SYNC']) await wire(command, /^-/);
    }),
    login('-a', (password) => ({ args: `-a ${password}` })),
    login('-a with -3', (password) => ({ args: `-3 -a ${password}` })),
    login('REDISCLI_AUTH', (password) => ({ env: { REDISCLI_AUTH: password } })),
    login('--askpass', (password) => ({ args: '--askpass', input: `${password}\n` }), /guarded$/),
    login(
      '-u with a password and a database',
      (password, { address }) => ({
        to: [
          '-u',
          `redis://${encodeURIComponent(password)}@127.0.0.1:${address.port}/${OTHER_DB}`,
          '--no-auth-warning',
        ],
      }),
      'in-another-database',
    ),
    anonymously('AUTH in a session', [
      ['auth ""', WRONG],
      ['set cli:k stolen', REFUSED],
      [`auth ${PASSWORD}`, '"OK"'],
      ['get cli:k', '"guarded"'],
    ]),
    anonymously('HELLO with AUTH', [
      ['hello 2', 'ERROR,"NOAUTH .*"'],
      ['hello 2 auth default wrong', WRONG],
      [`hello 2 auth nobody ${PASSWORD}`, WRONG],
      ['set cli:k stolen', REFUSED],
      [`hello 2 auth default ${PASSWORD}`, '"server",.*'],
      ['get cli:k', '"guarded"'],
    ]),
    anonymously('RESET logs out', [
      [`auth ${PASSWORD}`, '"OK"'],
      ['reset', '"RESET"'],
      ['set cli:k stolen', REFUSED],
    ]),
  ],
};

const FORBIDDEN_KEY = /^NOPERM .* access .*key.*$/;

/** The name is random, so that it cannot replace a user of a running server. */
const asUser = (name, rules, run) =>
  check(name, async (t) => {
    const [user, password] = [`cli-${randomBytes(4).toString('hex')}`, `p${randomBytes(16).toString('hex')}`];
    await t.change(`ACL SETUSER ${user} on >${password} ~cli:own:* ${rules}`, `ACL DELUSER ${user}`);
    await t.given('SET cli:own:k mine', 'SET cli:other theirs');
    await run(t, { to: [...anonymous(t), '--user', user, '--pass', password] }, user, password);
  });

export const USERS = {
  name: 'users',
  about: '--user and --pass',
  checks: [
    asUser('the login selects the user', '+acl|whoami', (t, options, user) => t.prints('acl whoami', user, options)),
    asUser('only the right password is accepted', '+get', async (t, _, user, password) => {
      const wrong = [...[...nearMisses(password), '""'].map((other) => `${user} ${other}`), `${user}x ${password}`];
      const input = [...wrong, `${user} ${password}`].map((words) => `auth ${words}\n`).join('');
      await t.prints('--csv', `${`${WRONG}\n`.repeat(wrong.length)}"OK"`, { to: anonymous(t), input });
    }),
    asUser('allowed and forbidden keys', '+get +set +del', async (t, options) => {
      await t.prints('get cli:own:k', 'mine', options);
      for (const command of ['get cli:other', 'set cli:other mine', 'del cli:own:k cli:other'])
        await t.prints(command, FORBIDDEN_KEY, options);
      await t.holds('GET cli:other', 'theirs');
    }),
    asUser('allowed and forbidden commands', '+get', async (t, options) => {
      await t.prints('del cli:own:k', /^NOPERM .* has no permissions to run the 'del' command.*$/, options);
      await t.prints('get cli:own:k', 'mine', options);
    }),
    asUser('allowed and forbidden channels', '+publish resetchannels &cli:own', async (t, options) => {
      await t.prints('publish cli:own news', '0', options);
      await t.prints('publish cli:other news', /^NOPERM .* access .*channel.*$/, options);
    }),
    asUser('a disabled user', '+get', async (t, options, user, password) => {
      await t.prints('get cli:own:k', 'mine', options);
      await t.given(`ACL SETUSER ${user} off`);
      await t.prints(`auth ${user} ${password}`, WRONG_PASSWORD, { to: anonymous(t) });
    }),
  ],
};

async function setUpTls() {
  const [{ directives }, stranger] = [await makeCredentials(), await makeCredentials()];
  const port = await freePort();
  const identityOf = (files) => ['--cert', files['tls-cert-file'], '--key', files['tls-key-file']];
  return {
    config: { 'tls-port': port, ...directives, 'tls-auth-clients': 'yes' },
    port,
    tls: ['-p', port, '--tls'],
    trust: ['--cacert', directives['tls-ca-cert-file']],
    identity: identityOf(directives),
    otherTrust: ['--cacert', stranger.directives['tls-ca-cert-file']],
    otherIdentity: identityOf(stranger.directives),
  };
}

const trusted = ({ tls, trust, identity }) => [...tls, ...trust, ...identity];
const expectAccepted = (t, to) => t.prints('get cli:tls', 'encrypted', { to, given: ['SET cli:tls encrypted'] });
const accepted = (name, optionsOf) => check(name, (t) => expectAccepted(t, optionsOf(t.setup)));

/** A server without TLS refuses every client, so a refusal counts only if a trusted client gets in. */
const refused = (name, optionsOf, expected) =>
  check(name, async (t) => {
    await settingUp(() => expectAccepted(t, trusted(t.setup)));
    await expectRefused(t, optionsOf(t.setup), expected);
  });

/** The text of a failed handshake depends on the TLS library, and on which side notices first. */
async function expectRefused(t, to, expected = /^(Could not (connect|negotiate)|Error|I\/O error)/m) {
  const run = await t.start('set cli:k v', { to, input: '' }).ended;
  // In TLS 1.3 the client sends its command before the server has judged it. Without an alert (see
  // docs/reference/DIFFERENCES.md), it then writes to a closed socket.
  if (run.code !== 'SIGPIPE') run.expect(expected).expectSame(run.code, 1, 'exit code');
  else run.expect('');
  await t.holds('GET cli:k', null);
}

export const TLS = {
  name: 'tls',
  about: '--tls, with certificates on both sides',
  needs: '--tls',
  setup: setUpTls,
  checks: [
    accepted('--cacert, --cert and --key', trusted),
    accepted('--insecure and --sni', ({ tls, identity }) => [...tls, '--insecure', '--sni', 'localhost', ...identity]),
    accepted('a rediss:// URL', ({ port, trust, identity }) => [
      '-u',
      `rediss://127.0.0.1:${port}`,
      ...trust,
      ...identity,
    ]),
    refused(
      'an untrusted server',
      ({ tls, otherTrust, identity }) => [...tls, ...otherTrust, ...identity],
      /certificate/,
    ),
    refused('no client certificate', ({ tls, trust }) => [...tls, ...trust]),
    refused('an untrusted client', ({ tls, trust, otherIdentity }) => [...tls, ...trust, ...otherIdentity]),
    refused('plain text on the TLS port', ({ port }) => ['-p', port]),
    check('tls-auth-clients optional accepts no certificate, but no untrusted one', async (t) => {
      const { tls, trust, otherIdentity } = t.setup;
      await settingUp(() => expectAccepted(t, trusted(t.setup)));
      await t.configure('tls-auth-clients', 'optional');
      await expectAccepted(t, [...tls, ...trust]);
      await expectRefused(t, [...tls, ...trust, ...otherIdentity]);
    }),
    check('a value of many TLS records', async (t) => {
      const to = trusted(t.setup);
      const value = randomBytes(100_000).toString('hex');
      await t.prints('-x set cli:k', 'OK', { to, input: value });
      await t.prints('get cli:k', value, { to });
    }),
  ],
};

export const SOCKETS = {
  name: 'sockets',
  about: '-s with a Unix socket',
  setup: (dir) => ({ config: { unixsocket: JSON.stringify(join(dir, 's')) }, to: ['-s', join(dir, 's')] }),
  checks: [
    check('the socket and the port share the data', async (t) => {
      await t.prints('set cli:k local', 'OK', { to: t.setup.to });
      await t.prints('get cli:k', 'local');
    }),
    check('CLIENT LIST shows the socket', async (t) => {
      const own = (flags) => new RegExp(`^id=.* flags=${flags} .* cmd=client`, 'm');
      await t.prints('client list', [`${t.setup.to[1]}:0`, own('U')], { to: t.setup.to });
      await t.prints('client list', own('N'));
    }),
    check('--pipe', async (t) => {
      await t.prints('--pipe', piped(1000), {
        to: t.setup.to,
        input: '*2\r\n$4\r\nINCR\r\n$5\r\ncli:n\r\n'.repeat(1000),
      });
      await t.holds('GET cli:n', '1000');
    }),
  ],
};
