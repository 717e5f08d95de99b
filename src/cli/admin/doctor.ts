/**
 * `sextet doctor`: inspects running sextet or Redis servers, and reports problems with a suggested fix for each. It
 * never changes anything on a server. The exit code is 0 if there are no problems, even if there are hints.
 */
import { resolve } from 'node:path';
import type { Endpoint } from '../../client/access.js';
import { type Finding, hint, wrong } from '../../admin/doctor/finding.js';
import { inspectAll } from '../../admin/doctor/inspect.js';
import { ClusterDirectory, type ClusterDescription } from '../../deploy/directory/cluster-directory.js';
import { membersThatLeft } from '../../deploy/recovery/nodes-conf.js';
import { inspectionEntryOf } from '../../admin/entry.js';
import { type DiscoveredNode, isRunning, discoverNodes } from '../../deploy/running/discovery.js';
import { orphansOf } from '../../deploy/running/orphans.js';
import { counted, UserError } from '../../system/user-error.js';
import { pause } from '../../system/wait.js';
import { NO_COLOR_OPTION, PORT_RANGE } from '../../terminal/common-options.js';
import { credentialsOf, isAddress, locationOf, namedServers, SERVER_OPTIONS } from '../../terminal/endpoints.js';
import {
  describeRemoved,
  developmentServer,
  directoryOf,
  endpointOf,
  execServers,
  withKnownSettings,
} from '../servers.js';
import {
  flagOption,
  GIVEN,
  integerOption,
  type ParsedOptions,
  type Subcommand,
  UsageError,
} from '../../terminal/subcommand.js';
import { currentShell, formatCommand } from '../up/shell-command.js';
import { printable } from '../../terminal/key-text.js';
import { type Diagnosis, diagnoseEndpoints } from '../sentinel/doctor.js';
import type { Terminal } from '../../terminal/terminal.js';
import { describeInForce, describeUnapplied, driftOf } from '../deployment/drift.js';
import { selectionOf } from '../deployment/selection.js';
import { formatAddress } from '../../parsers/address.js';
import { addressOfMember } from '../../deploy/directory/moved-nodes.js';
import { asOwn } from './target.js';
import { faultsAt, faultsIn, healCommandOf, type NamedFaults } from '../fault/in-force.js';

const OPTIONS = {
  ...SERVER_OPTIONS,
  port: integerOption('-p, --port <port>', 'port of the server', { ...PORT_RANGE, env: 'SEXTET_PORT' }),
  json: flagOption('--json', 'print the findings as a JSON array', { env: 'SEXTET_JSON' }),
  noColor: NO_COLOR_OPTION,
};

type DoctorOptions = ParsedOptions<typeof OPTIONS>;

export const doctorCommand: Subcommand<typeof OPTIONS> = {
  name: 'doctor',
  args: '[address...] [dir]',
  summary: 'diagnose running sextet or Redis servers',
  description:
    'Check running sextet or Redis servers and every node that they know, and suggest a fix for each problem. The ' +
    'exit code is 1 if there is a problem.',
  options: OPTIONS,
  examples: ['doctor', 'doctor 7000 --password secret', 'doctor rediss://user:password@10.0.0.1:7000 --json'],
  run: runDoctor,
};

/**
 * How long to wait before checking a second time. This gives gossip time to spread a recent change, so that transient
 * problems are not reported.
 */
const RECHECK_DELAY_MS = 1_500;

export async function runDoctor(options: DoctorOptions, terminal: Terminal, root: string): Promise<number> {
  const { checked, findings: found } = await inspect(options, terminal, root);
  const dir = options.args.find((arg) => !isAddress(arg)) ?? (options[GIVEN].has('dir') ? options.dir : null);
  const inShell = (_: string, name: string): string =>
    `"${dir === null ? `${terminal.program} ${name}` : formatCommand(currentShell(root), name, resolve(dir))}`;
  const findings = found.map((one) => ({
    ...one,
    remedy: one.remedy.replace(/"sextet (?!fault heal all)([a-z-]+)/g, inShell),
  }));
  terminal.print(options.json ? JSON.stringify(findings, null, 2) : asText(findings, checked, terminal));
  return findings.some(({ rank }) => rank === 'wrong') ? 1 : 0;
}

async function inspect(options: DoctorOptions, terminal: Terminal, root: string): Promise<Diagnosis> {
  const inherited = await execServers(options);
  // SEXTET_PORT is only a default, so it yields to `sextet exec` and to the port in --url.
  const ignoresPort = !options[GIVEN].has('port') && (inherited.length > 0 || options.url !== null);
  const { servers, others } = namedServers(ignoresPort ? { ...options, port: null } : options);
  if (others.length > 1) throw new UsageError(`expected one directory, got ${others.join(' and ')}`);
  const named = await Promise.all(servers.map((server) => withKnownSettings(server, options)));
  const chosen = named.length + others.length > 0 ? named : inherited;
  const locations = chosen.map((server) => (chosen === inherited ? asOwn(locationOf(server)) : locationOf(server)));
  const endpoints = await Promise.all(locations.map(inspectionEntryOf));
  if (endpoints.length > 0 && others.length === 0) {
    const faults = await Promise.all(endpoints.map(({ address }) => faultsAt(address)));
    return withFaults(await (chosen === inherited ? examineEach : examine)(endpoints, terminal), faults, root);
  }
  const clusterDir = others[0] === undefined ? directoryOf(options) : new ClusterDirectory(others[0]);
  if (clusterDir.isDevelopment)
    return examine([...endpoints, await endpointOf(await developmentServer(clusterDir, options, root))], terminal);
  const description = clusterDir.describe();
  if (!description) {
    const orphans = await orphansOf(clusterDir.path);
    if (orphans.length > 0) throw new UserError(describeRemoved(clusterDir, orphans.length, root));
    throw new UserError(
      `No cluster found in ${clusterDir.displayPath}. Specify a directory, a port (7000) or an address (10.0.0.1:7000).`,
    );
  }
  const { password, tls, hasService = false } = clusterDir.loginOf(description);
  const key = credentialsOf(options);
  const credentials = {
    ...key,
    hasService,
    tls: key.tls ?? tls,
    password: (key.user ?? key.password) ? key.password : password,
  };
  const left = membersThatLeft(clusterDir, description);
  const members = description.members
    .filter((member) => !left.includes(member))
    .map((member) => ({ address: addressOfMember(member), key: credentials }));
  const nodes = await discoverNodes(clusterDir, description);
  for (const { connection } of nodes) connection?.close();
  if (!(await isDown(nodes, members))) {
    const { checked, findings } = withLocalAdvice(await examine([...endpoints, ...members], terminal), nodes);
    const all = [...driftFindings(clusterDir, options), ...findings];
    return withFaults({ checked, findings: all }, [faultsIn(clusterDir)], root);
  }
  const finding = clusterDownFinding(clusterDir, description);
  if (endpoints.length === 0) return { checked: 0, findings: [finding] };
  const { checked, findings } = await examine(endpoints, terminal);
  return { checked, findings: [finding, ...findings] };
}

/**
 * Returns true if no node of the cluster is running. If a server on one of the cluster's ports rejects our credentials,
 * it cannot be identified and is assumed to be a running node.
 */
async function isDown(nodes: readonly DiscoveredNode[], members: readonly Endpoint[]): Promise<boolean> {
  if (nodes.some(isRunning)) return false;
  const reachable = await inspectAll(members);
  return reachable.every(({ access }) => access.kind === 'open' || access.kind === 'unreachable');
}

/** The rules know only addresses, so they cannot say how a stopped node of the data directory is started. */
function withLocalAdvice({ checked, findings }: Diagnosis, nodes: readonly DiscoveredNode[]): Diagnosis {
  const stopped = nodes.filter((node) => !isRunning(node)).map(({ member }) => formatAddress(addressOfMember(member)));
  const advise = (finding: Finding): Finding => {
    const addresses = [...finding.at, ...(finding.what.match(/[\d.]+:\d+/g) ?? [])];
    if (!addresses.some((address) => stopped.includes(address))) return finding;
    const start = /^(re)?start it( again|, or check for a firewall.*)?/;
    return { ...finding, remedy: finding.remedy.replace(start, 'run "sextet up" to restart it') };
  };
  return { checked, findings: findings.map(advise) };
}

/** The faults may be the cause of every other problem, whose usual fix, such as removing a node, would then do harm. */
function withFaults({ checked, findings }: Diagnosis, faults: readonly NamedFaults[], root: string): Diagnosis {
  const injected = faults.flatMap(({ lines, dir }) =>
    lines.map((line) => ({
      ...wrong(`a fault is in force, ${line}`, `run "${healCommandOf(dir, root)}"`),
      at: [],
    })),
  );
  if (injected.length === 0) return { checked, findings };
  const others = findings.map((one) =>
    one.rank === 'wrong' ? { ...one, remedy: 'end the faults, and check again' } : one,
  );
  return { checked, findings: [...new Map(injected.map((one) => [one.what, one])).values(), ...others] };
}

function driftFindings({ path }: ClusterDirectory, options: DoctorOptions): Finding[] {
  const deployment = selectionOf(options)?.deployments.find((one) => resolve(one.options.dir) === path);
  if (deployment === undefined) return [];
  const drift = driftOf(deployment);
  const [unapplied, inForce] = [describeUnapplied(drift), describeInForce(drift)];
  return [
    ...(unapplied === null ? [] : [wrong(unapplied, 'run "sextet up" to apply that')]),
    ...(inForce === null ? [] : [hint(inForce, 'set these keys in sextet.toml, so that every checkout has them')]),
  ].map((finding) => ({ ...finding, at: [] }));
}

function clusterDownFinding(clusterDir: ClusterDirectory, { members }: ClusterDescription): Finding {
  const nodes = members.length === 1 ? 'its node is not running' : `none of its ${members.length} nodes is running`;
  const remedy = 'run "sextet up" to restart it with its data';
  return { ...wrong(`the cluster in ${clusterDir.displayPath} is down: ${nodes}`, remedy), at: [] };
}

/** Examines separate deployments. Together, a standalone server would count as a misconfigured node of the cluster. */
async function examineEach(endpoints: readonly Endpoint[], terminal: Terminal): Promise<Diagnosis> {
  let total: Diagnosis = { checked: 0, findings: [] };
  for (const endpoint of endpoints) {
    const { checked, findings } = await examine([endpoint], terminal);
    total = { checked: total.checked + checked, findings: [...total.findings, ...findings] };
  }
  return total;
}

async function examine(from: readonly Endpoint[], terminal: Terminal): Promise<Diagnosis> {
  const progress = terminal.progress();
  try {
    progress.step('querying the nodes');
    const first = await diagnoseEndpoints(from);
    if (!first.findings.some(({ rank }) => rank === 'wrong')) return first;
    progress.step('checking again');
    await pause(RECHECK_DELAY_MS);
    return await diagnoseEndpoints(from);
  } finally {
    progress.done();
  }
}

const MARKS = { wrong: ['red', '✗'], hint: ['yellow', '!'] } as const;

function asText(findings: readonly Finding[], serverCount: number, terminal: Terminal): string {
  const lines = findings.flatMap(({ rank, at, what, remedy }) => {
    const [color, mark] = MARKS[rank];
    const subject = at.length === 0 ? '' : `${terminal.paint('bold', printable(listOf(at)))} `;
    return [
      `\n  ${terminal.paint(color, mark)} ${subject}${printable(what)}`,
      `    ${terminal.paint('dim', `fix: ${printable(remedy)}`)}`,
    ];
  });
  const wrong = findings.filter(({ rank }) => rank === 'wrong').length;
  const hints = findings.length - wrong;
  const checked = serverCount === 0 ? '' : `${counted(serverCount, 'server', 'servers')} checked: `;
  const verdict = wrong === 0 ? 'no problems found' : `${counted(wrong, 'problem', 'problems')} found`;
  const hintCount = hints === 0 ? '' : `, ${counted(hints, 'hint', 'hints')}`;
  const mark = terminal.paint(wrong === 0 ? 'green' : 'red', '●');
  return [`\n  ${mark} ${checked}${verdict}${hintCount}`, ...lines].join('\n');
}

function listOf(addresses: readonly string[]): string {
  return addresses.length > 1 ? `${addresses.slice(0, -1).join(', ')} and ${addresses.at(-1)}:` : `${addresses[0]}`;
}
