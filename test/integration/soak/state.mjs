/** Reads the roles and the data of a cluster while no client writes. */
import { untilAgreed } from '../../support/cluster.mjs';
import { expect, Unexpected } from '../../support/checks.mjs';
import { decode, ReplyError } from '../../support/resp.mjs';
import { until } from '../../support/until.mjs';
import { GENERATIONS, ledgersOf, readsOf } from './writes.mjs';

/**
 * Repeats `step` until it succeeds. An overloaded machine can cause a failover at any time, so a single failure means
 * nothing. A replica that has diverged stays so, and the last failure is then reported.
 */
export async function eventually(step) {
  let [result, failure] = [];
  const succeeds = async () => {
    try {
      result = await step();
      return true;
    } catch (error) {
      if (error instanceof TypeError || error.code === 'ECONNREFUSED') throw error;
      failure = error;
      return false;
    }
  };
  await until(succeeds, { intervalMs: 300, describe: () => failure.message });
  return result;
}

/** What each node says about itself: its primary or null, and whether it owns a slot. */
export function rolesOf(nodes) {
  const roleOf = async (node) => {
    const row = /^.*myself.*$/m.exec(await node.call('CLUSTER', 'NODES'))[0].split(' ');
    const ranges = row.slice(8).map((range) => range.split('-').map(Number));
    const owns = (slot) => ranges.some(([from, to = from]) => from <= slot && slot <= to);
    return { node, primary: nodes.find(({ id }) => id === row[3]) ?? null, owns };
  };
  return Promise.all(nodes.map(roleOf));
}

export function ownerOf(roles, slot) {
  return roles.find(({ owns }) => owns(slot))?.node;
}

async function readAll(node, commands) {
  const replies = (await node.client.pipeline([['READONLY'], ...commands])).slice(1).map((frame) => decode(frame));
  const at = replies.findIndex((reply) => reply instanceof ReplyError);
  if (at >= 0) throw new Unexpected(`${node.name}: ${commands[at].join(' ')}: ${replies[at].message}`);
  return replies;
}

/** One line for each fact about each key. */
async function contentsOf(node) {
  const commands = (await node.call('KEYS', '*')).flatMap(readsOf);
  const replies = await readAll(node, commands);
  const expiresSoon = (at) => at > 0 && at < Date.now() + 1000;
  const expiries = replies.filter((_, i) => commands[i][0].endsWith('PEXPIRETIME')).flat();
  expect(!expiries.some(expiresSoon), `${node.name} has a key or field that should expire`);
  return commands.map((command, i) => `${command.join(' ')}: ${JSON.stringify(replies[i])}`);
}

export function expectEqualContents(first, second, what) {
  const only = (lines, others, mark) => lines.filter((line) => !others.has(line)).map((line) => `${mark} ${line}`);
  const sides = [only(first, new Set(second), '<'), only(second, new Set(first), '>')];
  expect(sides.flat().length === 0, [what, ...sides.flatMap((lines) => lines.sort().slice(0, 8))].join('\n'));
}

/**
 * Waits until the nodes agree, every replica equals its primary, and all data is in the AOF. Returns the roles, the
 * contents of the primaries, and the entries of all ledgers as `key id`. `repair` runs before each try.
 */
export function settle(nodes, writers, repair = () => {}) {
  return eventually(async () => {
    await repair();
    await untilAgreed(nodes, { timeoutMs: 2000 });
    const roles = await rolesOf(nodes);
    const replicas = roles.filter(({ primary }) => primary !== null);
    expect(new Set(replicas.map(({ primary }) => primary)).size === nodes.length / 2, 'a primary has no replica');
    for (const { node } of replicas)
      expect((await node.field('replication', 'master_link_status')) === 'up', `${node.name} does not sync`);
    const contents = [];
    for (const { node, primary } of replicas) {
      const [expected, found] = await Promise.all([primary, node].map(contentsOf));
      expectEqualContents(expected, found, `the replica ${node.name} (>) differs from ${primary.name} (<)`);
      contents.push(...expected);
    }
    for (const node of nodes) {
      const info = await node.info('persistence');
      const pending = [info.aof_rewrite_in_progress, info.aof_rewrite_scheduled, info.aof_buffer_length];
      expect(info.aof_enabled === '1' && pending.join('') === '000', `the AOF of ${node.name} is behind: ${pending}`);
    }
    const entries = await Promise.all(writers.map(({ tag, slot }) => entriesOf(ownerOf(roles, slot), tag)));
    return { roles, contents, entries: entries.flat() };
  });
}

async function entriesOf(node, tag) {
  expect(node !== undefined, `the slot of ${tag} has no owner`);
  const ledgers = Array.from({ length: GENERATIONS }, (_, generation) => ledgersOf(tag, generation)).flat();
  const replies = await readAll(
    node,
    ledgers.map(({ key, read }) => read(key)),
  );
  return ledgers.flatMap(({ key, idsOf }, i) =>
    (replies[i] === null ? [] : idsOf(replies[i])).map((id) => `${key} ${id}`),
  );
}
