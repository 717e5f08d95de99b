/**
 * Keeps a replica's halt across a restart, in a file beside the data. A cluster node uses nodes.conf instead.
 *
 * The file has one line each for the offset, the command and the error. A field in the RDB file would not do, because
 * a replica that is killed restarts from an older RDB file, or from an AOF.
 */
import { messageOf, replaceFile } from '../../base/host.js';
import type { ReplicationHalt } from '../../gossip/failover/election.js';
import type { Node } from '../node.js';
import { unappliedWrite } from './apply-guard.js';

const SUFFIX = '.halted';

export class HaltFile {
  /** The files that were read or written. After CONFIG SET dbfilename, a restart may use either name. */
  private readonly paths = new Set<string>();

  constructor(private readonly node: Node) {}

  /** A damaged or unreadable file counts as a halt, because only a full sync is needed to end it. */
  read(): ReplicationHalt | null {
    const { config, host } = this.node;
    if (config.clusterEnabled) return null;
    const path = config.dbfilename + SUFFIX;
    let text = '';
    try {
      const bytes = host.files.read(path);
      if (bytes === null) return null;
      text = Buffer.from(bytes).toString('latin1');
    } catch (error) {
      this.node.log('warning', `Cannot read ${path}: ${messageOf(error)}`);
    }
    this.paths.add(path);
    const [, offset = 0, command = 'unknown', error = `${path} is damaged`] =
      /^(-?\d+)\n(.*)\n(.*)\n$/.exec(text) ?? [];
    const halt = { ...unappliedWrite(command, error), offset: Number(offset) };
    const effect = 'As a replica, it reports priority 0 until a full sync or REPLICAOF NO ONE.';
    this.node.log('warning', `${path} says that this server could not apply '${halt.command}'. ${effect}`);
    return halt;
  }

  write({ offset, command, error }: ReplicationHalt): void {
    const { config, host } = this.node;
    if (config.clusterEnabled) return;
    const path = config.dbfilename + SUFFIX;
    const failure = replaceFile(host.files, path, `${path}.tmp`, Buffer.from(`${offset}\n${command}\n${error}\n`));
    if (failure === null) this.paths.add(path);
    else this.node.log('warning', `Cannot write ${path}: ${failure}. A restart would forget the halt.`);
  }

  remove(): void {
    const { files } = this.node.host;
    for (const path of this.paths) {
      try {
        files.remove(path);
        files.syncDirectory('.');
      } catch (error) {
        this.node.log('warning', `Cannot remove ${path}: ${messageOf(error)}. A restart would need a full sync.`);
      }
    }
    this.paths.clear();
  }
}
