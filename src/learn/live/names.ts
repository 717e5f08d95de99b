/**
 * Chooses short display names for nodes. It uses the port if all ports are unique, the host if all hosts are unique,
 * and `host:port` otherwise. A node that has no address of its own is named by the start of its ID.
 */
import { type Address, formatAddress } from '../../parsers/address.js';

/** Maps a node ID to its name. */
export type NameOf = (id: string) => string;

const FORMATS: readonly ((address: Address) => string)[] = [
  ({ port }) => String(port),
  ({ host }) => host,
  formatAddress,
];

/** Of two nodes with one address, the later one has replaced the other. */
export function namesFor(addresses: ReadonlyMap<string, Address>): NameOf {
  const holders = new Map([...addresses].map(([id, address]) => [formatAddress(address), id]));
  const own = new Map([...addresses].filter(([id, at]) => at.port > 0 && holders.get(formatAddress(at)) === id));
  const all = [...own.values()];
  const format = FORMATS.find((one) => new Set(all.map(one)).size === all.length) ?? formatAddress;
  return (id) => {
    const address = own.get(id);
    return address === undefined ? id.slice(0, 8) : format(address);
  };
}
