/**
 * Makes EVALSHA work on every primary, including new ones. The proxy remembers the scripts that it sees, and sends
 * SCRIPT LOAD ahead of the first EVALSHA on each link. Waiting for NOSCRIPT instead would reorder a pipeline, and would
 * not work inside a transaction.
 */
import { sha1 } from '../../base/sha1.js';
import type { Request } from '../../resp/request.js';
import { IGNORE_REPLY, type Link } from '../backend/link.js';
import type { ProxyClient } from '../clients/client.js';
import { askWorkers, send, type Task } from '../clients/task.js';
import { bytesOf, decode, error, isError, textOf } from '../frames.js';
import type { ClusterProxy } from '../proxy.js';
import type { CommandSpec } from '../routing/catalog.js';
import { type KeyspaceUse, useOfScript } from '../routing/lua-source.js';
import { LARGE_REQUEST_BYTES } from '../routing/route.js';
import { combine } from '../routing/combine.js';
import { onAnyPrimary, sendToNodes } from './fan-out.js';

/** Like Redis 7.4, the proxy keeps only the latest scripts of EVAL, because some programs generate them. */
const MAX_EVAL_SCRIPTS = 500;
/** Beyond this size or HEAP_SHARE, the oldest scripts are forgotten. With keys, they still run on the nodes. */
const MAX_BYTES = 64 * 1024 * 1024;
const HEAP_SHARE = 0.1;
const ENTRY_BYTES = 200;
export const SHA_LENGTH = 40;
/** A digest that no script has. */
export const UNKNOWN_DIGEST = '0'.repeat(SHA_LENGTH);

export class ScriptCache {
  private readonly bodies = new Map<string, string>();
  private readonly digests = new Map<string, string>();
  private readonly fromEval = new Set<string>();
  private readonly uses = new Map<string, KeyspaceUse | null>();
  private bytes = 0;

  constructor(private readonly proxy: ClusterProxy) {}

  /** Remembers the script of an EVAL. Returns the digest that an EVALSHA needs, or ''. */
  observe({ name }: CommandSpec, request: Request): string {
    if (name.startsWith('evalsha')) return request.len[1] === SHA_LENGTH ? request.text(1).toLowerCase() : '';
    if (!name.startsWith('eval') || request.len[1] > LARGE_REQUEST_BYTES) return '';
    const body = request.text(1);
    if (!this.digests.has(body))
      this.proxy.askAll({ kind: 'add-script', sha: sha1(bytesOf(body)).toString('hex'), body, isFromEval: true });
    return '';
  }

  bodyOf(sha: string): string | undefined {
    return this.bodies.get(sha);
  }

  useOf(body: string): KeyspaceUse | null {
    const sha = this.digests.get(body);
    if (sha === undefined) return useOfScript(body);
    if (!this.uses.has(sha)) this.uses.set(sha, useOfScript(body));
    return this.uses.get(sha) ?? null;
  }

  ensureLoaded(link: Link, sha: string): void {
    const body = link.scripts.has(sha) ? undefined : this.bodies.get(sha);
    if (body === undefined) return;
    link.scripts.add(sha);
    link.send(['SCRIPT', 'LOAD', body], IGNORE_REPLY);
  }

  add(sha: string, body: string, isFromEval: boolean): void {
    if (!isFromEval) this.fromEval.delete(sha);
    if (this.bodies.has(sha)) return;
    this.bodies.set(sha, body);
    this.digests.set(body, sha);
    this.bytes += body.length + ENTRY_BYTES;
    if (isFromEval) this.fromEval.add(sha);
    const maxBytes = Math.min(
      MAX_BYTES,
      (this.proxy.host.process.heap?.limitBytes ?? Number.POSITIVE_INFINITY) * HEAP_SHARE,
    );
    while (this.fromEval.size > MAX_EVAL_SCRIPTS || this.bytes > maxBytes) {
      const [oldest] = this.fromEval.size > 0 ? this.fromEval : this.bodies.keys();
      this.forget(oldest);
    }
  }

  clear(): void {
    for (const sha of this.bodies.keys()) this.forget(sha);
  }

  private forget(sha: string): void {
    const body = this.bodies.get(sha) ?? '';
    this.bytes -= body.length + ENTRY_BYTES;
    this.bodies.delete(sha);
    this.digests.delete(body);
    this.uses.delete(sha);
    this.fromEval.delete(sha);
    for (const link of this.proxy.links.open) link.scripts.delete(sha);
  }
}

export function* scriptCommand(client: ProxyClient, command: readonly string[]): Task {
  const { map, scripts } = client.proxy;
  const nodes = map.nodes.filter((node) => node.isUsable && !node.isPrimary);
  switch (command[1].toLowerCase()) {
    case 'load': {
      const links = (command[2]?.length ?? 0) > LARGE_REQUEST_BYTES ? client.privateLinks : client.links;
      const replies = yield* sendToNodes(client, map.primaries, { command, links, isRepeatable: true });
      const reply = bytesOf(combine('all_succeeded', replies));
      if (isError(reply)) return reply;
      yield* askWorkers(client, {
        kind: 'add-script',
        sha: textOf(decode(reply)),
        body: command[2],
        isFromEval: false,
      });
      return reply;
    }
    case 'exists': {
      // The client must load a script that only the nodes know, or its EVALSHA without keys would get NOSCRIPT.
      const known = (sha: string): string => (scripts.bodyOf(sha) === undefined ? UNKNOWN_DIGEST : sha);
      const digests = command.slice(2).map((sha) => known(sha.toLowerCase()));
      const beforeSend = (link: Link): void => digests.forEach((sha) => void scripts.ensureLoaded(link, sha));
      const request = { command: ['SCRIPT', 'EXISTS', ...digests], beforeSend, isRepeatable: true };
      return combine('agg_logical_and', yield* sendToNodes(client, map.primaries, request));
    }
    case 'flush': {
      const replies = yield* sendToNodes(client, [...map.primaries, ...nodes], { command, isRepeatable: true });
      if (!replies.every(isError)) yield* askWorkers(client, { kind: 'flush-scripts' });
      return combine('all_succeeded', replies);
    }
    case 'kill': {
      // The shared link may be waiting for the very script that is to be killed.
      const request = { command, links: client.privateLinks };
      return combine('one_succeeded', yield* sendToNodes(client, map.primaries, request));
    }
    case 'show': {
      const beforeSend = (link: Link): void => scripts.ensureLoaded(link, command[2]?.toLowerCase() ?? '');
      return yield* send(client, { command, beforeSend, isRepeatable: true });
    }
    case 'debug':
      return error('ERR SCRIPT DEBUG is not available through the proxy. Connect to a node.');
    default:
      return yield* onAnyPrimary(client, command);
  }
}
