/**
 * Values that promise behaviour which sextet does not have. The file, the command line and CONFIG SET reject them,
 * because a user who sets one would rely on it. The default values are accepted, so stock configuration files load.
 */
import type { ConfigFields } from './fields.js';

type Row = readonly [isSet: (config: ConfigFields) => boolean, reason: string];

const C_LOCALE = /^(|C|POSIX|C\.utf-?8)$/i;

// biome-ignore format: a table
const REFUSED = new Map<string, Row>([
  ['locale-collate',                 [(c) => !C_LOCALE.test(c.localeCollate),    'Invalid locale name. sextet compares strings byte by byte, as the C locale does']],
  ['mptcp',                          [(c) => c.mptcp,                            'MPTCP is not supported on this platform']],
  ['repl-mptcp',                     [(c) => c.replMptcp,                        'MPTCP is not supported on this platform']],
  ['rdma-port',                      [(c) => c.rdmaPort !== 0,                   'sextet does not support RDMA']],
]);

/** Returns the reason why the directive's current value is refused, or null. */
export function refusalOf(name: string, config: ConfigFields): string | null {
  const row = REFUSED.get(name);
  return row?.[0](config) ? row[1] : null;
}
