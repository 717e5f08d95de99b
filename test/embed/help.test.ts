import { expect, onTestFinished, test } from 'vitest';
import { startCluster, startSentinel } from '../../src/package/start.js';

test.each([
  ['redis-7.0', '    Prints this help.'],
  ['valkey-9', '    Print this help.'],
  ['redis-8', '    Print this help.'],
])('under %s, every HELP ends as that of the real server', async (compat, last) => {
  const cluster = await startCluster({ compat, primaries: 1, config: { 'enable-debug-command': true } });
  onTestFinished(() => cluster.close());
  const names = await cluster.command('COMMAND', 'LIST', 'FILTERBY', 'PATTERN', '*|help');
  for (const name of [...names, 'debug|help'])
    expect((await cluster.command(...name.split('|'))).slice(-2), name).toEqual(['HELP', last]);
  const group = await startSentinel({ compat, replicas: 0, sentinels: 1, quorum: 1 });
  onTestFinished(() => group.close());
  expect((await group.sentinels[0].command('SENTINEL', 'HELP')).slice(-2)).toEqual(['HELP', last]);
});
