/** Prints the nodes that `sextet up` has started, and how to connect to them. */
import { formatAddress } from '../../parsers/address.js';
import { LOCALHOST } from '../../deploy/ports.js';
import { PRIMARIES_FOR_FAILOVER } from '../../slots/role-plan.js';
import { PRIMARY_NAME, sentinelsOf } from '../../deploy/up/sentinels.js';
import type { RunningCluster } from '../../deploy/up/cluster.js';
import { counted, firstFew } from '../../system/user-error.js';
import { serviceIn } from '../../terminal/like-option.js';
import type { Terminal } from '../../terminal/terminal.js';
import { clusterTable } from '../status/cluster-table.js';
import { connectionExamples } from './connection-examples.js';

export function printCluster(
  cluster: RunningCluster,
  label: string,
  tookMs: number,
  terminal: Terminal,
  cwd: string,
): void {
  const { members, standalone = false } = cluster.description;
  const lines = new Map([...cluster.topology.members.values()].map((line) => [line.port, line]));
  const rows = [
    ...cluster.processes.map(({ member, pid }) => {
      const line = lines.get(member.port) ?? null;
      return { member, pid, line, hasLeft: !standalone && line === null };
    }),
    ...cluster.topology.unqueried
      .filter(({ port, host }) => port > 0 && !(host === LOCALHOST && members.some((member) => member.port === port)))
      .map((line) => ({
        member: { name: formatAddress(line), port: line.port },
        id: line.id,
        host: line.host,
        pid: null,
        line: line.linked ? line : null,
        hasLeft: false,
      })),
  ];
  const isHealthy = cluster.problems.length === 0;
  const primaries = rows.filter(({ line }) => line?.role === 'primary').length;
  const sentinels = sentinelsOf(cluster.description).length;
  const mode = sentinels > 0 ? `${PRIMARY_NAME}, ${sentinels} sentinels` : 'standalone';
  const summary = standalone
    ? `${mode}, ${counted(members.length - sentinels - primaries, 'replica', 'replicas')}`
    : `${counted(rows.filter(({ hasLeft }) => !hasLeft).length, 'node', 'nodes')}, ${counted(primaries, 'primary', 'primaries')}${isHealthy ? ', all 16384 slots' : ''}`;
  const state = !isHealthy ? 'degraded' : cluster.isNew ? 'ready' : 'running again';
  terminal.print(
    `\n  ${terminal.paint(isHealthy ? 'green' : 'yellow', '●')} ${terminal.paint('bold', `${label}The ${standalone ? 'server' : 'cluster'} is ${state}`)}: ${summary} (took ${(tookMs / 1000).toFixed(2)} s)\n`,
  );
  terminal.print(clusterTable(terminal, rows));
  if (!isHealthy) terminal.printError(`\n${firstFew(cluster.problems)}`);
  const examples = connectionExamples(cluster, cwd, terminal.program).map(([line, comment]) =>
    `  ${line}   ${terminal.paint('dim', comment)}`.trimEnd(),
  );
  terminal.print(`\n${examples.join('\n')}`);
  terminal.print(`\n  Data and logs are in ${cluster.dir.displayPath}.`);
  const service = serviceIn(cluster.dir);
  if (service !== null)
    terminal.print(`  Clients get the restrictions of ${service.title}. The logs explain each refusal.`);
  if (cluster.dir.isDurable) {
    terminal.print('  Durability is quorum (experimental): a write is acknowledged when all in-sync replicas have it.');
    if (members.length === 2) terminal.printError('With two nodes, one failure leaves no majority.');
  } else if (!standalone && !service?.isSingleShard && primaries < PRIMARIES_FOR_FAILOVER) {
    terminal.printError(
      `Automatic failover needs at least ${PRIMARIES_FOR_FAILOVER} primaries: with fewer, one failure leaves no majority.`,
    );
  }
}
