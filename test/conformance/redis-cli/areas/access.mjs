/** The ways to reach a server and to log in. */
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { freePort } from '../../../support/launcher.mjs';
import { makeCredentials } from '../../tls.mjs';
import { OTHER_DB } from '../servers.mjs';
import { check } from '../session.mjs';

const PASSWORD = 'open:s@same';
const WRONG_PASSWORD = 'WRONGPASS invalid username-password pair or user is disabled.';
const NO_AUTH = 'NOAUTH Authentication required.';

/** The options that reach the server without logging in. */
const anonymous = ({ address }) => ['-h', address.host, '-p', address.port, '--no-auth-warning'];

const login = (name, args, expected, options) =>
  check(name, (t) =>
    t.prints(`${args} get cli:k`, expected, { to: anonymous(t), given: ['SET cli:k guarded'], ...options }),
  );

export const PASSWORDS = {
  name: 'passwords',
  about: '-a, --askpass, REDISCLI_AUTH and -u',
  setup: () => ({ config: { requirepass: PASSWORD } }),
  checks: [
    login('no password', '', NO_AUTH),
    login('a wrong password', '-a wrong', [NO_AUTH, `AUTH failed: ${WRONG_PASSWORD}`]),
    login('-a', `-a ${PASSWORD}`, 'guarded'),
    login('-a with -3', `-3 -a ${PASSWORD}`, 'guarded'),
    login('REDISCLI_AUTH', '', 'guarded', { env: { REDISCLI_AUTH: PASSWORD } }),
    login('--askpass', '--askpass', /guarded$/m, { input: `${PASSWORD}\n` }),
    check('-u with a password and a database', async (t) => {
      const url = `redis://default:${encodeURIComponent(PASSWORD)}@127.0.0.1:${t.address.port}/${OTHER_DB}`;
      await t.given(`SELECT ${OTHER_DB}`, 'SET cli:k guarded');
      await t.prints('get cli:k', 'guarded', { to: ['-u', url, '--no-auth-warning'] });
    }),
    check('AUTH in a session, and RESET', (t) =>
      t.prints('--no-raw', `OK\nPONG\nRESET\n(error) ${NO_AUTH}`, {
        to: anonymous(t),
        input: `auth ${PASSWORD}\nping\nreset\nping\n`,
      }),
    ),
  ],
};

/** The name is random, so that it cannot replace a user of a running server. */
const asUser = (name, run) =>
  check(name, async (t) => {
    const [user, password] = [`cli-${randomBytes(4).toString('hex')}`, randomBytes(16).toString('hex')];
    await t.change(`ACL SETUSER ${user} on >${password} ~cli:own:* +get +acl|whoami`, `ACL DELUSER ${user}`);
    await t.given('SET cli:own:k mine');
    await run(t, { to: [...anonymous(t), '--user', user, '--pass', password] }, user);
  });

export const USERS = {
  name: 'users',
  about: '--user and --pass',
  checks: [
    asUser('the login selects the user', (t, options, user) => t.prints('acl whoami', user, options)),
    asUser('an allowed command', (t, options) => t.prints('get cli:own:k', 'mine', options)),
    asUser('a forbidden key', (t, options) => t.prints('get cli:other', /^NOPERM .* access .*key/, options)),
    asUser('a forbidden command', async (t, options) => {
      await t.prints('del cli:own:k', /^NOPERM .* has no permissions to run the 'del' command$/, options);
      await t.holds('GET cli:own:k', 'mine');
    }),
    asUser('a disabled user', async (t, options, user) => {
      await t.given(`ACL SETUSER ${user} off`);
      await t.prints('ping', [`AUTH failed: ${WRONG_PASSWORD}`], options);
    }),
  ],
};

async function setUpTls() {
  const [{ directives }, stranger] = [await makeCredentials(), await makeCredentials()];
  const port = await freePort();
  const identityOf = (files) => ['--cert', files['tls-cert-file'], '--key', files['tls-key-file']];
  return {
    config: { ...directives, 'tls-port': port, 'tls-auth-clients': 'yes' },
    port,
    tls: ['-p', port, '--tls'],
    trust: ['--cacert', directives['tls-ca-cert-file']],
    identity: identityOf(directives),
    otherTrust: ['--cacert', stranger.directives['tls-ca-cert-file']],
    otherIdentity: identityOf(stranger.directives),
  };
}

const accepted = (name, optionsOf) =>
  check(name, (t) => t.prints('get cli:k', 'encrypted', { to: optionsOf(t.setup), given: ['SET cli:k encrypted'] }));

/** The text of a failed handshake depends on the TLS library, and on which side notices first. */
const refused = (name, optionsOf, expected = /^(Could not (connect|negotiate)|Error|I\/O error)/m) =>
  check(name, async (t) => {
    const run = await t.start('set cli:k v', { to: optionsOf(t.setup), input: '' }).ended;
    // In TLS 1.3 the client sends its command before the server has judged it. Without an alert (see
    // docs/DIFFERENCES.md), it then writes to a closed socket.
    if (run.code !== 'SIGPIPE') run.expect(expected).expectSame(run.code, 1, 'exit code');
    else run.expect('');
    await t.holds('EXISTS cli:k', 0);
  });

export const TLS = {
  name: 'tls',
  about: '--tls, with certificates on both sides',
  needs: '--tls',
  setup: setUpTls,
  checks: [
    accepted('--cacert, --cert and --key', ({ tls, trust, identity }) => [...tls, ...trust, ...identity]),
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
    check('a value of many TLS records', async (t) => {
      const to = [...t.setup.tls, ...t.setup.trust, ...t.setup.identity];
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
    check('CLIENT INFO shows the socket', (t) =>
      t.prints('client info', [/ addr=\S+\/s:0/, `${t.setup.to[1]}:0`, ' flags=U '], { to: t.setup.to }),
    ),
    check('--pipe', async (t) => {
      await t.prints('--pipe', /^errors: 0, replies: 1000$/m, { to: t.setup.to, input: 'INCR cli:n\r\n'.repeat(1000) });
      await t.holds('GET cli:n', '1000');
    }),
  ],
};
