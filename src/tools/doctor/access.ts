/**
 * Checks for inaccessible servers and inconsistent passwords. A wrong or missing `masterauth` is easy to overlook: all
 * slots are served and every node replies, until a primary fails and no replica can take over.
 */
import type { Obstacle } from '../tls/secure.js';
import { type Closed, field, isLoopback, type Patient, placeOf, selfOf } from './patient.js';
import {
  type Finding,
  followed,
  forEach,
  hint,
  isClustered,
  isFailing,
  type Rule,
  some,
  type Ward,
  wrong,
} from './finding.js';

const SET_PASSWORD =
  'set requirepass and masterauth to the same password on all servers with CONFIG SET, then run CONFIG REWRITE';
const UNPROTECT =
  'set requirepass and masterauth from its own host, or set protected-mode no if a firewall protects it';

// biome-ignore format: a table
const REFUSALS: readonly (readonly [start: string, what: string, remedy: string])[] = [
  ['NOAUTH',    'requires a password',            'pass --password or set SEXTET_PASSWORD; for an ACL user, also pass --user'],
  ['WRONGPASS', 'rejected the username or password', `check --password and --user; if the nodes have different passwords, ${SET_PASSWORD}`],
  ["ERR wrong number of arguments for 'auth'", 'is older than Redis 6 and has no ACL users', 'omit --user'],
  ['DENIED',    'is in protected mode and rejects clients and nodes on other hosts', UNPROTECT],
  ['NOPERM',    'denies this user the commands that doctor needs',    'authenticate as a user with +info +config|get +cluster'],
];

const WITHOUT_TLS: Readonly<Record<Obstacle, readonly [what: string, remedy: string]>> = {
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

/**
 * Reports servers that are unreachable or deny access. `members.ts` reports unreachable nodes that the cluster has also
 * flagged as failing.
 */
export const whoDoesNotTalk: Rule = ({ patients, topology }) =>
  patients.flatMap(({ address, access }): Finding[] => {
    const at = [placeOf(address)];
    if (access.kind === 'open') return [];
    const isKnown = topology.strangers.some((line) => placeOf(line) === at[0] && isFailing(line));
    if (access.kind === 'unreachable' && isKnown) return [];
    return [{ ...wrong(...describeAccess(access)), at }];
  });

/** Explains why a server is inaccessible and how to fix it. */
export function describeAccess(access: Closed): readonly [what: string, remedy: string] {
  if (access.kind === 'insecure') return WITHOUT_TLS[access.why];
  if (access.kind === 'unreachable') {
    const remedy = 'start it, or check for a firewall or a container-internal address';
    return [`is unreachable (${access.reason})`, remedy];
  }
  const row = REFUSALS.find(([start]) => access.text.startsWith(start));
  return row === undefined ? [`denied access: ${access.text}`, 'check its log'] : [row[1], row[2]];
}

export const busPort: Rule = forEach((patient) => {
  if (patient.busAnswers !== false) return null;
  const port = selfOf(patient)?.busPort;
  return wrong(
    `its cluster bus port ${port} is unreachable from this host`,
    `open port ${port} in firewalls and container port mappings; otherwise nodes cannot join or are marked as failed`,
  );
});

/** Reports `requirepass` without `masterauth`, a mistake that goes unnoticed until the first failover. */
export const passwordWithoutMasterauth: Rule = forEach((patient, ward) => {
  const { settings, info } = patient;
  const isCopied = Number(field(info, 'connected_slaves')) > 0 || field(info, 'role') === 'slave';
  if (field(settings, 'requirepass') === '' || field(settings, 'masterauth') !== '') return null;
  if (!isClustered(patient) && !isCopied && ward.patients.length === 1) return null;
  return wrong(
    'has requirepass but no masterauth, so it cannot sync as a replica and failover will not work',
    'run CONFIG SET masterauth <the same password>, then CONFIG REWRITE',
  );
});

/**
 * Reports a `masterauth` that does not match the password of a possible primary. In a cluster, any other node can
 * become the primary.
 */
export const passwordsThatDiffer: Rule = (ward) => {
  const asked = ward.open.filter(({ settings }) => settings.has('requirepass'));
  const findings: Finding[] = [];
  for (const patient of asked) {
    const given = field(patient.settings, 'masterauth');
    const place = followed(patient);
    const others = asked.filter((other) => other !== patient && mayLead(other, patient, place));
    const locked = others.filter(({ settings }) => ![given, ''].includes(field(settings, 'requirepass')));
    if (given === '' || locked.length === 0) continue;
    const where = some(locked.map(({ address }) => placeOf(address)));
    const what = `its masterauth does not match the requirepass of ${where}`;
    findings.push({ ...wrong(what, SET_PASSWORD), at: [placeOf(patient.address)] });
  }
  return findings;
};

function mayLead(other: Patient, patient: Patient, place: ReturnType<typeof followed>): boolean {
  if (isClustered(patient)) return isClustered(other);
  return place !== null && placeOf(place) === placeOf(other.address);
}

/** Reports servers that need no password although the user supplied one. */
export const whoIsUnlocked: Rule = ({ open }) => {
  const unlocked = open.filter(({ isUnlocked }) => isUnlocked);
  if (unlocked.length === 0) return [];
  const at = unlocked.map(({ address }) => placeOf(address));
  const all = unlocked.length === open.length;
  const remedy = all ? 'omit --password' : SET_PASSWORD;
  const what = all ? 'requires no password, but one was given' : 'requires no password, unlike the other servers';
  return [{ ...(all ? hint(what, remedy) : wrong(what, remedy)), at }];
};

/** Reports nodes that announce a loopback address, which redirects remote clients to their own host. */
export const announcedAsLoopback: Rule = (ward) => {
  const isRemote = ward.open.some((patient) => !isLoopback(patient.address.host)) || hasRemote(ward);
  if (!isRemote) return [];
  return forEach((patient) => {
    const self = selfOf(patient);
    if (self === null || !isLoopback(self.host)) return null;
    return wrong(
      `announces the address ${self.host}, which clients and nodes on other hosts cannot reach`,
      'run CONFIG SET cluster-announce-ip <a reachable address> and CONFIG REWRITE, or CLUSTER MEET it at that address',
    );
  })(ward);
};

function hasRemote({ topology }: Ward): boolean {
  const hosts = [...topology.members.values(), ...topology.strangers].map(({ host }) => host);
  return hosts.some((host) => host !== '' && !isLoopback(host));
}
