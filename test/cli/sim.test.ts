/** Tests the modes, output and usage errors of `sextet sim`. */
import { describe, expect, test } from 'vitest';
import { parseOptions } from '../../src/cli/command-line.js';
import { UsageError } from '../../src/terminal/subcommand.js';
import { commandFor, runSim, simCommand } from '../../src/cli/sim/sim.js';
import { PlaybackHost } from '../../src/learn/lab/playback-host.js';
import { compileLua } from '../../src/server/lua-module.js';
import { LESSONS } from '../../src/learn/lessons/table.js';
import { linkOf } from '../../src/learn/playback/link.js';
import type { Scenario } from '../../src/learn/playback/types.js';
import { Terminal } from '../../src/terminal/terminal.js';
import { ClosedPipe, FakeStream } from '../terminal/fake-stream.js';

const BASE_SCENARIO: Scenario = {
  seed: 7,
  primaries: 3,
  replicasEach: 1,
  loners: 0,
  clients: 0,
  conf: [],
  lesson: null,
  steps: [],
};

async function sim(...args: string[]) {
  const [out, err] = [new FakeStream(false), new FakeStream(false)];
  const code = await runSim(parseOptions(simCommand, args, {}), new Terminal(out, err, {}));
  return { code, text: out.text, notes: err.text };
}

describe('sim', () => {
  test('--seed prints the trace of a cluster of the requested size', async () => {
    const { code, text } = await sim('--seed', '5', '--nodes', '4', '--replicas', '0');
    expect(code).toBe(0);
    expect(text).toMatch(/\nseed 5: all invariants hold \(checksum [0-9a-f]+\)\n$/);
    expect(text).toContain('7004  ');
    expect(text).not.toContain('7005  ');
  });

  test('no simulation starts after stdout is closed', async () => {
    const terminal = new Terminal(new ClosedPipe(), new FakeStream(false), {});
    terminal.print('gone');
    expect(await runSim(parseOptions(simCommand, ['--seeds', '4294967295'], {}), terminal)).toBe(0);
  });

  test('the suggested command for rerunning a seed includes the --nodes and --replicas options that were given', () => {
    const options = parseOptions(simCommand, ['--nodes', '9', '--replicas', '2', '--seeds', '50'], {});
    expect(commandFor(4711, options)).toBe('sim --seed 4711 --nodes 9 --replicas 2');
    expect(commandFor(4711, parseOptions(simCommand, [], {}))).toBe('sim --seed 4711');
    const copy = parseOptions(simCommand, ['--copy', '--compat', 'redis-8', '--jobs', '2'], {});
    expect(commandFor(1, copy)).toBe('sim --copy --seed 1 --compat redis-8');
  });

  test('"sim story" lists the scenarios', async () => {
    const { code, text } = await sim('story');
    expect(code).toBe(0);
    expect(text).toContain('  failover             A primary dies, and its replica takes over.\n');
    expect(text).toContain('  redis-12604          CLUSTER SHARDS crashes');
    expect(text).toContain('"sextet sim story failover"');
  });

  test('"sim story failover" runs the scenario', async () => {
    const { code, text } = await sim('story', 'failover');
    expect(code).toBe(0);
    expect(text).toMatch(/^A primary dies, and its replica takes over\.\n\nEach line has the virtual time/);
  });

  test('replaying a lab link prints the same checksum that the lab computes', async () => {
    const action = { kind: 'type', node: '7002', line: 'CLUSTER INFO' } as const;
    const plot: Scenario = { ...BASE_SCENARIO, lesson: 'election', steps: [{ atMs: 500, action }] };
    const page = new PlaybackHost({ lessons: LESSONS, lua: compileLua() });
    page.handle({ id: 1, method: 'open', args: [plot] });
    const checksum = page.handle({ id: 2, method: 'checksum', args: [3000] });
    const { code, text } = await sim(`http://127.0.0.1:8000/#${linkOf(plot, 3000)}`);
    expect(code).toBe(0);
    expect(text).toMatch(
      /\n {3}0\.500 {2}7002 {2}> CLUSTER INFO\n {3}0\.500 {2}7002 {2}cluster_state:ok\n {16}cluster_/,
    );
    expect(checksum).toEqual({ id: 2, result: /checksum ([0-9a-f]{8}) \(sextet \d+\.\d+\.\d+\)\n$/.exec(text)?.[1] });
  });

  test('a link with an invalid directive fails with an explanation', async () => {
    const link = linkOf({ ...BASE_SCENARIO, conf: ['no-such-directive 1'] }, 0);
    await expect(sim(link)).rejects.toThrow('Cannot start the simulation of this link: ');
  });

  // biome-ignore format: a table
  test.each([
    // arguments                               error message
    ['222',                                    'unknown argument "222"; to run one seed, use --seed 222'],
    ['failover',                               'unknown argument "failover"; to run that scenario, use "sim story failover"'],
    ['stories',                                'unknown argument "stories"'],
    ['story nope',                             'unknown scenario "nope"; run "sim story" to list them'],
    ['story failover split-brain',             'expected one scenario, got the extra argument "split-brain"'],
    ['story failover --seed 3',                '--seed cannot be used with "sim story"'],
    ['story failover --minutes 3',             '--minutes cannot be used with "sim story"'],
    ['v1/seed=1',                              'Invalid link: the field primaries is missing'],
    ['v1/seed=1 v1/seed=2',                    'expected one link, got the extra argument "v1/seed=2"'],
    ['v1/seed=1 --seed 2',                     '--seed cannot be used with a link'],
    ['story failover --compat redis-8',        '--compat cannot be used with "sim story"'],
    ['story --copy',                           '--copy cannot be used with "sim story"'],
    ['--sentinel --copy',                      '--sentinel and --copy cannot be used together'],
    ['--sentinel --nodes 6',                   '--nodes cannot be used with --sentinel'],
    ['--copy --with users',                    '--with cannot be used with --copy'],
    ['--with users,lua',                       'unknown feature "lua"; the features are durability, proxy, search, scripts, expiry, users, newcomer, follower, mixed-migration, storm, young-cluster'],
    ['--seed 3 --jobs 2',                      '--seed and --jobs cannot be used together'],
    ['--seed 3 --from 1',                      '--seed and --from cannot be used together'],
    ['--seed 1 --seeds 3',                     '--seed and --seeds cannot be used together'],
    ['--seeds 2 --from 4294967295',            'the range of seeds exceeds the maximum seed, 4294967295'],
    ['--nodes 2',                              '2 nodes cannot form three or more primaries with a replica each; try --nodes 6'],
    ['--nodes 7',                              '7 nodes cannot form three or more primaries with a replica each; try --nodes 8'],
    ['--nodes 8 --replicas 2',                 '8 nodes cannot form three or more primaries with 2 replicas each; try --nodes 9'],
    ['--nodes 2 --replicas 0',                 '2 nodes cannot form three or more primaries with 0 replicas each; try --nodes 3'],
  ])('rejects %s', async (args, message) => {
    await expect(sim(...args.split(' '))).rejects.toThrow(new UsageError(message));
  });

  const VALUES: Record<string, string> = { durability: 'quorum', with: 'none', compat: 'redis-8' };

  test.each(Object.entries(simCommand.options))('a scenario and a link reject --%s', async (name, { flags }) => {
    const option = flags.includes('<') ? `--${name}=${VALUES[name] ?? 6}` : flags;
    await expect(sim('story', option)).rejects.toThrow(`--${name} cannot be used with "sim story"`);
    await expect(sim('v1/seed=1', option)).rejects.toThrow(`--${name} cannot be used with a link`);
  });

  test('the variables for seeded runs do not keep a scenario from running', async () => {
    const terminal = new Terminal(new FakeStream(false), new FakeStream(false), {});
    const env = { SEXTET_SEEDS: '5', SEXTET_NODES: '6', SEXTET_REPLICAS: '1' };
    expect(await runSim(parseOptions(simCommand, ['story'], env), terminal)).toBe(0);
  });
});
