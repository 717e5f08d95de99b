/** Converts a node's path, which is a byte string, to the path that Node's file functions take. */
import { existsSync } from 'node:fs';
import { decodeText, isAscii } from '../base/text.js';

/**
 * Earlier releases encoded `dbfilename`, `appendfilename`, `appenddirname` and `cluster-config-file` as UTF-8 twice, so
 * `clé.rdb` was stored as `clÃ©.rdb`. Such a name stays in use while it is the only one that exists. Otherwise the
 * server would start without its data.
 */
export function systemPath(bytes: string): string {
  if (isAscii(bytes)) return bytes;
  let path = '';
  for (const segment of bytes.split(/(?=\/)/)) {
    const [decoded, legacy] = [path + decodeText(segment), path + segment];
    path = !existsSync(decoded) && existsSync(legacy) ? legacy : decoded;
  }
  return path;
}
