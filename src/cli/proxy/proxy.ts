/** `sextet proxy`: its options are derived from the proxy's table of settings. */
import { resolve } from 'node:path';
import { byteString } from '../../base/text.js';
import { applySetting, defaultSettings, SETTINGS, type SettingName, type Settings } from '../../proxy/settings.js';
import { loadConfigFile, type ProxyConfig } from '../../server/proxy/config-file.js';
import { inheritedLaunch, runProxy } from '../../server/proxy/main.js';
import { WRONG_PORT_ADVICE } from '../../client/errors.js';
import { UserError } from '../../system/user-error.js';
import { catchStopSignals } from '../../terminal/stop-request.js';
import { CONNECTION_OPTIONS, CLIENT_OPTIONS } from '../../terminal/endpoints.js';
import {
  type OptionSpec,
  type ParsedOptions,
  type Subcommand,
  stringOption,
  UsageError,
} from '../../terminal/subcommand.js';
import { addBackend } from './backend.js';

const OTHER_PROTOCOL = /Protocol error, got "[\w<{]" as reply type byte/g;
const NAMES = Object.keys(SETTINGS) as SettingName[];
const SHORT_FLAGS: Partial<Record<SettingName, string>> = { port: '-p, ', auth: '-a, ' };

/** The option's value is the setting as it was written, or null if the option is absent. */
function optionFor(name: SettingName): OptionSpec<string | null> {
  const { argument, description, initial } = SETTINGS[name];
  return {
    flags: `${SHORT_FLAGS[name] ?? ''}--${name}${argument === '' ? '' : ` <${argument}>`}`,
    description,
    ...(initial ? { defaultText: String(initial) } : {}),
    ...(name === 'auth' ? { env: 'SEXTET_PROXY_AUTH' } : {}),
    parse(values) {
      const text = name === 'bind' ? values.join(' ') : values.at(-1);
      if (text === undefined || values.length === 0) return null;
      const problem = applySetting(defaultSettings(), name, text);
      if (problem !== null) throw new UsageError(`--${problem}, got "${text}"`);
      return byteString(text);
    },
  };
}

const OPTIONS = {
  config: stringOption('-c, --config <file>', 'configuration file; - reads standard input'),
  ...(Object.fromEntries(NAMES.map((name) => [name, optionFor(name)])) as Record<
    SettingName,
    OptionSpec<string | null>
  >),
  // --port is the proxy's own port, so the cluster cannot be named with --host and --port.
  url: CLIENT_OPTIONS.url,
  dir: CLIENT_OPTIONS.dir,
  ...CONNECTION_OPTIONS,
};

export const proxyCommand: Subcommand<typeof OPTIONS> = {
  name: 'proxy',
  args: '[address...]',
  summary: 'serve a cluster on one port, for clients without cluster support',
  description:
    'Make a Redis, Valkey or sextet cluster look like one standalone server. An address is any of its nodes.',
  options: OPTIONS,
  examples: ['proxy 7000', 'proxy --port 6379 --enable-cross-slot 127.0.0.1:7000', 'proxy -c proxy.conf'],
  async run(options, _terminal, root) {
    const exit = await runProxy(inheritedLaunch() ?? (await configOf(options, root)), catchStopSignals().signal);
    if (typeof exit !== 'string') return exit;
    // The proxy has a client of its own, which knows nothing of `sextet up`.
    throw new UserError(exit.replaceAll(OTHER_PROTOCOL, `it is not a Redis server: ${WRONG_PORT_ADVICE}`));
  },
};

/** Options take precedence over the file, and the entry points of the command line are tried first. */
export async function configOf(options: ParsedOptions<typeof OPTIONS>, root: string): Promise<ProxyConfig> {
  const file = options.config === null || options.config === '-' ? '' : byteString(resolve(options.config));
  const config = { settings: defaultSettings(), entryPoints: [], file };
  const problem = options.config === null ? null : loadConfigFile(config, options.config);
  if (problem !== null) throw new UserError(problem);
  for (const name of NAMES) if (options[name] !== null) applySetting(config.settings, name, options[name]);
  checkListeners(config.settings);
  await addBackend(config, { ...options, host: null, port: null }, root);
  return config;
}

function checkListeners({ port, unixsocket, threads, 'tls-port': tlsPort }: Settings): void {
  if (port !== 0 || tlsPort !== 0) return;
  if (unixsocket === '') throw new UsageError('--port 0 needs --tls-port or --unixsocket');
  if (threads > 1) throw new UsageError('--threads needs a TCP port, because one worker serves the Unix socket');
}
