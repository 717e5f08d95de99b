/**
 * Checks that every accepted configuration value can be written safely to the configuration file, INFO, bus packets and
 * nodes.conf.
 */
import { describe, expect, test } from 'vitest';
import { restore } from '../../../src/gossip/members/restore.js';
import { parseNodesConf } from '../../../src/gossip/nodes-conf.js';
import type { Config } from '../../../src/node/config/config.js';
import { DIRECTIVES } from '../../../src/node/config/table.js';
import { parseCommandLine } from '../../../src/node/config/command-line.js';
import { rewriteConfig } from '../../../src/node/config/rewrite.js';
import { inMemoryEnv } from '../../../src/node/config/env.js';
import { Stage } from '../../../src/sim/scenarios/stage.js';
import { Simulation } from '../../../src/sim/simulation/simulation.js';
import { TestNode } from '../../support/test-node.js';

const POD_NAME = 'redis-cluster-0.redis-headless.prod.svc.cluster.local.x';
const TEXTS = ['', 'a b', 'a  b', 'a"b', "a'b", '"a"', 'a\\b', 'a\r\nb', 'a\vb', '#a', '\xff', '\xc2\xa0', POD_NAME];
const NUMBERS = ['-1', '0', '65535', '2147483648', '4294967295', '9223372036854775807', '18446744073709551615'];
const VALUES = [
  ...TEXTS,
  ...NUMBERS,
  ...['100%', '0.0000001', 'AKEn', 'now force'],
  ...NUMBERS.flatMap((n) => [`${n} ${n}`, `1 ${n}`, `${n} ${n} ${n}`, `normal ${n} ${n} 1`, `pubsub 1 1 ${n}`]),
];

/** Loads a configuration file's text. Returns the configuration, or the error. */
function load(text: string): Config | string {
  const file = Buffer.from(text, 'latin1');
  const line = parseCommandLine(
    ['/r.conf'],
    inMemoryEnv(() => file),
  );
  return line.ok && line.run ? line.config : JSON.stringify(line);
}

function loaded(text: string): Config {
  const config = load(text);
  if (typeof config === 'string') throw new Error(config);
  return config;
}

const rewritten = (config: Config, users: string[] = []): string => rewriteConfig('', config, { users, force: false });

describe('CONFIG REWRITE writes a file that loads with the same value', () => {
  test('for every directive', () => {
    const config = loaded('');
    const wrong: string[] = [];
    for (const [name] of DIRECTIVES) {
      const directive = config.find(name)!;
      for (const value of VALUES) {
        const undo = directive.setting.checkpoint();
        const args = directive.severalArgs ? value.split(' ') : [value];
        if (config.set(directive, args, { inFile: false }).ok) {
          const lines = directive.setting.lines(name).map(({ text }) => text);
          const again = load(lines.join('\n'));
          const found = typeof again === 'string' ? again : again.find(name)!.setting.text();
          if (found !== directive.setting.text()) wrong.push(`${name} ${JSON.stringify(value)}: ${found}`);
        }
        undo();
      }
    }
    expect(wrong).toEqual([]);
  });

  test.each(TEXTS)('for the host of REPLICAOF: %j', (host) => {
    const config = loaded('');
    config.set(config.find('replicaof')!, [host, '7000'], { inFile: false });
    expect(loaded(rewritten(config)).replicaof).toEqual({ host, port: 7000 });
  });

  test.each([`o'neil on ~a"b &'c (~"d +get)`, ' on'])('for the user %j', (user) => {
    expect(loaded(rewritten(loaded(''), [user])).users).toEqual([user.split(' ')]);
  });
});

test('a line break in a configuration value does not inject a field into INFO', () => {
  const machine = new Simulation(1).addMachine(7001, ['cluster-enabled no']);
  machine.boot();
  machine.command('REPLICAOF', 'a\r\nrole:master', '7000');
  expect(String(machine.command('INFO', 'replication'))).toContain('master_host:a  role:master\r\n');
});

describe('cluster-announce-ip', () => {
  const failed = "-ERR CONFIG SET failed (possibly related to argument 'cluster-announce-ip') - ";
  const tooLong = `${failed}Hostnames for cluster-announce-ip must be less than 46 characters\r\n`;
  const badCharacter = `${failed}Hostnames may only contain alphanumeric characters, hyphens or dots\r\n`;

  // The replies are those of Redis 8.8.
  test.each([
    ['a'.repeat(45), '+OK\r\n'],
    ['::1', '+OK\r\n'],
    ['a'.repeat(46), tooLong],
    ['a,b', badCharacter],
    ['[::1]', badCharacter],
  ])('CONFIG SET validates the value %s like Redis 8.8', (value, reply) => {
    expect(new TestNode().connect().cmd(`CONFIG SET cluster-announce-ip ${value}`)).toBe(reply);
  });

  test.each([POD_NAME, '"a b"'])(
    'the invalid value %s in the configuration file is ignored, so the cluster forms and a node can restart',
    (value) => {
      const stage = new Stage({ seed: 1, primaries: 2, replicasEach: 0, conf: [`cluster-announce-ip ${value}`] });
      stage.kill('7001', 100);
      stage.pass(500);
      expect(stage.sim.violation).toBeNull();
      expect(stage.at('7001', 'CLUSTER', 'NODES')).toContain('10.0.0.1:7001@17001 myself');
      expect(stage.sim.trace.lines.join('\n')).toContain('cluster-announce-ip is ignored');
    },
  );
});

test('an address in nodes.conf that is too long for a bus packet is discarded on load', () => {
  const stage = new Stage({ seed: 1, primaries: 3, replicasEach: 0 });
  const nodesConf = Buffer.from(stage.sim.machine('7001').disk.inode('nodes.conf')!.bytes).toString();
  const saved = nodesConf.replaceAll(/10\.0\.0\.[13]/g, POD_NAME);
  const read = parseNodesConf(Buffer.from(saved));
  if (!read.ok) throw new Error(read.fault.why);
  const { table } = restore(read.saved, stage.view('7001').options, Math.random, 0);
  expect(table.me).toMatchObject({ address: { ip: '' }, noAddress: false });
  expect(table.get(stage.id('7003'))).toMatchObject({ address: { ip: '' }, noAddress: true });
});

test('CONFIG SET port changes the announced client port, but not the bus port', () => {
  const machine = new Simulation(1).addMachine(7001, []);
  machine.boot();
  expect(String(machine.command('CONFIG', 'SET', 'port', '60000'))).toContain('must be 55535 or less');
  expect(String(machine.command('CONFIG', 'SET', 'port', '7100'))).toBe('+OK\r\n');
  expect(String(machine.command('CLUSTER', 'NODES'))).toContain(':7100@17001 myself');
});
