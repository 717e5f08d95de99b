/** The faults of the soak. Each one lasts for `durationMs` and then ends. */
import { readdirSync, readFileSync, statSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from '../../support/checks.mjs';
import { isPortFree } from '../../support/ports.mjs';
import { until } from '../../support/until.mjs';

export const FAULTS = {
  async kill({ victim, durationMs, stats }) {
    await kill(victim);
    await sleep(durationMs);
    await restart(victim, stats);
  },

  async 'kill-saving'(round) {
    const { victim, random } = round;
    const save = random(2) === 0 ? 'BGSAVE' : 'BGREWRITEAOF';
    // The node refuses if it is saving or loading already, which serves as well.
    await victim.connect().pipeline([['CONFIG', 'SET', 'rdb-key-save-delay', 10_000], [save]]);
    await FAULTS.kill(round);
  },

  async pause({ victim, durationMs }) {
    victim.server.process.kill('SIGSTOP');
    await sleep(durationMs);
    victim.server.process.kill('SIGCONT');
  },

  /** Cuts off the victim, alone or with one other node. */
  async partition({ victim, durationMs, nodes, network, random }) {
    network.isolate(random(2) === 0 ? [victim] : [victim, nodes[random(nodes.length)]]);
    await sleep(durationMs);
    network.heal({ resets: random(2) === 0 });
  },
};

export function expectRunning({ name, server }) {
  expect(!server.hasExited(), `${name} has ended by itself with ${server.exitReason}:\n${server.logTail()}`);
}

export async function kill(node) {
  expectRunning(node);
  await node.kill();
  // A child that a real server has just forked holds the ports and the lock of nodes.conf for a moment.
  if (node.kind !== 'ours') await until(() => isPortFree(node.port));
}

/** Starts a killed node, which must keep its ID. sextet must also remove its temporary files. */
export async function restart(node, stats) {
  const { id } = node;
  const left = node.kind === 'ours' ? tempFilesOf(node) : [];
  // A server spares recent files for a minute. The old date also tells them from new files of the same name.
  for (const path of left) utimesSync(path, 0, 0);
  await node.start();
  expect(node.id === id, `${node.name} has restarted with another ID`);
  const kept = left.filter((path) => statSync(path, { throwIfNoEntry: false })?.mtimeMs === 0);
  expect(kept.length === 0, `${node.name} has kept ${kept}`);
  stats.restarts++;
  stats['temp files removed'] += left.length;
}

function tempFilesOf({ dir }) {
  const isCompleteSave = (path) => /temp-\d+\.rdb$/.test(path) && readFileSync(path).at(-9) === 0xff;
  return readdirSync(dir, { recursive: true })
    .filter((name) => /(^|\/)temp-/.test(name))
    .map((name) => join(dir, name))
    .filter((path) => !isCompleteSave(path));
}
