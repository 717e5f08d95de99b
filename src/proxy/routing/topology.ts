/** Parses CLUSTER NODES into the facts that the proxy needs. Unknown flags and fields of newer servers are ignored. */
import { SLOT_COUNT } from '../../slots/slot-set.js';

export interface Address {
  /** A host name or IP address, or the path of a Unix socket if `port` is 0. */
  readonly host: string;
  readonly port: number;
}

export interface NodeDescription extends Address {
  readonly id: string;
  readonly hostname: string;
  /** The ID of a replica's primary, or '' for a primary. */
  readonly primaryId: string;
  readonly hasFailed: boolean;
  readonly configEpoch: number;
  readonly slots: readonly (readonly [first: number, last: number])[];
}

/** Parses `host:port`, `[ipv6]:port` or `:port`. Returns null if the text is none of these. */
export function parseAddress(text: string): Address | null {
  const [, host, port] = /^\[?([^\s[\]/@]*?)\]?:(\d{1,5})$/.exec(text) ?? [];
  return host === undefined || Number(port) > 65_535 ? null : { host, port: Number(port) };
}

export function formatAddress({ host, port }: Address): string {
  return port === 0 ? host : `${host}:${port}`;
}

/** `askedHost` is the host of the node that replied, which may not know its own address. */
export function parseClusterNodes(text: string, askedHost: string): NodeDescription[] {
  return text.split('\n').flatMap((line): NodeDescription[] => {
    const [id, endpoints = '', flagList = '', primaryId, , , epoch, , ...slots] = line.trim().split(' ');
    const [ports, hostname = ''] = endpoints.split(',');
    const address = parseAddress(ports.split('@')[0]);
    const flags = flagList.split(',');
    if (address === null || epoch === undefined || flags.includes('handshake')) return [];
    const node = {
      id,
      host: address.host || askedHost,
      port: address.port,
      hostname,
      primaryId: flags.includes('slave') ? primaryId : '',
      hasFailed: flags.includes('fail') || flags.includes('noaddr') || address.port === 0,
      configEpoch: Number(epoch) || 0,
      slots: slots.flatMap(parseSlotRange),
    };
    return [node];
  });
}

function parseSlotRange(text: string): [number, number][] {
  const [, first, last = first] = /^(\d+)(?:-(\d+))?$/.exec(text) ?? [];
  return Number(last) < SLOT_COUNT ? [[Number(first), Number(last)]] : [];
}
