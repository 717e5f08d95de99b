/** An administrative command can trim the keys of a slot. The trim reaches the AOF, but the command must not. */
import { expect, test } from 'vitest';
import { aof } from '../persistence/aof/files.js';
import { idOf, run, smallCluster } from './small-cluster.js';

const AOF = ['appendonly yes', 'appendfsync always'];
const INCREMENT = 'appendonlydir/appendonly.aof.1.incr.aof';
const IMPORT = 'CLUSTER MIGRATION IMPORT 3300 3300';

const aofOf = (machine) => Buffer.from(machine.disk.inode(INCREMENT).bytes).toString('latin1');

test('CLUSTER MIGRATION IMPORT is not propagated when it deletes the keys of an abandoned import', () => {
  const [source, target] = smallCluster(0, 'compat redis-8', ...AOF).machines;
  run(target, `CLUSTER SETSLOT 3300 IMPORTING ${idOf(source)}`);
  target.commands(['ASKING'], ['SET', 'b', 'left over']);
  run(target, 'CLUSTER SETSLOT 3300 STABLE');
  run(target, IMPORT);
  expect(aofOf(target)).toContain('TRIMSLOTS');
  expect(aofOf(target)).not.toContain('MIGRATION');
});

test('CLUSTER MIGRATION CANCEL is not propagated when it deletes the keys that have arrived', () => {
  const { sim, machines, until } = smallCluster(0, 'compat redis-8', ...AOF);
  const [source, target] = machines;
  for (let i = 0; i < 20; i++) run(source, `SET {b}${i} 1`);
  run(source, 'CONFIG SET rdb-key-save-delay 200000');
  run(target, IMPORT);
  until(() => target.node.engine.size > 0);
  run(target, 'CLUSTER MIGRATION CANCEL ALL');
  sim.pass(100);
  expect(aofOf(target)).toContain('TRIMSLOTS');
  expect(aofOf(target)).not.toContain('MIGRATION');
});

test('an AOF into which an earlier release wrote such a command loads without running it', () => {
  const { sim, machines } = smallCluster(0, 'compat redis-8', ...AOF);
  const [, target] = machines;
  run(target, 'SET c 1');
  target.kill('test');
  target.disk.replace(INCREMENT, Buffer.from(aofOf(target) + aof(IMPORT, 'CLUSTER RESET', 'SET c 2'), 'latin1'));
  const lines: string[] = [];
  sim.watchers.push({ logged: (_machine, level, text) => lines.push(`${level}: ${text}`) });
  target.boot();
  expect(lines.filter((line) => line.includes('Skipping'))).toEqual([
    "warning: Skipping the administrative command 'cluster|migration' in the append only file.",
    "warning: Skipping the administrative command 'cluster|reset' in the append only file.",
  ]);
  expect(target.node.clusterApi.migrations.records()).toEqual([]);
  expect(aofOf(target)).toContain('RESET');
  expect(target.node.engine.size).toBe(1);
  expect(target.node.membership.cluster.slots.isMine(7365)).toBe(true);
});
