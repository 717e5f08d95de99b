/**
 * `cluster-compatibility-sample-ratio`: counts the requests to a standalone server that a cluster would refuse.
 *
 * A request counts at most once. The commands inside a transaction or script finish first, so their slots are collected
 * until the request ends.
 */
import { databasesNamedBy } from '../../commands/arguments.js';
import { findKeys, KeyPositions } from '../../commands/keys.js';
import { KEY_FLAG } from '../../commands/row.js';
import type { Command } from '../../commands/table.js';
import type { Request } from '../../resp/request.js';
import { SCRIPT_FLAG } from '../../scripting/shebang.js';
import { slotOfPattern, slotOfText } from '../../slots/key-slot.js';
import type { Client } from '../client.js';
import type { Node } from '../node.js';

const NO_SLOT = -1;
const SEVERAL_SLOTS = -2;

function merge(a: number, b: number): number {
  if (a === NO_SLOT || a === b) return b;
  return b === NO_SLOT ? a : SEVERAL_SLOTS;
}

export class ClusterCompatibility {
  /** `cluster_incompatible_ops` in INFO. */
  incompatibleCount = 0;
  private readonly keys = new KeyPositions();
  private isSampled = false;
  private isIncompatible = false;
  private requestSlot = NO_SLOT;
  private scriptSlot = NO_SLOT;

  constructor(private readonly node: Node) {
    node.config.onChange(() => this.applyConfig());
    this.applyConfig();
  }

  get isOn(): boolean {
    return this.node.config.clusterCompatibilitySampleRatio > 0 && !this.node.isCluster;
  }

  private applyConfig(): void {
    this.node.checks.set('sampled', this.isOn);
    this.beginRequest();
  }

  private beginRequest(): void {
    const { config, host } = this.node;
    this.isSampled = this.isOn && host.random() * 100 < config.clusterCompatibilitySampleRatio;
    this.isIncompatible = false;
    this.requestSlot = this.scriptSlot = NO_SLOT;
  }

  afterCommand(request: Request, client: Client): void {
    if (!this.isSampled) return;
    const command = this.node.table.commands[request.command]!;
    const slot = this.slotOf(command, request);
    if (slot === SEVERAL_SLOTS || usesOtherDatabase(command.name, request)) this.isIncompatible = true;
    if (client.isScript) {
      this.scriptSlot = merge(this.scriptSlot, slot);
      return;
    }
    // A script without a shebang declares no flags, and may use several slots.
    const flags = this.node.scripting.declaredBy(request) ?? SCRIPT_FLAG['allow-cross-slot-keys'];
    if ((flags & SCRIPT_FLAG['no-cluster']) !== 0) this.isIncompatible = true;
    const scriptSlot = (flags & SCRIPT_FLAG['allow-cross-slot-keys']) === 0 ? this.scriptSlot : NO_SLOT;
    this.requestSlot = merge(this.requestSlot, merge(slot, scriptSlot));
    this.scriptSlot = NO_SLOT;
  }

  afterRequest(): void {
    if (this.isIncompatible || this.requestSlot === SEVERAL_SLOTS) this.incompatibleCount++;
    this.beginRequest();
  }

  private slotOf(command: Command, request: Request): number {
    let slot = NO_SLOT;
    const { keys } = this;
    findRoutedArguments(command, request, keys);
    for (let k = 0; k < keys.count; k++) slot = merge(slot, slotOfText(request.text(keys.at[k]!)));
    if (command.name !== 'sort' && command.name !== 'sort_ro') return slot;
    return sortPatternsOf(request).some((each) => each !== '#' && slotOfPattern(each) !== slot) ? SEVERAL_SLOTS : slot;
  }
}

/** Fills `keys` with the positions of a request's keys and shard channels. */
export function findRoutedArguments(command: Command, request: Request, keys: KeyPositions): void {
  const { range, keySpecs } = command;
  findKeys(command, request, keys);
  if (!keySpecs.some(({ flags }) => (flags & KEY_FLAG.NOT_KEY) !== 0)) return;
  const end = range.last < 0 ? request.argc : range.last + 1;
  for (let i = range.first; i < end; i++) keys.push(i, 0);
}

function usesOtherDatabase(name: string, request: Request): boolean {
  return name === 'swapdb' || name === 'move' || (databasesNamedBy(name, request).at(-1) ?? 0) !== 0;
}

/** Returns the GET patterns of a SORT, and the BY patterns that name keys. */
export function sortPatternsOf(request: Request): string[] {
  const patterns: string[] = [];
  for (let i = 2; i + 1 < request.argc; i++) {
    const isBy = request.is(i, 'by');
    if (request.is(i, 'store')) i++;
    else if (isBy || request.is(i, 'get')) {
      const pattern = request.text(++i);
      if (!isBy || pattern.includes('*')) patterns.push(pattern);
    }
  }
  return patterns;
}
