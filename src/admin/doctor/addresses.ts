/** Checks that the addresses which the nodes give to clients and to each other lead to the right nodes. */
import { formatAddress, isLoopback } from '../../parsers/address.js';
import { field } from '../../parsers/info.js';
import { clusterPeersOf } from '../../client/discovery.js';
import {
  type Finding,
  forEach,
  hasNoAddress,
  isClustered,
  linesAbout,
  type Rule,
  shownAt,
  some,
  wrong,
} from './finding.js';
import { selfOf } from './server-report.js';

/** slots.ts reports such a node if it has slots, because forgetting it would leave them without an owner. */
export const withoutAddress: Rule = ({ open, topology }) => {
  const lines = open.flatMap(({ view }) => [...(view?.lines.values() ?? [])]).filter(hasNoAddress);
  const isOwner = (id: string): boolean => topology.unqueried.some((line) => line.id === id && line.slots.length > 0);
  return [...new Set(lines.map(({ id }) => id))]
    .filter((id) => !isOwner(id))
    .map((id) => ({
      ...wrong(
        `node ${id.slice(0, 8)} has no known address, so no node tries to connect to it`,
        `start it and CLUSTER MEET it, or remove it with "sextet remove-node ${id} --url ${formatAddress(open[0]!.address)}"`,
      ),
      at: [],
    }));
};

/** The cluster bus has its own port, so the nodes do not notice a wrong address for clients. */
export const addressOfAnother: Rule = ({ servers, open, topology }) =>
  open.flatMap(({ view, address: reporter }) =>
    clusterPeersOf(view?.lines.values() ?? [], reporter).flatMap(({ line, address }): Finding[] => {
      if (line.id === view?.viewer) return [];
      const at = formatAddress(address);
      const found = servers.find((server) => formatAddress(server.address) === at);
      // A second address of a known node leaves no report.
      const isAnother = found
        ? found.access.kind === 'open' && (found.view ? found.view.viewer !== line.id : !isClustered(found))
        : line.linked && !topology.members.has(line.id);
      if (!isAnother) return [];
      const finding = wrong(
        `is listed as the address of node ${line.id.slice(0, 8)}, but another server answers there, and gets its clients`,
        'if that node runs, correct its cluster-announce-ip and cluster-announce-port; otherwise start it with its nodes.conf',
      );
      return [{ ...finding, at: [at] }];
    }),
  );

/** After a restart on another IP address, Redis and Valkey keep the former one in their own line until a MEET. */
export const outdatedOwnAddress: Rule = forEach((server, report) => {
  const self = selfOf(server);
  const seen = linesAbout(self?.id ?? '', report).filter(({ linked, host }) => linked && host !== '');
  const [used] = seen;
  if (!self || !used || self.host === '' || seen.some(({ host }) => host === self.host)) return null;
  if (isLoopback(self.host) && !isLoopback(used.host)) return null; // reported by `announcedAsLoopback`
  const peer = report.open.find(({ view }) => view?.viewer !== self.id && view?.lines.has(self.id));
  return wrong(
    `gives clients ${self.host} as its own address, but the other nodes reach it at ${used.host}`,
    field(server.settings, 'cluster-announce-ip') === ''
      ? `run "sextet cli ${formatAddress(peer!.address)} CLUSTER MEET ${used.host} ${used.port} ${used.busPort}", from which it learns its address`
      : `run CONFIG SET cluster-announce-ip ${used.host}, then CONFIG REWRITE`,
  );
});

export const withoutHostname: Rule = forEach(({ settings, view }, report) => {
  if (field(settings, 'cluster-preferred-endpoint-type') !== 'hostname') return null;
  const unnamed = [...(view?.lines.values() ?? [])]
    .filter((line) => line.hostname === '' && !hasNoAddress(line) && !line.flags.includes('handshake'))
    .map((line) => shownAt(line, report));
  if (unnamed.length === 0) return null;
  return wrong(
    `redirects clients to the host "?", because it prefers host names and knows none for ${some(unnamed.sort())}`,
    'run CONFIG SET cluster-announce-hostname <its name> on each node without one, or CONFIG SET cluster-preferred-endpoint-type ip on all nodes; then run CONFIG REWRITE',
  );
});
