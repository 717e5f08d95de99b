/** The steps of the live page's browser test, with the page's own text functions in place of a browser. */
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { merged, sentenceOf } from '../../../src/learn/lab/page/inspect/sentence.js';
import { clockText } from '../../../src/learn/lab/page/live/clock.js';
import { faultsIn, partitionOf } from '../../../src/learn/lab/page/controls/faults.js';
import { badgesOf } from '../../../src/learn/lab/page/stage/badges.js';
import { roleOf } from '../../../src/learn/lab/page/stage/node-text.js';
import { slotCount } from '../../../src/learn/lab/page/stage/owners.js';
import { readRequest } from '../../../src/server/faults/files.js';
import type { Snapshot, View } from '../../../src/learn/playback/types.js';
import { openLive } from '../../learn/lab-server/live-client.js';
import { failover, grow, loseMajority, stall, Story, type Viewer } from './lab/live-story.js';
import { isWindows } from '../cli/cli-runner.js';

function nodesOf({ nodes, atMs }: Snapshot): string[] {
  return nodes.map((node) => {
    const slots = node.role === 'primary' ? [`${slotCount(node)} slots`] : [];
    const parts = [roleOf(node), ...slots, ...badgesOf(node, nodes, atMs).map(({ text }) => text)];
    return `Node ${node.name}: ${parts.join(', ')}`;
  });
}

async function viewerOf(address: string): Promise<Viewer> {
  const { received, close } = await openLive(address.replace('#live=', 'live?key='), () => false);
  onTestFinished(close);
  const views = (): View[] => received.map((event) => JSON.parse(event.slice('data: '.length)));
  let taken = 0;
  return {
    shown: async () => {
      const all = views();
      const { picture } = all.at(-1)!;
      const { headline, state = '', problems = [], findings = [] } = picture.report ?? {};
      const marks = all.flatMap((view) => view.marks).sort((a, b) => a.atMs - b.atMs);
      const log = merged(marks, { time: false }).map((mark) => `${clockText(mark.atMs)} ${sentenceOf(mark)}`);
      const nodes = nodesOf(picture);
      return {
        headline: headline?.text ?? '',
        state,
        problems,
        findings: findings.map(({ text }) => text),
        nodes,
        log,
      };
    },
    takeHistory: async () => {
      const fresh = views().slice(taken);
      taken += fresh.length;
      return fresh.flatMap(({ picture }) => [picture.report?.headline.text, ...nodesOf(picture)]).join('\n');
    },
  };
}

// Windows cannot suspend a process.
describe.skipIf(isWindows)('the live page agrees with status', () => {
  let story: Story;
  beforeAll(() => {
    story = new Story(null);
    return story.create();
  });
  afterAll(() => story.end());

  test('about a partition, which the page or a terminal can make, and the page can heal', async () => {
    const { playback, close } = await openLive((await story.startLab()).replace('#live=', 'live?key='), () => true);
    onTestFinished(close);
    const { nodes } = await story.status();
    const { name, port } = nodes.find(({ role }) => role === 'replica')!;
    const others = nodes.flatMap((node) => (node.port === port ? [] : String(node.port)));
    const shown = async () => faultsIn((await playback.view()).picture);
    const inForce = async () => JSON.parse(await story.sextet('fault', '--json'));
    const cuts = [
      () => playback.perform(partitionOf([String(port)], others)),
      () => story.sextet('fault', 'partition', name),
    ];
    for (const cut of cuts) {
      await cut();
      expect(await inForce()).toEqual([expect.stringContaining(`partition: ${name} |`)]);
      await expect.poll(shown).toMatchObject([{ label: expect.stringContaining(`${port} is cut off from`) }]);
      await playback.perform((await shown())[0]!.fix);
      await expect.poll(shown).toEqual([]);
      expect(await inForce()).toEqual([]);
    }
  });

  test('about the cuts that remain when the page mends one, which the nodes learn in one step', async () => {
    const { playback, close } = await openLive((await story.startLab()).replace('#live=', 'live?key='), () => true);
    onTestFinished(close);
    const [a, b, c] = (await story.status()).nodes.filter(({ role }) => role === 'replica');
    const link = (to: typeof a) => ({ from: [String(a!.port)], to: [String(to!.port)] });
    const serial = () => readRequest(join(story.dir, a!.name))!.serial;
    await playback.perform([b, c].map((to) => ({ kind: 'cut', ...link(to) })));
    const before = serial();
    await playback.perform([{ kind: 'mend', ...link(b) }]);
    const steps = serial() - before;
    const remaining = JSON.parse(await story.sextet('fault', '--json'));
    await story.sextet('fault', 'heal');
    expect([steps, remaining]).toEqual([1, [`cut: from ${a!.name} to ${c!.name}`]]);
  });

  test.for([
    ['in a failover, and names the nodes that the logs name', failover],
    ['and with doctor, when clients get CLUSTERDOWN', loseMajority],
    ['during add-node and rebalance', grow],
    ['while all nodes are suspended, and afterwards', stall],
  ] as const)('%s', async ([, step]) => step(story, await viewerOf(await story.startLab())));
});
