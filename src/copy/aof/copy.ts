/**
 * Copies an AOF in bounded memory.
 *
 *                    ┌─▶ keys that no command concerns ──────────────────────────▶ ┐
 *   base, commands ──┼─▶ groups of keys, on disk ─▶ a temporary server, in turn ─▶ ├ target
 *      (plan.ts)     └─▶ large keys, on disk ─────▶ replayed (large-key.ts) ─────▶ ┘
 *
 * Sending all commands to the target would give wrong results. Keys would expire half-way through their history, and a
 * command may be unknown to the target, span hash slots, or read a key that the filters leave out.
 */
import { join } from 'node:path';
import type { Request } from '../../resp/request.js';
import { pause } from '../../system/wait.js';
import { SPLITTABLE } from '../changes.js';
import { withDeployment } from '../../client/deployment.js';
import { distinctDefinitions } from '../definitions.js';
import { withoutTimer } from '../idle-timers.js';
import type { Job } from '../job.js';
import { releaseEntries } from '../key-reader.js';
import { RdbScanner } from '../rdb-scanner.js';
import { withTemporaryServer } from '../temporary-server.js';
import type { Transfer } from '../transfer.js';
import type { Entry } from '../value.js';
import { Group } from './group.js';
import { LargeKey } from './large-key.js';
import { AofPlan, FIRST_GROUP } from './plan.js';
import { AofSource } from './source.js';

const GROUP_BYTES = 32 << 20;

export class AofCopy {
  private readonly plan: AofPlan;
  /** By group number, or by the name of a large key. */
  private readonly groups = new Map<number | string, Group>();

  /** `root` is the root directory of this package. */
  constructor(
    private readonly transfer: Transfer,
    private readonly job: Job,
    private readonly root: string,
    groupBytes = GROUP_BYTES,
  ) {
    this.plan = new AofPlan(groupBytes);
  }

  async run(path: string): Promise<void> {
    const { plan, groups, job } = this;
    const source = await AofSource.open(path, job.aofUntil ?? 0, job.report, plan);
    job.report.expected = plan.keys;
    if (plan.indivisibleBy !== null)
      job.report.note(
        `The AOF is loaded into memory whole, because ${plan.indivisibleBy.toUpperCase()} may use any key.`,
      );
    try {
      await this.divide(source);
      // Each copy reports its number of function libraries, so the group that has them comes last.
      for (const [id, group] of [...groups].sort(([a], [b]) => Number(a === FIRST_GROUP) - Number(b === FIRST_GROUP))) {
        await this.copyGroup(group);
        group.close();
        groups.delete(id);
      }
    } finally {
      for (const group of groups.values()) group.close();
    }
  }

  private async divide(source: AofSource): Promise<void> {
    const scanner = new RdbScanner();
    await this.transfer.writeAll(this.finalEntries(source, scanner));
    // Later commands may change the definitions of the base.
    for (const { create } of distinctDefinitions(scanner.auxRecords.splice(0), this.job.report))
      for (const args of create)
        this.group(FIRST_GROUP).addCommand(
          withoutTimer(args, this.job.report).map((arg) => Buffer.from(arg, 'latin1')),
          0,
        );
    this.transfer.noteOtherData(scanner);
    for (const code of scanner.libraries)
      this.group(FIRST_GROUP).addCommand([Buffer.from('FUNCTION'), Buffer.from('LOAD'), code], 0);
    await source.commands(
      (request, database) => this.addCommand(request, database),
      async () => {
        this.flush();
        await pause(0);
        return true;
      },
    );
  }

  /** Yields the keys of the base that no command concerns, and adds the others to their groups. */
  private async *finalEntries(source: AofSource, scanner: RdbScanner): AsyncGenerator<{ entries: Entry[] }> {
    for await (const { entries } of source.base(scanner)) {
      const final: Entry[] = [];
      for (const entry of entries) {
        if (this.plan.groupOf(entry.key) === null) final.push(entry);
        else {
          this.groupFor(entry.key, entry.database)?.addEntry(entry, scanner.header);
          releaseEntries([entry]);
        }
      }
      this.flush();
      yield { entries: final };
    }
  }

  private addCommand(request: Request, database: number): void {
    const scope = this.plan.scopeOf(request);
    const args = Array.from({ length: request.argc }, (_, i) => request.bytes(i));
    const width = SPLITTABLE.get(scope.name);
    if (scope.of === 'databases') for (const group of this.groups.values()) group.addCommand(args, database);
    else if (scope.of !== 'keys') this.group(FIRST_GROUP).addCommand(withoutTimer(args, this.job.report), database);
    else
      for (const i of width === undefined ? scope.keys.slice(0, 1) : scope.keys) {
        const command = width === undefined ? args : [args[0] as Buffer, ...args.slice(i, i + width)];
        this.groupFor(args[i] as Buffer, database)?.addCommand(command, database);
      }
  }

  /** Returns null if the filters make the key's history irrelevant. */
  private groupFor(key: Buffer, database: number): Group | null {
    const { plan, groups } = this;
    if (!this.job.selection.hasKey(key) && !plan.mayAffectOthers(key)) return null;
    const id = plan.groupOf(key) ?? FIRST_GROUP;
    if (id !== 'alone') return this.group(id);
    const name = key.toString('latin1');
    if (!groups.has(name)) groups.set(name, new LargeKey(Buffer.from(key), database));
    return groups.get(name) as Group;
  }

  private group(id: number): Group {
    if (!this.groups.has(id)) this.groups.set(id, new Group());
    return this.groups.get(id) as Group;
  }

  private flush(): void {
    for (const group of this.groups.values()) group.flush();
  }

  private async copyGroup(group: Group): Promise<void> {
    const { transfer } = this;
    if (group instanceof LargeKey && (await group.replay(transfer.writer, this.job))) return;
    await withTemporaryServer(
      this.root,
      (directory) => group.saveAs(join(directory, 'appendonly.aof')),
      (location) => withDeployment(location, (server) => transfer.fromDeployment(server)),
    );
  }
}
