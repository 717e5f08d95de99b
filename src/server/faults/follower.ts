/** Gives a launcher's node or sentinel its faults, from the files that `files.ts` describes. */
import { renameSync, statSync, writeFileSync } from 'node:fs';
import type { Server as Listener } from 'node:net';
import { join } from 'node:path';
import { byteString } from '../../base/text.js';
import type { Outcome } from '../../faults/actions.js';
import { DisturbedNode } from '../../faults/disturbed-node.js';
import { DisturbedSentinel } from '../../faults/disturbed-sentinel.js';
import { NO_NETWORK } from '../../faults/network.js';
import { NodeNetwork } from '../../faults/node-network.js';
import type { Config } from '../../node/config/config.js';
import type { SentinelSystem } from '../../node/sentinel/system.js';
import type { RealHost } from '../real-host.js';
import { type FaultReport, readRequest, REPORT_FILE, REQUEST_FILE, VIEW_CHECK_MS, WAKE_SIGNAL } from './files.js';
import { FaultRun } from './run.js';

/** Windows has no signal to wake a node. */
const POLL_MS = 100;

export class FaultFollower {
  readonly network: NodeNetwork;
  private view = NO_NETWORK;
  private serial = 0;
  private outcome: Outcome = {};
  private seen = '';
  private checkedAt = 0;
  /** Windows refuses to replace a file while its reader has it open. */
  private isReportDue = false;
  private run: FaultRun | null = null;

  constructor(
    private readonly home: string,
    private readonly host: RealHost,
    private readonly listeners: readonly Listener[],
  ) {
    this.network = host.network = new NodeNetwork(
      host,
      () => this.view,
      () => this.checkView(),
    );
    const request = readRequest(home);
    if (request !== null) Object.assign(this, { view: request.view, serial: request.serial });
  }

  createNode(config: Config): DisturbedNode {
    const node = new DisturbedNode(this.host, config, this.network);
    node.onUsedUp = () => this.report();
    this.run = new FaultRun(node, this.listeners);
    return node;
  }

  createSentinel(config: Config, system: SentinelSystem): DisturbedSentinel {
    const sentinel = new DisturbedSentinel(this.host, config, system, this.network);
    this.run = new FaultRun(sentinel, this.listeners);
    return sentinel;
  }

  /** Call it once the ports are open. That proves that no other process runs on this directory. */
  start(): void {
    this.report();
    this.host.every(POLL_MS, () => this.poll());
    process.removeAllListeners(WAKE_SIGNAL); // that of the run before DEBUG RESTART
    process.on(WAKE_SIGNAL, () => this.apply());
  }

  private poll(): void {
    if (this.isReportDue) this.report();
    const stamp = this.stamp();
    if (stamp === this.seen) return;
    this.seen = stamp;
    this.apply();
  }

  /** After a pause, the input that has waited comes before the signal. It must not cross a partition. */
  private checkView(): void {
    const now = this.host.monotonicMs();
    if (now - this.checkedAt < VIEW_CHECK_MS) return;
    this.checkedAt = now;
    const request = this.stamp() === this.seen ? null : readRequest(this.home);
    if (request === null) return;
    this.view = request.view;
    this.network.refresh();
  }

  private stamp(): string {
    try {
      const stats = statSync(join(this.home, REQUEST_FILE), { throwIfNoEntry: false });
      return `${stats?.ino} ${stats?.mtimeMs}`;
    } catch {
      return ''; // the directory is unreadable, which the node's own files will show
    }
  }

  private apply(): void {
    const { run } = this;
    const request = readRequest(this.home);
    if (run === null || request === null || request.serial === this.serial) return;
    this.view = request.view;
    this.network.refresh();
    for (const { serial, action } of request.actions) {
      if (serial <= this.serial) continue;
      this.outcome = run.perform(action);
      if (this.outcome.refusal) this.host.log.log('warning', byteString(this.outcome.refusal.text));
    }
    this.serial = request.serial;
    this.report();
  }

  private report(): void {
    if (this.run === null) return;
    const report: FaultReport = { pid: process.pid, serial: this.serial, outcome: this.outcome, ...this.run.inForce };
    const path = join(this.home, REPORT_FILE);
    try {
      writeFileSync(`${path}.new`, `${JSON.stringify(report)}\n`);
      renameSync(`${path}.new`, path);
      this.isReportDue = false;
    } catch (error) {
      if (this.isReportDue) return;
      this.isReportDue = true;
      this.host.log.log('verbose', byteString(`Cannot write ${REPORT_FILE}: ${(error as Error).message}`));
    }
  }
}
