/**
 * `cluster-compatibility-sample-ratio`: counts the requests to a standalone server that a cluster would refuse.
 *
 * A request counts at most once. The commands inside a transaction or script finish first, so their slots are collected
 * until the request ends.
 */
import { integerAt } from '../../commands/arguments.js';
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
    const { range, keySpecs, name } = command;
    if (keySpecs.some(({ flags }) => (flags & KEY_FLAG.NOT_KEY) !== 0)) {
      const end = range.last < 0 ? request.argc : range.last + 1; // shard channels
      for (let i = range.first; i < end; i++) slot = merge(slot, slotOfText(request.text(i)));
    }
    findKeys(command, request, keys);
    for (let k = 0; k < keys.count; k++) slot = merge(slot, slotOfText(request.text(keys.at[k]!)));
    return (name === 'sort' || name === 'sort_ro') && sortLeavesSlot(request, slot) ? SEVERAL_SLOTS : slot;
  }
}

function usesOtherDatabase(name: string, request: Request): boolean {
  if (name === 'select') return integerAt(request, 1) !== 0;
  if (name !== 'copy') return name === 'swapdb' || name === 'move';
  for (let i = 3; i + 1 < request.argc; i++) if (request.is(i, 'db') && integerAt(request, i + 1) !== 0) return true;
  return false;
}

function sortLeavesSlot(request: Request, slot: number): boolean {
  for (let i = 2; i + 1 < request.argc; i++) {
    const isBy = request.is(i, 'by');
    if (request.is(i, 'store')) i++;
    else if (isBy || request.is(i, 'get')) {
      const pattern = request.text(++i);
      const namesKeys = isBy ? pattern.includes('*') : pattern !== '#';
      if (namesKeys && slotOfPattern(pattern) !== slot) return true;
    }
  }
  return false;
}
