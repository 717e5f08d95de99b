import { expect, test } from 'vitest';
import { callOnce } from '../../support/client.mjs';
import { CliRunner } from '../cli/cli-runner.js';

const cli = new CliRunner();

// Only Linux has loopback addresses besides 127.0.0.1. test/integration/containers/nat.mjs covers real networks.
test.runIf(process.platform === 'linux')(
  'redirections and the slot map follow the address rules',
  { timeout: 60_000 },
  async () => {
    const started = cli.run(
      'up',
      '--detach',
      '--port',
      '0',
      '--nodes',
      '2',
      '--replicas',
      '0',
      '--bind',
      '127.0.0.2',
      '--announce',
      'any=far',
    );
    expect(started).toMatchObject({ code: 0, err: expect.not.stringContaining('protected mode') });
    const [port = 0, otherPort = 0] = cli.status().nodes.map((node) => node.port);
    const target = { host: '127.0.0.2', port };
    await expect(callOnce(target, 'GET', 'a')).rejects.toThrow(`MOVED 15495 127.0.0.2:${otherPort}`);

    await expect(callOnce(target, 'CONFIG', 'SET', 'cluster-announce-rules', 'any')).rejects.toThrow(
      'rule 1 is invalid',
    );
    await callOnce(
      target,
      'CONFIG',
      'SET',
      'cluster-announce-rules',
      `any@:${otherPort}=b.example:2,127.0.0.0/8=a.example:1`,
    );
    await expect(callOnce(target, 'GET', 'a')).rejects.toThrow('MOVED 15495 b.example:2');
    expect(String(await callOnce(target, 'CLUSTER', 'SLOTS'))).toMatch(/^0,8191,a.example,1,.*,16383,b.example,2,/);
    expect(String(await callOnce(target, 'CLUSTER', 'SHARDS'))).toContain('port,2,ip,b.example,endpoint,b.example');
    expect(String(await callOnce(target, 'CLUSTER', 'NODES'))).toContain(` b.example:2@${otherPort + 10_000}`);
  },
);
