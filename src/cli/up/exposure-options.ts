/** The options that make the nodes reachable from other machines and containers. */
import { isIP } from 'node:net';
import { isUnprotected } from '../../deploy/exposure.js';
import { stringOption, UsageError } from '../../terminal/subcommand.js';
import type { Terminal } from '../../terminal/terminal.js';

export const EXPOSURE_OPTIONS = {
  bind: {
    ...stringOption('--bind <ip>', 'also listen on this address, such as 0.0.0.0', { env: 'SEXTET_BIND' }),
    parse(values: readonly string[]): string | null {
      const ip = values.at(-1) ?? null;
      if (ip === null || isIP(ip) !== 0) return ip;
      throw new UsageError(`--bind must be an IP address, such as 0.0.0.0, got "${ip}"`);
    },
  },
  publicHost: stringOption(
    '--public-host <host>',
    'host, or host:+offset, at which clients behind NAT reach the ports',
    {
      env: 'SEXTET_PUBLIC_HOST',
      envDisabledBy: ['--standalone', '--sentinel'],
    },
  ),
  announce: {
    flags: '--announce <network=host>',
    description: 'give this host to the clients in this network; can be repeated',
    parse: (values: readonly string[]) => values,
  },
};

/** `configs` has the redis.conf of each node. */
export function warnIfUnprotected(configs: readonly string[], terminal: Terminal): void {
  if (!configs.some(isUnprotected)) return;
  terminal.printError(
    '\nWarning: protected mode is off and there is no password, so anyone who can reach these ports can read and ' +
      'change all data. Use --password, or --bind 127.0.0.1 to accept only local clients.',
  );
}
