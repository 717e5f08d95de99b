/** Gives the proxy the listeners and the TLS code of the server, by expressing its settings as a server's `Config`. */
import { decodeText } from '../../base/text.js';
import { parseCommandLine } from '../../node/config/command-line.js';
import type { Config } from '../../node/config/config.js';
import { inMemoryEnv } from '../../node/config/env.js';
import type { ProxyClient } from '../../proxy/clients/client.js';
import type { ClusterProxy } from '../../proxy/proxy.js';
import type { Settings } from '../../proxy/settings.js';
import { type ListenerDeps, openClientPorts } from '../net/open-ports.js';

const SAME_NAME = [
  'port',
  'unixsocket',
  'unixsocketperm',
  'maxclients',
  'tcp-backlog',
  'pidfile',
  'tls-port',
  'tls-cert-file',
  'tls-key-file',
  'tls-ca-cert-file',
  'tls-auth-clients',
] as const;

/** Returns the configuration, or the reason why a setting is invalid. */
export function serverConfigOf(settings: Settings): Config | string {
  const args = SAME_NAME.flatMap((name) => (settings[name] === '' ? [] : [`--${name}`, String(settings[name])]));
  args.push('--tcp-keepalive', String(settings.tcpkeepalive), '--bind', ...settings.bind.split(' '));
  if (settings['tls-cluster'] && settings['tls-cert-file'] !== '') args.push('--tls-cluster', 'yes');
  const line = parseCommandLine(
    args.map(decodeText),
    inMemoryEnv(() => null),
  );
  if (line.ok && line.run) return line.config;
  return line.ok ? line.print : decodeText(line.stderr.trim().split('\n').slice(-2).join(': '));
}

/** Opens the proxy's ports. On failure, reports the reason to `deps.note` and returns false. */
export function openProxyPorts(proxy: ClusterProxy, config: Config, deps: ListenerDeps): Promise<boolean> {
  return openClientPorts<ProxyClient>(
    {
      config,
      requestHandler: { readBuffer: proxy.shared },
      clients: { allowsHandshake: (inProgress) => inProgress < proxy.maxClients },
      accept: (socket) => proxy.accept(socket),
      received: (client, length) => proxy.received(client, length),
      ended: (client) => proxy.ended(client),
      gone: (client) => proxy.gone(client),
    },
    deps,
  );
}

/** Returns the warning for a proxy that needs no password, or null if only local clients can reach it. */
export function describeExposure({ bind, port, auth, 'tls-port': tlsPort, ...tls }: Settings): string | null {
  const addresses = bind.split(' ').filter((address) => !/^-?(127\.0\.0\.1|::1|localhost)$/.test(address));
  const isOpen = port !== 0 || (tlsPort !== 0 && tls['tls-auth-clients'] !== 'yes');
  if (addresses.length === 0 || !isOpen) return null;
  const advice = auth === '' ? 'Set a password on the nodes, and pass --auth and' : 'Pass';
  return (
    `The proxy listens on ${addresses.join(' ')} and requires no password, so anyone who can reach it can read and ` +
    `change all data. The nodes' protected mode does not apply to its clients. ${advice} --require-client-auth.`
  );
}
