/** Translates the addresses and connection options, which all subcommands share, into the settings of the proxy. */
import { byteString, decodeText } from '../../base/text.js';
import type { Address } from '../../parsers/address.js';
import type { Settings } from '../../proxy/settings.js';
import { type ProxyConfig, parseEntryPoint } from '../../server/proxy/config-file.js';
import { UserError } from '../../system/user-error.js';
import {
  type ConnectionSettings,
  NO_SETTINGS,
  parseServer,
  type Server,
  type ServerOptions,
  usesTls,
} from '../../terminal/endpoints.js';
import { directoryOf, meansExec, refuseDevelopment, resolveServer } from '../servers.js';
import { GIVEN, UsageError } from '../../terminal/subcommand.js';

const SETTING_NAMES = [
  ['user', 'auth-user'],
  ['password', 'auth'],
  ['cacert', 'tls-ca-cert-file'],
  ['cert', 'tls-cert-file'],
  ['key', 'tls-key-file'],
] as const;

/** Adds the cluster of the command line to `config`, or the default cluster if neither names one. */
export async function addBackend(config: ProxyConfig, given: ServerOptions, root: string): Promise<void> {
  const options = withProxyLogin(given, config.settings);
  const args = options.url === null ? options.args : [...options.args, options.url];
  const named = args.map((arg) => socketOf(arg, options) ?? parseServer(arg, options));
  if (named.some(({ sentinel, database }) => sentinel !== null || database !== 0))
    throw new UsageError('the proxy needs the address of a cluster, without a database or a Sentinel group');
  if (new Set(named.map(({ settings }) => JSON.stringify(settings, Object.keys(NO_SETTINGS)))).size > 1)
    throw new UsageError('all addresses must have the same login and TLS settings');
  const [first] = named;
  if (first === undefined && config.entryPoints.length > 0) return applySettings(config.settings, options, options);
  const all = first === undefined ? null : { ...first, addresses: named.flatMap(({ addresses }) => addresses) };
  refuseDevelopment(all, options, root);
  const { addresses, settings } = await resolveServer(all, options, root, { prefersCluster: true });
  if (all === null && !meansExec(options) && directoryOf(options, true).describe()?.standalone)
    throw new UserError(
      'The proxy needs a cluster, but this directory has standalone servers. Connect to them directly.',
    );
  config.entryPoints.unshift(...addresses.map(({ host, port }): Address => ({ host: byteString(host), port })));
  applySettings(config.settings, settings, first?.settings ?? options);
}

function socketOf(arg: string, settings: ConnectionSettings): Server | null {
  const address = parseEntryPoint(arg);
  return address?.port === 0 ? { addresses: [address], settings, sentinel: null, database: 0 } : null;
}

/** `auth` and `auth-user` rank below --password and --user, but above any default. */
function withProxyLogin(options: ServerOptions, { auth, 'auth-user': user }: Settings): ServerOptions {
  if (auth === '' && user === '') return options;
  const given = options[GIVEN];
  return {
    ...options,
    user: given.has('user') ? options.user : decodeText(user) || null,
    password: given.has('password') || auth === '' ? options.password : decodeText(auth),
    [GIVEN]: new Set([...given, 'user', 'password']),
  };
}

/** A value that is not in `explicit` was found in a data directory or `sextet exec`, and only fills a gap. */
function applySettings(settings: Settings, found: ConnectionSettings, explicit: ConnectionSettings): void {
  if (found.insecure) throw new UsageError('the proxy always verifies the nodes; use --cacert instead of --insecure');
  // Only `auth` asks the proxy to lend its password to every client.
  if (settings.auth === '' && found.password) settings['require-client-auth'] = true;
  if (usesTls(found)) settings['tls-cluster'] = true;
  for (const [option, name] of SETTING_NAMES) {
    const value = found[option];
    if (value !== null && (settings[name] === '' || explicit[option] !== null)) settings[name] = byteString(value);
  }
}
