/** Turns a failure to connect or to log in into a sentence and a remedy. */
import type { TlsErrorKind } from './tls.js';
import type { AccessFailure } from './access.js';

export const SET_PASSWORD =
  'set requirepass and masterauth to the same password on all servers with CONFIG SET, then run CONFIG REWRITE';
const UNPROTECT =
  'set requirepass and masterauth from its own host, or set protected-mode no if a firewall protects it';

// biome-ignore format: a table
const REFUSALS: readonly (readonly [start: string, what: string, remedy: string])[] = [
  ['NOAUTH',    'requires a password',            'pass --password; for an ACL user, also pass --user'],
  ['WRONGPASS', 'rejected the username or password', `check --password and --user; if the nodes have different passwords, ${SET_PASSWORD}`],
  ["ERR wrong number of arguments for 'auth'", 'is older than Redis 6 and has no ACL users', 'omit --user'],
  ['DENIED',    'is in protected mode and rejects clients and nodes on other hosts', UNPROTECT],
  ['NOPERM',    'denies this user the commands that doctor needs',    'authenticate as a user with +info +config|get +cluster'],
];

const WITHOUT_TLS: Readonly<Record<TlsErrorKind, readonly [what: string, remedy: string]>> = {
  'asks for TLS': ['requires TLS', 'pass --tls, or use a rediss://host:port address'],
  'speaks no TLS': [
    'does not use TLS on this port',
    'omit --tls, use redis:// instead of rediss://, or connect to its tls-port',
  ],
  untrusted: [
    'has a certificate from an untrusted CA',
    'pass its tls-ca-cert-file with --cacert FILE, or skip verification with --insecure',
  ],
  'other name': [
    'has a certificate for a different host name',
    'connect with that host name, or pass its CA with --cacert FILE',
  ],
  'out of date': [
    'has a certificate that is expired or not yet valid',
    'renew its tls-cert-file and check the clocks, or skip verification with --insecure',
  ],
  'asks for a certificate': [
    'requires a client certificate',
    'pass --cert FILE and --key FILE, or set its tls-auth-clients to no',
  ],
  'refuses the certificate': [
    'rejected the client certificate',
    'pass --cert and --key for a certificate signed by a CA in its tls-ca-cert-file',
  ],
};

/** Explains why a server is inaccessible and how to fix it. */
export function describeAccess(access: AccessFailure): readonly [what: string, remedy: string] {
  if (access.kind === 'insecure') return WITHOUT_TLS[access.why];
  if (access.kind === 'unreachable') {
    if (access.remedy !== undefined) return [access.reason, access.remedy];
    const remedy = 'start it, or check for a firewall or a container-internal address';
    return [`is unreachable (${access.reason})`, remedy];
  }
  const row = REFUSALS.find(([start]) => access.text.startsWith(start));
  return row === undefined ? [`denied access: ${access.text}`, 'check its log'] : [row[1], row[2]];
}
