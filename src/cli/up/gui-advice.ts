/** Tells the user of `sextet status` what to enter in a GUI. It says where the password is, and never prints it. */
import { join } from 'node:path';
import type { ClusterDirectory } from '../../deploy/directory/cluster-directory.js';
import { LOCALHOST } from '../../deploy/ports.js';
import type { Status } from '../status/status-report.js';

interface Access {
  readonly passwordFile: string | null;
  readonly caFile: string | null;
  /** Default: 127.0.0.1. */
  readonly host?: string;
}

export function withGuiAdvice(status: Status, { passwordFile, caFile, host = LOCALHOST }: Access): Status {
  const primary = status.nodes.find(({ line }) => line?.role === 'primary');
  if (primary === undefined) return status;
  const url = `${caFile === null ? 'redis' : 'rediss'}://${primary.member.host ?? host}:${primary.member.port}`;
  const notes = [
    `To browse the data, connect a Redis GUI to ${url}${status.isStandalone ? '' : ' in cluster mode'}.`,
    ...(passwordFile === null ? [] : [`The password is set in ${passwordFile}.`]),
    ...(caFile === null ? [] : [`The CA certificate is ${caFile}.`]),
  ];
  return { ...status, notes: [...(status.notes ?? []), ...notes] };
}

export function localAccessOf(dir: ClusterDirectory): Access {
  const description = dir.describe();
  const access = description && dir.accessOf(description);
  const config = join(dir.displayPath, description?.members[0]?.name ?? '', 'redis.conf');
  const caFile = access?.tlsFiles?.cacert ?? null;
  return { passwordFile: access?.password ? config : null, caFile, host: dir.clientHost };
}
