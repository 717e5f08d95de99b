/** The nodes of the cluster, as the proxy needs them. */
import { type Address, formatAddress, resolveUnknownHost } from '../../parsers/address.js';
import { type NodeLine, parseClusterNodes } from '../../parsers/cluster-nodes.js';

export interface NodeDescription extends NodeLine {
  readonly hasFailed: boolean;
}

/** An entry point with port 0 is a Unix socket, whose path is in `host`. */
export function formatEntryPoint(address: Address): string {
  return address.port === 0 ? address.host : formatAddress(address);
}

/** `text` is a reply to CLUSTER NODES. `askedHost` is the host of that node, which may not know its own address. */
export function describeNodes(text: string, askedHost: string): NodeDescription[] {
  return parseClusterNodes(text)
    .filter(({ flags }) => !flags.includes('handshake'))
    .map((line) => ({
      ...line,
      host: resolveUnknownHost(line, askedHost).host,
      hasFailed: line.flags.includes('fail') || line.flags.includes('noaddr') || line.port === 0,
    }));
}
