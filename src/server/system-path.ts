/** Converts a path from the byte string that the server core uses to the string that Node's file functions expect. */
import { existsSync } from 'node:fs';
import { decodeText, isAscii } from '../base/text.js';

/**
 * Earlier releases encoded `dbfilename`, `appendfilename`, `appenddirname` and `cluster-config-file` as UTF-8 twice, so
 * `clé.rdb` was stored as `clÃ©.rdb`. If only the doubly encoded name exists on disk, it is still used. Otherwise an
 * upgraded server would start without its data.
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
