/** scripts/build-lab.mjs moves the data of COMMAND DOCS into one file. Each group's docs.ts then calls this file. */
import { download } from './download.js';

const FILE = new URL('command-docs.json', import.meta.url);

let docs: Readonly<Record<string, unknown>> | undefined;

/** Returns the rows of an exported function, such as `stringDocs`. */
export function downloadedDocs(name: string): unknown {
  docs ??= download<Record<string, unknown>>(FILE, (bytes) => JSON.parse(new TextDecoder().decode(bytes)));
  return docs[name];
}
