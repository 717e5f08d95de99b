/**
 * `cluster-announce-rules`: gives each client the node addresses that it can reach, depending on its network.
 *
 *    172.28.0.1=127.0.0.1:+10000,172.28.0.0/24=auto,any@10.0.0.2:6379=example.com:7001
 *    └─client─┘ └─host──┘ └port┘                        └───node────┘
 *
 * The first rule that matches both the client and the node applies. Nodes never use the rules among themselves.
 */
import { type IpNetwork, isInNetwork, normalizeIp, parseIp, parseNetwork } from '../base/ip-address.js';
import type { ClientAddresses } from './endpoint.js';

export interface AnnounceRule {
  /** Null matches every client. */
  readonly clients: IpNetwork | null;
  /** The address that the node would otherwise be given. '' and 0 match every node. */
  readonly node: { readonly host: string; readonly port: number };
  /** A host name, an IP address, `auto` or `default`. */
  readonly host: string;
  /** A port, or an offset to add to the node's port. */
  readonly port: { readonly isOffset: boolean; readonly value: number };
}

/** The two ends of a client's connection as `host:port`, with brackets around an IPv6 address. */
export interface ClientLink {
  readonly remote: string;
  readonly local: string;
}

const MAX_PORT = 65_535;
/** Each reply that names nodes checks every rule for every node. */
const MAX_RULES = 1000;

/** Splits `host`, `host:port`, `:port` or `[::1]:port`. An IPv6 address without a port needs no brackets. */
function splitAddress(text: string): [host: string, port: string | null] {
  const colon = text.lastIndexOf(':');
  const hasPort = colon >= 0 && (text.indexOf(':') === colon || text[colon - 1] === ']');
  const host = hasPort ? text.slice(0, colon) : text;
  return [
    host.startsWith('[') && host.endsWith(']') ? host.slice(1, -1) : host,
    hasPort ? text.slice(colon + 1) : null,
  ];
}

function isHost(text: string): boolean {
  const isNameChar = (char: string) => 'abcdefghijklmnopqrstuvwxyz0123456789.-_'.includes(char);
  return normalizeIp(text) !== null || (text.length < 256 && [...text.toLowerCase()].every(isNameChar));
}

function portOf(digits: string): number | null {
  const port = Number(digits);
  return String(port) === digits && Number.isInteger(port) && port > 0 && port <= MAX_PORT ? port : null;
}

function parseRule(text: string): AnnounceRule | string {
  const [match = '', address, extra] = text.split('=');
  const [network = '', node = '', another] = match.split('@');
  if (!address || (extra ?? another) !== undefined) return 'expected NETWORK=HOST, such as 10.0.0.0/8=127.0.0.1';
  const clients = network === 'any' ? null : parseNetwork(network);
  if (clients === null && network !== 'any') return "the client network must be an IP address, a CIDR range or 'any'";
  const [nodeHost, nodeDigits] = splitAddress(node);
  const [host, digits] = splitAddress(address);
  if (!isHost(host) || !isHost(nodeHost)) return 'a host must be a host name or an IP address';
  const isOffset = digits === null || digits.startsWith('+') || digits.startsWith('-');
  const nodePort = nodeDigits === null ? 0 : portOf(nodeDigits);
  const size = digits === null ? 0 : portOf(digits.slice(isOffset ? 1 : 0));
  if (nodePort === null || size === null) return `a port must be between 1 and ${MAX_PORT}`;
  const port = { isOffset, value: digits?.startsWith('-') ? -size : size };
  return { clients, node: { host: nodeHost, port: nodePort }, host: host || 'default', port };
}

/** Returns the rules, or the reason why the text is invalid. */
export function parseAnnounceRules(text: string): readonly AnnounceRule[] | string {
  const parts = text.trim() === '' ? [] : text.split(',', MAX_RULES + 1);
  if (parts.length > MAX_RULES) return `at most ${MAX_RULES} rules are allowed`;
  const rules: AnnounceRule[] = [];
  for (const part of parts) {
    const rule = parseRule(part.trim());
    if (typeof rule === 'string') return `rule ${rules.length + 1} is invalid: ${rule}`;
    rules.push(rule);
  }
  return rules;
}

/** Returns the addresses of a node for a client, given those that it would get without rules. */
export function applyAnnounceRules(
  rules: readonly AnnounceRule[],
  link: ClientLink,
  node: ClientAddresses,
): ClientAddresses {
  const client = parseIp(splitAddress(link.remote)[0]);
  if (client === null) return node; // a Unix socket
  const [localHost] = splitAddress(link.local);
  // Only a node on this machine is known to be reachable at the address that the client used for this one.
  const isOnThisMachine = ['', localHost, '::1'].includes(node.ip) || node.ip.startsWith('127.');
  const portUnder = ({ port }: AnnounceRule, from: number) => port.value + (port.isOffset ? from : 0);
  const rule = rules.find(
    (rule) =>
      (rule.clients === null || isInNetwork(client, rule.clients)) &&
      ['', node.ip, node.hostname].includes(rule.node.host) &&
      [0, node.port].includes(rule.node.port) &&
      (rule.host !== 'auto' || isOnThisMachine) &&
      portOf(String(portUnder(rule, node.port))) !== null,
  );
  if (rule === undefined) return node;
  // A fixed port replaces only the kind of port, TLS or plain, that the client uses.
  const map = (port: number) =>
    port !== 0 && (rule.port.isOffset || port === node.port) ? portUnder(rule, port) : port;
  const ports = { port: map(node.port), tcpPort: map(node.tcpPort), tlsPort: map(node.tlsPort) };
  if (rule.host === 'default') return { ...node, ...ports };
  // Some clients prefer a node's host name to its IP address.
  const ip = rule.host === 'auto' ? localHost : rule.host;
  return { ip, hostname: node.hostname && ip, ...ports };
}
