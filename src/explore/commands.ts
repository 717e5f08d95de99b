/** Which requests `explore` counts, and what it records about them. */
import { createHash } from 'node:crypto';
import { FLAG } from '../commands/row.js';
import type { Client } from '../node/client.js';
import { hiddenArguments, REDACTED } from '../node/diagnosis/redaction.js';
import type { Request } from '../resp/request.js';
import type { InProcessNode } from '../embed/in-process/node.js';
import { characterStart, showBytes } from './bytes.js';
import type { VolatileKey } from './schedule/keys.js';

export interface SeenCommand {
  /** The name by which runs are compared. Arguments may contain random IDs, and EVALSHA stands in for EVAL. */
  readonly name: string;
  /** One short line without passwords or control characters. */
  readonly text: string;
  /** For EXEC, the keys of the queued commands. */
  readonly keys: readonly Buffer[];
  /** The first of `keys`. */
  readonly key: Buffer | null;
  /** For EXEC, the names of the queued commands. */
  readonly queued: readonly string[];
  readonly mayWrite: boolean;
  readonly mayBlock: boolean;
  /** The port of the node that received it. */
  readonly port: number;
  openings?: Openings | undefined;
}

/** What the faults of these names could do just before a command. */
export interface Openings {
  /** The first to expire of the command's keys. The set-up cannot be told from the work, so any TTL counts. */
  readonly expiry: VolatileKey | undefined;
  /** The first to expire of the keys that the function has named so far. */
  readonly pause: VolatileKey | undefined;
  /** The first to expire of the keys to which this run has given a TTL that only a long stall outlasts. */
  readonly longLived: VolatileKey | undefined;
  readonly crash: boolean;
}

/** How often a client sends these depends on its connections and caches, so counting them would shift the numbers. */
const HANDSHAKE = /^(hello|auth|client|info|select|ping|cluster|command|asking|read(only|write)|reset|quit)(\||$)/;
const SCRIPT_CACHE = /^script\|(load|exists)$/;
/** Other nodes and the test's controls use the client port too. */
const INTERNAL = /^(replconf|psync|sync|restore-asking|sextet)(\||$)/;
const MAX_SHOWN_ARGUMENTS = 8;
const MAX_SHOWN_BYTES = 40;
const MAX_SHOWN_KEY_BYTES = 100;
const DIGEST_LENGTH = 6;

function nameOf(node: InProcessNode, request: Request): string {
  // A client may try a subcommand that the profile lacks, such as CLIENT SETINFO.
  return node.table.commands[request.command]?.name ?? showArgument(request.bytes(0)).toLowerCase();
}

export function isApplicationCommand(node: InProcessNode, request: Request, client: Client): boolean {
  const name = nameOf(node, request);
  return client.migration === null && ![HANDSHAKE, SCRIPT_CACHE, INTERNAL].some((names) => names.test(name));
}

/** True if the reply would be NOSCRIPT, after which clients send the script and try again. */
export function lacksScript(node: InProcessNode, request: Request, client: Client): boolean {
  if (client.transaction !== null || !node.isWellFormed(request)) return false;
  return nameOf(node, request).startsWith('evalsha') && node.scripting.knownScript(request, 1) === null;
}

export function recordOf(node: InProcessNode, request: Request, client: Client): SeenCommand {
  const name = nameOf(node, request);
  const requests = name === 'exec' ? (client.transaction?.queued ?? []) : [request];
  const keys = requests.flatMap((each) => node.keysOf(each)).map((key) => Buffer.from(key));
  const runsNow = node.isWellFormed(request) && (name === 'exec' || client.transaction === null);
  return {
    name: name.replace('evalsha', 'eval'),
    text: showCommand(node, request, name, keys),
    keys,
    key: keys[0] ?? null,
    queued: name === 'exec' ? requests.map((each) => nameOf(node, each).replace('evalsha', 'eval')) : [],
    mayWrite: runsNow && node.checks.wouldRun(FLAG.WRITE | FLAG.MAY_REPLICATE, request, client),
    mayBlock: node.mayBlock(request, client),
    port: node.config.port || node.config.tlsPort,
  };
}

function showCommand(node: InProcessNode, request: Request, name: string, keys: readonly Buffer[]): string {
  const hidden = hiddenArguments(name, request, (directive) => node.config.isSecret(directive));
  const words = Array.from({ length: Math.min(request.argc, MAX_SHOWN_ARGUMENTS) }, (_, i) => {
    const bytes = request.bytes(i);
    const limit = keys.some((key) => key.equals(bytes)) ? MAX_SHOWN_KEY_BYTES : MAX_SHOWN_BYTES;
    const word = hidden.includes(i) ? REDACTED : showArgument(bytes, limit);
    return i === 0 ? word.toUpperCase() : word;
  });
  if (request.argc > words.length) words.push(`(${request.argc - words.length} more)`);
  return words.join(' ');
}

/** A long argument keeps both ends. The digest distinguishes arguments that differ only in between. */
function showArgument(bytes: Uint8Array, limit = MAX_SHOWN_BYTES): string {
  if (bytes.length <= limit) return showBytes(bytes);
  const head = bytes.subarray(0, characterStart(bytes, limit / 2));
  const tail = bytes.subarray(characterStart(bytes, bytes.length - limit / 2));
  const digest = createHash('sha256').update(bytes).digest('hex').slice(0, DIGEST_LENGTH);
  return `${showBytes(Buffer.concat([head, Buffer.from('...'), tail]))}#${digest}`;
}
