import { decode } from '../../support/resp.mjs';
import { TestNode } from '../../support/test-node.js';

/** Starts a node with Search and JSON. `call` splits its first argument at spaces, and sends all text as UTF-8. */
export function startSearch(profile: string, ...conf: string[]) {
  const node = new TestNode('loadmodule redisearch.so', 'loadmodule rejson.so', `compat ${profile}`, ...conf);
  const client = node.connect();
  const bytes = (line: string, ...more: string[]) =>
    client.runBytes([...line.split(' '), ...more].map((arg) => Buffer.from(arg)));
  return {
    node,
    call: (line: string, ...more: string[]) => decode(bytes(line, ...more)),
    raw: (line: string, ...more: string[]): string => Buffer.from(bytes(line, ...more)).toString(),
  };
}
