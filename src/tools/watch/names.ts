/**
 * Chooses short display names for nodes. It uses the port if all ports are unique, the host if all hosts are unique,
 * and `host:port` otherwise.
 */
import { type Address, formatAddress } from '../../client/address.js';

/** Maps a node id to its name. An unknown id is returned unchanged. */
export type NameOf = (id: string) => string;

const FORMATS: readonly ((address: Address) => string)[] = [
  ({ port }) => String(port),
  ({ host }) => host,
  formatAddress,
];

export function namesFor(addresses: ReadonlyMap<string, Address>): NameOf {
  const all = [...addresses.values()];
  const format = FORMATS.find((one) => new Set(all.map(one)).size === all.length) ?? formatAddress;
  return (id) => {
    const address = addresses.get(id);
    return address === undefined ? id : format(address);
  };
}
