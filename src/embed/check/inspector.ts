/**
 * Decides which commands of a standalone server would go wrong on a cluster of the same profile. It assumes that any
 * two slots may be on different nodes. test/integration/packages/check-commands.mjs compares it with real clusters.
 */
import { describeRule, isEnforced, type Restriction, type Service } from '../../base/services/rule.js';
import { databasesNamedBy } from '../../commands/arguments.js';
import type { Transaction } from '../../commands/handler.js';
import { KeyPositions } from '../../commands/keys.js';
import type { Client } from '../../node/client.js';
import { findRoutedArguments, sortPatternsOf } from '../../node/diagnosis/cluster-compatibility.js';
import type { Node } from '../../node/node.js';
import type { Request } from '../../resp/request.js';
import { SCRIPT_FLAG } from '../../scripting/shebang.js';
import { ANY_SLOT, keySlot, slotOfPattern } from '../../slots/key-slot.js';
import type { Findings } from './findings.js';
import { type Key, type Kind, type Occurrence, reportedName } from './kinds.js';
import { Pipelines } from './pipelines.js';
import { isApplication } from '../../faults/disturbed-node.js';

const MAX_KEY_BYTES = 1024;
const UNSUPPORTED = /^(swapdb|replicaof|slaveof|failover)$/;
const ONE_NODE: ReadonlySet<string> = new Set(
  `keys scan randomkey dbsize flushall flushdb config|set script|load script|flush
   function|load function|flush function|delete function|restore
   pubsub|channels pubsub|numsub pubsub|numpat pubsub|shardchannels pubsub|shardnumsub`.split(/\s+/),
);
/** The conditions of a service's rules that every cluster has, and that the check finds by itself. */
const OF_ANY_CLUSTER: readonly Restriction['kind'][] = ['cross-slot', 'script-slot', 'other-database'];
const NOTIFICATION_CHANNEL = /^__key(space|event|\*)/;

export class Inspector {
  private readonly positions = new KeyPositions();
  /** A client has already dropped its queue and its watched keys when EXEC is inspected. */
  private readonly transactions = new WeakMap<Client, Transaction>();
  private readonly watched = new WeakMap<Client, Map<string, Key>>();
  /** The KEYS of the running script. Reading them for each of its commands would take quadratic time. */
  private declared: { names: Set<string>; first: Key | undefined; spansSlots: boolean } | null = null;
  /** The keys that the running script has used, if its KEYS span slots. */
  private readonly usedKeys = new Map<string, Key>();
  private readonly pipelines = new Pipelines();

  constructor(
    private readonly node: Node,
    private readonly findings: Findings,
  ) {
    const rules = node.service;
    if (rules !== null) rules.onBroken = (rule, { name }) => this.reportRule(rules.service, rule, name);
  }

  private reportRule(service: Service, rule: Restriction, command: string): void {
    // At EXEC, `followTransaction` reports the watched keys too.
    if (OF_ANY_CLUSTER.includes(rule.kind) || (rule.kind === 'watch-slot' && command === 'exec')) return;
    const serviceRule = { name: rule.name, problem: describeRule(service, rule, command), cure: rule.cure };
    // An ignored command does not fail.
    const kind = isEnforced(rule) && rule.kind !== 'ignored' ? 'service' : 'service-note';
    this.findings.add({ kind, command: reportedName(command), keys: [], serviceRule });
  }

  /** Every command and pipeline reaches all keys of a service with one shard. */
  private get hasSeveralNodes(): boolean {
    return this.node.service?.service.isSingleShard !== true;
  }

  /** The commands inside a transaction or script arrive before the EXEC or EVAL itself. */
  afterCommand(request: Request, client: Client): void {
    const { caller, runningRequest } = this.node.scripting;
    if (!client.isScript) this.declared = null;
    const sender = client.isScript ? caller : client;
    if (sender === null || !isApplication(sender)) return;
    const keys = this.keysOf(request);
    if (client.isScript) this.inspectScriptKeys(runningRequest!, keys);
    else {
      this.findings.commandCount++;
      if (spansSlots(keys)) this.report('cross-slot', request, keys, { usedKeys: [...this.usedKeys.values()] });
      this.usedKeys.clear();
      if (!client.inExec) this.followPipeline(request, client, this.followTransaction(request, client, keys));
    }
    this.inspectArguments(request, keys);
  }

  private inspectArguments(request: Request, keys: readonly Key[]): void {
    const { scripting } = this.node;
    const name = this.nameOf(request);
    const isStandaloneScript = ((scripting.declaredBy(request) ?? 0) & SCRIPT_FLAG['no-cluster']) !== 0;
    if (UNSUPPORTED.test(name) || isStandaloneScript) this.report('unsupported', request, keys);
    if (this.namesMissingDatabase(name, request)) this.report('database', request, keys);
    if (name === 'sort' || name === 'sort_ro') this.inspectSort(request);
    if (!this.hasSeveralNodes) return;
    if (reachesOneNode(name, request)) this.report('one-node', request, keys);
    if (name === 'json.mget') {
      // JSON.MGET is routed by its first key, and returns null for the keys of other nodes.
      const usedKeys = argumentsOf(request).slice(0, -1);
      if (spansSlots(usedKeys)) this.report('one-node', request, keys, { usedKeys });
    }
  }

  private namesMissingDatabase(name: string, request: Request): boolean {
    const { profile, clusterDatabases } = this.node.config;
    const named = databasesNamedBy(name, request);
    // Redis 7.0 refuses only COPY's last DB. The newer servers check each against the databases of the cluster.
    const checksOnlyLast = profile.copyChecksDatabases && !profile.clusterDatabases;
    return (checksOnlyLast ? named.slice(-1) : named).some((database) => database >= clusterDatabases);
  }

  private inspectSort(request: Request): void {
    const key = keyAt(request, 1);
    for (const name of sortPatternsOf(request)) {
      const slot = slotOfPattern(name);
      if (this.node.profile.sortPatternsInSlot && (name === '#' || slot === key.slot)) continue;
      const pattern = { name: name.slice(0, MAX_KEY_BYTES), slot: slot === ANY_SLOT ? null : slot };
      this.report('sort-pattern', request, [key, pattern]);
    }
  }

  private inspectScriptKeys(script: Request, used: readonly Key[]): void {
    if (this.declared === null) {
      const keys = this.keysOf(script);
      this.declared = { names: new Set(keys.map(({ name }) => name)), first: keys[0], spansSlots: spansSlots(keys) };
    }
    const { names, first } = this.declared;
    for (const key of used) {
      // The call itself is reported if its KEYS span slots. A client sends a script without KEYS to any node.
      if (this.declared.spansSlots) this.usedKeys.set(key.name, key);
      else if (key.slot !== first?.slot) this.report('script-key', script, first ? [first, key] : [key]);
      else if (!names.has(key.name)) this.report('undeclared-key', script, [key]);
    }
  }

  private followPipeline(request: Request, client: Client, keys: readonly Key[]): void {
    const key = spansSlots(keys) ? undefined : keys[0]; // such a command is already an error
    const occurrence = this.pipelines.follow(client, request, reportedName(this.nameOf(request)), key);
    if (occurrence !== null && this.hasSeveralNodes) this.findings.add(occurrence);
  }

  /** Returns the keys of the request. Those of EXEC are the watched and the queued keys. */
  private followTransaction(request: Request, client: Client, keys: readonly Key[]): readonly Key[] {
    if (client.transaction !== null) {
      this.transactions.set(client, client.transaction);
      return keys;
    }
    let all = keys;
    const name = this.nameOf(request);
    const transaction = this.transactions.get(client);
    if (name === 'watch') {
      const watched = this.watched.get(client) ?? new Map<string, Key>();
      for (const key of keys) watched.set(key.name, key);
      this.watched.set(client, watched);
    } else if (name === 'exec' && transaction !== undefined) {
      const watched = [...(this.watched.get(client)?.values() ?? [])];
      all = [...watched, ...transaction.queued.flatMap((each) => this.keysOf(each))];
      const names = new Set(transaction.queued.map((each) => reportedName(this.nameOf(each))));
      const queued = watched.length > 0 ? ['WATCH', ...names] : [...names];
      if (spansSlots(all)) this.report('transaction', request, all, { queued });
    }
    this.transactions.delete(client);
    if (client.watchCount === 0) this.watched.delete(client);
    return all;
  }

  private report(kind: Kind, request: Request, keys: readonly Key[], details: Partial<Occurrence> = {}): void {
    const program = this.node.scripting.calledBy(request);
    const script = typeof program === 'string' ? null : (program ?? this.uncachedScriptOf(request));
    this.findings.add({ kind, command: reportedName(this.nameOf(request)), keys, script, ...details });
  }

  /** An EVALSHA that gets NOSCRIPT is the same finding as its retry, so rules do not depend on the script cache. */
  private uncachedScriptOf(request: Request): { name: string; code: Buffer } | null {
    const name = this.nameOf(request).startsWith('evalsha') ? request.text(1).toLowerCase() : '';
    return /^[\da-f]{40}$/.test(name) ? { name, code: Buffer.alloc(0) } : null;
  }

  private nameOf(request: Request): string {
    return this.node.table.commands[request.command]!.name;
  }

  private keysOf(request: Request): Key[] {
    const { positions } = this;
    findRoutedArguments(this.node.table.commands[request.command]!, request, positions);
    return Array.from(positions.at.subarray(0, positions.count), (i) => keyAt(request, i));
  }
}

function reachesOneNode(name: string, request: Request): boolean {
  if (name !== 'subscribe' && name !== 'psubscribe') return ONE_NODE.has(name);
  return argumentsOf(request).some((each) => NOTIFICATION_CHANNEL.test(each.name));
}

function argumentsOf(request: Request): Key[] {
  return Array.from({ length: request.argc - 1 }, (_, i) => keyAt(request, i + 1));
}

function keyAt({ buf, off, len }: Request, i: number): Key {
  const [start, length] = [off[i]!, len[i]!];
  const name = buf.toString('latin1', start, start + Math.min(length, MAX_KEY_BYTES));
  return { name, slot: keySlot(buf, start, length) };
}

function spansSlots(keys: readonly Key[]): boolean {
  return keys.some(({ slot }) => slot !== keys[0]!.slot);
}
