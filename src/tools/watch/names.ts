/**
 * Short names for nodes: the port, which tells those of one machine apart; where two share a port, the host; where two
 * share that as well, both.
 */
import { placeOf } from '../doctor/patient.js';
import type { ClientAddress } from '../connection.js';

/** The name of a node by its id; an id that is not known is its own name. */
export type NameOf = (id: string) => string;

const WAYS: readonly ((address: ClientAddress) => string)[] = [({ port }) => String(port), ({ host }) => host, placeOf];

export function namesFor(addresses: ReadonlyMap<string, ClientAddress>): NameOf {
  const all = [...addresses.values()];
  const way = WAYS.find((one) => new Set(all.map(one)).size === all.length) ?? placeOf;
  return (id) => {
    const address = addresses.get(id);
    return address === undefined ? id : way(address);
  };
}
