/**
 * Checks that each slot has exactly one live owner and is not left migrating or importing. A primary's slots are read
 * from its own CLUSTER NODES output, or from the other nodes' output if the primary is unreachable.
 */
import { formatAddress } from '../../parsers/address.js';
import type { NodeLine } from '../../parsers/cluster-nodes.js';
import { count, field, keyCountsOf } from '../../parsers/info.js';
import { formatRanges, rangesOf, slotsIn } from '../../slots/role-plan.js';
import { uncoveredSlots } from '../../parsers/topology.js';
import { selfOf, type ServerReport } from './server-report.js';
import {
  type Finding,
  forEach,
  hasNoAddress,
  hasQuorumDurability,
  isClustered,
  isFailing,
  primariesOf,
  primaryOf,
  type Rule,
  shownAt,
  some,
  type ClusterReport,
  wrong,
} from './finding.js';

/** Reports slots whose owner has failed, and slots without any owner. */
export const withoutOwner: Rule = (report) => {
  const { topology, open } = report;
  if (!open.some(isClustered) || topology.slotsCovered === 0) return [];
  const missing = new Set(slotsIn(uncoveredSlots(topology)));
  const effect = effectOf(report);
  const findings: Finding[] = [];
  for (const line of topology.unqueried.filter(({ role }) => role === 'primary')) {
    const lost = slotsIn(line.slots).filter((slot) => missing.delete(slot));
    if (lost.length > 0 && hasNoAddress(line)) {
      findings.push(replacedOwner(line, formatRanges(rangesOf(lost)), report));
      continue;
    }
    if (lost.length === 0 || !isFailing(line)) continue;
    const what = `has failed, and no replica has taken over its slots ${formatRanges(rangesOf(lost))}${effect}`;
    const remedy = hasQuorumDurability(report)
      ? 'restart it with its data; if that is lost, run "sextet failover <replica-host:port> --takeover", which loses the writes that the replica lacks'
      : 'restart it; if its data is lost, run "sextet failover <replica-host:port> --takeover", which loses the writes that the replica lacks; without a replica, ' +
        giveUpKeys('<node-id>');
    findings.push({ ...wrong(what, remedy), at: [shownAt(line, report)] });
  }
  if (missing.size > 0) {
    const stopped = report.servers.flatMap(({ address, access }) =>
      access.kind === 'unreachable' ? [formatAddress(address)] : [],
    );
    const what = `slots ${formatRanges(rangesOf(missing))} have no owner${effect}`;
    findings.push({
      ...wrong(
        what,
        (stopped.length === 0 ? '' : `start ${some(stopped)} first, which may own them; otherwise `) +
          'run "sextet cli <primary-host:port> CLUSTER ADDSLOTSRANGE <first> <last>"; if a primary still has keys in these slots (CLUSTER COUNTKEYSINSLOT), choose that one, or the keys become unreachable',
      ),
      at: [],
    });
  }
  return findings;
};

function giveUpKeys(id: string): string {
  return `give up its keys: run "sextet cli <host:port> CLUSTER FORGET ${id}" for all nodes within a minute, and assign the slots with CLUSTER ADDSLOTSRANGE`;
}

/** Redis never marks a node without an address as failed, so no replica takes over by itself. */
function replacedOwner(line: NodeLine, slots: string, report: ClusterReport): Finding {
  const [replica] = report.open
    .filter((server) => selfOf(server)?.primaryId === line.id)
    .sort((a, b) => count(b.info, 'slave_repl_offset') - count(a.info, 'slave_repl_offset'));
  const promote = (server: ServerReport): string =>
    (hasQuorumDurability(report)
      ? `run "sextet failover ${formatAddress(server.address)} --takeover"`
      : `run "sextet failover ${formatAddress(server.address)} --force"`) +
    (keyCountsOf(server.info).size === 0 ? ', although that replica has no keys' : '');
  return {
    ...wrong(
      `has lost its address to another node, as after a restart without its files, so its slots ${slots} are not served`,
      `if its nodes.conf and data still exist, start it with them; otherwise ${replica ? promote(replica) : giveUpKeys(line.id)}`,
    ),
    at: [shownAt(line, report)],
  };
}

function effectOf({ open }: ClusterReport): string {
  const strict = open.filter(({ settings }) => field(settings, 'cluster-require-full-coverage') !== 'no');
  return strict.length > 0
    ? '; no slots are served (set cluster-require-full-coverage to no to serve the others)'
    : '; the other slots are still served';
}

export const twoOwners: Rule = (report) => {
  if (hasQuorumDurability(report)) return []; // reported by `waitingShard`
  const primaries = primariesOf(report);
  const findings: Finding[] = [];
  for (const [i, one] of primaries.entries()) {
    const own = new Set(slotsIn(one.slots));
    for (const other of primaries.slice(i + 1)) {
      const both = slotsIn(other.slots).filter((slot) => own.has(slot));
      if (both.length === 0) continue;
      const at = [one, other].map((line) => shownAt(line, report));
      const epochs = `${one.configEpoch} and ${other.configEpoch}`;
      const remedy = `the higher config epoch (${epochs}) wins once the two nodes are connected, and the other node then deletes its keys in these slots; to keep them, first move them to the winner with CLUSTER GETKEYSINSLOT and MIGRATE; if the conflict remains, run "sextet cli <host:port> CLUSTER SETSLOT <slot> NODE <owner-id>" for both`;
      findings.push({ ...wrong(`both claim slots ${formatRanges(rangesOf(both))}`, remedy), at });
    }
  }
  return findings;
};

/**
 * Reports slots that an interrupted resharding left in the migrating or importing state. Clients get ASK and TRYAGAIN
 * replies until the resharding is completed.
 */
export const openSlots: Rule = forEach((server, report) => {
  const moves = selfOf(server)?.moves ?? [];
  if (moves.length === 0 || selfOf(server)?.role === 'replica') return null;
  if (report.open.some(({ holders }) => holders?.length)) return null; // reported by `changeInProgress`
  const parts = (['to', 'from'] as const).flatMap((way) => {
    const slots = moves.filter((move) => move.way === way).map(({ slot }) => slot);
    if (slots.length === 0) return [];
    return [`${formatRanges(rangesOf(slots))} ${way === 'to' ? 'migrating' : 'importing'}`];
  });
  const location = formatAddress(report.open[0]?.address ?? server.address);
  return wrong(
    `has open slots: ${parts.join(', ')}`,
    `if no resharding is in progress, run "sextet rebalance ${location}", which completes the migration and then evens out the slots`,
  );
});

/** A Valkey replica has the open slots of its primary. It keeps them if it was down when the migration ended. */
export const staleOpenSlots: Rule = forEach((server, report) => {
  const [self, primary] = [selfOf(server), primaryOf(server, report)];
  if (self?.role !== 'replica' || !primary?.view) return null;
  const open = new Set(selfOf(primary)?.moves.map(({ slot }) => slot));
  const stale = self.moves.map(({ slot }) => slot).filter((slot) => !open.has(slot));
  if (stale.length === 0) return null;
  const [address, slot] = [formatAddress(primary.address), stale.length === 1 ? stale[0] : '<slot>'];
  return wrong(
    `has missed the end of a migration, so a failover would open slots ${formatRanges(rangesOf(stale))} again`,
    `run "sextet cli ${address} CLUSTER SETSLOT ${slot} STABLE"${stale.length === 1 ? '' : ' for each of them'}, which its primary passes on`,
  );
});

/** Reports a primary without slots, which is harmless but rarely intended. */
export const primaryWithoutSlots: Rule = (report) => {
  const empty = primariesOf(report).filter(({ slots }) => slots.length === 0);
  if (report.topology.slotsCovered === 0 || empty.length === 0) return [];
  const remedy = 'run "sextet rebalance <host:port>", or make it a replica with CLUSTER REPLICATE';
  return [{ rank: 'hint', what: 'is a primary without slots', remedy, at: empty.map((line) => shownAt(line, report)) }];
};
