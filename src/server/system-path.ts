/** Converts a path from the byte string that the server core uses to the string that Node's file functions expect. */
import { existsSync } from 'node:fs';
import { decodeText, isAscii } from '../base/text.js';

/**
 * Earlier sextet releases encoded `dbfilename`, `appendfilename`, `appenddirname` and `cluster-config-file` as UTF-8
 * twice, so `clé.rdb` was stored as `clÃ©.rdb`. If only the double-encoded name exists on disk, this function returns
 * that name, so that an upgraded server still finds its data.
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
