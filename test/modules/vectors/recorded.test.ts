import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { moduleFile } from '../../../src/base/modules.js';
import { agree, FAMILIES, goldenFile, profileOf, RECORDED } from '../../conformance/vectors/cases.mjs';
import { toBytes } from '../../support/resp.mjs';
import { TestNode } from '../../support/test-node.js';

test.each(Object.entries(FAMILIES))(
  'random commands on %s get the recorded replies',
  (family, { modules, commands }) => {
    const recorded = readFileSync(goldenFile(family), 'utf8').trimEnd().split('\n').slice(1);
    const conf = modules.map((name) => `loadmodule ${moduleFile(name)}`);
    const client = new TestNode(`compat ${profileOf(family)}`, 'enable-debug-command yes', ...conf).connect();
    for (let seed = 1; seed <= RECORDED.cases; seed++) {
      client.cmd('FLUSHALL');
      for (const command of commands(seed, RECORDED.length)) {
        const replies = [client.run(...command.map(toBytes)), JSON.parse(recorded.shift())];
        if (!agree(command, ...replies.map((reply) => Buffer.from(reply, 'latin1'))))
          expect(replies[0], command.join(' ')).toBe(replies[1]);
      }
    }
    expect(recorded).toEqual([]);
  },
);
