import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { ClusterDirectory } from '../../../src/deploy/directory/cluster-directory.js';
import { valueIn } from '../../../src/deploy/redis-conf.js';

const descriptionAt = (port: number) => ({
  standalone: true,
  replicas: 2,
  members: [
    ...[1, 2, 3].map((n) => ({ name: `node-${n}`, port: port + n })),
    { name: 'sentinel-1', port: port + 4, isSentinel: true, id: 'a'.repeat(40) },
  ],
});

test.for([
  ['sentinel-1', 7000],
  ['node-1 node-3 sentinel-1', 7000],
  ['node-1 node-3 sentinel-1', 7001],
] as const)('a promoted replica stays the primary after the loss of %s, with ports after %i', async ([lost, port]) => {
  const dir = new ClusterDirectory(mkdtempSync(join(tmpdir(), 'sextet-lost-')));
  onTestFinished(() => rmSync(dir.path, { recursive: true }));
  const [before, after] = [descriptionAt(7000), descriptionAt(port)];
  await dir.prepare(before, []);
  for (const member of before.members.slice(0, 3))
    dir.writeConfig(member, '', member.name === 'node-3' ? [] : [['replicaof', '127.0.0.1 7003']]);
  for (const name of lost.split(' ')) rmSync(join(dir.path, name), { recursive: true });

  await dir.prepare(after, []);
  const configs = after.members.map((member) => dir.configOf(member)!);
  const primary = `127.0.0.1 ${port + 3}`;
  expect(configs.map((config) => valueIn(config, 'replicaof'))).toEqual([primary, primary, null, null]);
  expect(configs[3]).toContain(`monitor mymaster ${primary} `);
});
