/** Which requests `explore` counts, and what it records about them. */
import { needsQuotes, quote } from '../../base/quoting.js';
import { FLAG } from '../../commands/row.js';
import type { Client } from '../../node/client.js';
import { hiddenArguments, REDACTED } from '../../node/diagnosis/redaction.js';
import type { Request } from '../../resp/request.js';
import type { DisturbedNode } from '../in-process/disturbed-node.js';

export interface SeenCommand {
  /** The name by which runs are compared. Arguments may contain random IDs, and EVALSHA stands in for EVAL. */
  readonly name: string;
  /** One short line without passwords or control characters. */
  readonly text: string;
  readonly key: Buffer | null;
  readonly mayWrite: boolean;
  readonly mayBlock: boolean;
  /** The port of the node that received it. */
  readonly port: number;
}

/** How often a client sends these depends on its connections and caches, so counting them would shift the numbers. */
const HANDSHAKE = /^(hello|auth|client|info|select|ping|cluster|command|asking|read(only|write)|reset|quit)(\||$)/;
const SCRIPT_CACHE = /^script\|(load|exists)$/;
/** Other nodes and the test's controls use the client port too. */
const INTERNAL = /^(replconf|psync|sync|restore-asking|sextet)(\||$)/;
const MAX_SHOWN_ARGUMENTS = 8;
const MAX_SHOWN_BYTES = 40;

function nameOf(node: DisturbedNode, request: Request): string {
  // A client may try a subcommand that the profile lacks, such as CLIENT SETINFO.
  return node.table.commands[request.command]?.name ?? showArgument(request.bytes(0)).toLowerCase();
}

export function isApplicationCommand(node: DisturbedNode, request: Request, client: Client): boolean {
  const name = nameOf(node, request);
  return client.migration === null && ![HANDSHAKE, SCRIPT_CACHE, INTERNAL].some((names) => names.test(name));
}

/** True if the reply would be NOSCRIPT, after which clients send the script and try again. */
export function lacksScript(node: DisturbedNode, request: Request, client: Client): boolean {
  if (client.transaction !== null || !node.isWellFormed(request)) return false;
  return nameOf(node, request).startsWith('evalsha') && node.scripting.knownScript(request, 1) === null;
}

export function recordOf(node: DisturbedNode, request: Request, client: Client): SeenCommand {
  const name = nameOf(node, request);
  const requests = name === 'exec' ? (client.transaction?.queued ?? []) : [request];
  const [key] = requests.flatMap((each) => node.keysOf(each));
  const runsNow = node.isWellFormed(request) && (name === 'exec' || client.transaction === null);
  return {
    name: name.replace('evalsha', 'eval'),
    text: showCommand(node, request, name),
    key: key === undefined ? null : Buffer.from(key),
    mayWrite: runsNow && node.checks.wouldRun(FLAG.WRITE | FLAG.MAY_REPLICATE, request, client),
    mayBlock: node.mayBlock(request, client),
    port: node.config.port || node.config.tlsPort,
  };
}

function showCommand(node: DisturbedNode, request: Request, name: string): string {
  const hidden = hiddenArguments(name, request, (directive) => node.config.isSecret(directive));
  const words = Array.from({ length: Math.min(request.argc, MAX_SHOWN_ARGUMENTS) }, (_, i) => {
    const word = hidden.includes(i) ? REDACTED : showArgument(request.bytes(i));
    return i === 0 ? word.toUpperCase() : word;
  });
  if (request.argc > words.length) words.push(`(${request.argc - words.length} more)`);
  return words.join(' ');
}

function showArgument(bytes: Uint8Array): string {
  const shown = Buffer.from(bytes.subarray(0, MAX_SHOWN_BYTES));
  return `${needsQuotes(shown) ? quote(shown) : shown}${shown.length < bytes.length ? '...' : ''}`;
}
