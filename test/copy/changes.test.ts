import { expect, test } from 'vitest';
import { requestOf } from '../../src/proxy/frames.js';
import { ChangeCollector } from '../../src/copy/changes.js';
import { selectionOf } from '../../src/copy/job.js';

// A follower may delete a key from its target if the source is proven to have had it.
test.each([
  ['MOVE a 1', ['0:a', '1:a']],
  ['COPY a b DB 1 REPLACE', ['1:b']],
  ['COPY a b DB 1 DB 2', ['2:b']],
])('%s proves that the source has had %j', (line, proven) => {
  const selection = selectionOf({ match: [], exclude: [], types: [], databases: new Map() });
  const collector = new ChangeCollector(selection, () => false);
  collector.addCommand(requestOf(line.split(' ')), 0, '', 0);
  const { keys, unproven } = collector.take();
  expect([...keys].filter((id) => !unproven.has(id))).toEqual(proven);
});
