/** Commands that change nothing. Both programs run on the same nodes, so even the order of the lines must be equal. */
import { expect, expectSame } from '../../support/checks.mjs';
import { moveSlot, untilAgreed } from '../../support/cluster.mjs';
import { freePort } from '../../support/launcher.mjs';
import { shapeOf } from './trial.mjs';

export function expectSameLines(ours, theirs, what) {
  const at = [...theirs, undefined].findIndex((line, i) => line !== ours[i]);
  if (at >= 0) expectSame(ours.slice(at, at + 3), theirs.slice(at, at + 3), `${what}, after "${ours[at - 1]}"`);
}

function runBoth(trial, line, options) {
  return Promise.all(['ours', 'theirs'].map((tool) => trial.run(line, { ...options, tool })));
}

async function compare(trial, line, { ownWords = false, ...options } = {}) {
  const view = ({ code, lines, stderr }) => [...lines.map(shapeOf), ownWords ? stderr === '' : shapeOf(stderr), code];
  const [ours, theirs] = (await runBoth(trial, line, options)).map(view);
  expectSameLines(ours, theirs, trial.neutral(line));
}

/** Returns the number of replicas on their primary's host. */
function besidePrimary(lines) {
  const hostOf = (id) => /127[\d.]+/.exec(lines.find((line) => line.startsWith(`M: ${id}`)))[0];
  return [...lines.join('\n').matchAll(/^S: <.*?> ([\d.]+).*\n +replicates (.*)/gm)].filter(
    ([, host, id]) => hostOf(id) === host,
  ).length;
}

export async function layouts(trial, { cases, below }) {
  const nodes = await trial.start(12, { kind: 'real', config: { bind: '127.0.0.1 127.0.0.2 127.0.0.3 127.0.0.4' } });
  for (let i = 0; i < cases; i++) {
    const [replicas, hosts] = [below(4), 1 + below(4)];
    const chosen = nodes.slice(below(10 - 3 * replicas));
    const addresses = chosen.map(({ port }) => `127.0.0.${1 + below(hosts)}:${port}`);
    const line = `--cluster create ${addresses.join(' ')} --cluster-replicas ${replicas}`;
    const [ours, theirs] = await runBoth(trial, line);
    const isRandom = theirs.lines.some((one) => one.includes('Trying to optimize'));
    const view = ({ code, lines }) => [
      ...lines.map(shapeOf).filter((one) => !(isRandom && one.includes('replicates'))),
      code,
    ];
    expectSameLines(view(ours), view(theirs), line);
    expect(besidePrimary(ours.lines) <= besidePrimary(theirs.lines), `more replicas beside their primaries: ${line}`);
  }
}

export async function plans(trial, { cases, below }) {
  const nodes = await trial.cluster([2, 1, 1, 1], { owners: 3 });
  const [a, b, c, empty] = nodes;
  for (const slot of [7, 9, 10]) await moveSlot(slot, a, b);
  await untilAgreed(nodes);
  for (let i = 0; i < cases; i++) {
    const weights = [a, b, empty].map(({ id }) => `${id.slice(0, 8)}=${(1 + below(30)) / 10}`).slice(below(3));
    const flags = `--cluster-threshold ${[2, 0.01, 40][below(3)]}${below(2) ? ' --cluster-use-empty-masters' : ''}`;
    await compare(
      trial,
      `--cluster rebalance ${a.at} --cluster-weight ${weights.join(' ')} --cluster-simulate --verbose ${flags}`,
    );
    const sources = [['all'], [a.id, 'done'], [b.id, a.id, 'done']][below(3)];
    await compare(trial, `--cluster reshard ${nodes[below(5)].at}`, {
      answers: [0, 1 + below(16_384), [c, empty][below(2)].id, ...sources],
    });
  }
}

export async function reports(trial) {
  const [a, b, c, replica] = await trial.cluster([2, 1, 1]);
  const [plain, second] = await trial.start(2);
  const closed = await freePort();
  await a.call('RPUSH', 'b', 'x', 'y');
  const lines = [
    `--cluster info ${b.at}`,
    `--cluster check 127.0.0.1 ${replica.port}`,
    `--cluster check localhost:${a.port}@1`,
    `--cluster fix ${a.at}`,
    `--cluster check ${plain.at}`,
    `--cluster check 127.0.0.1:${closed}`,
    `-p ${closed} ping`,
    `--cluster call ${a.at} lrange b 0 5`,
    `--cluster call --cluster-only-masters ${a.at} dbsize`,
    `--cluster call ${a.at} ping --cluster-only-replicas`,
    `--cluster set-timeout ${a.at} 5000`,
    `--cluster rebalance ${a.at}`,
    `--cluster rebalance ${a.at} --cluster-weight nobody=1`,
    `--cluster rebalance ${plain.at}`,
    `--cluster reshard ${plain.at}`,
    `--cluster reshard ${a.at} --cluster-slots 1 --cluster-to ${replica.id}`,
    `--cluster create ${a.at} ${b.at} ${c.at}`,
    `--cluster add-node ${b.at} ${a.at}`,
    `--cluster add-node ${plain.at} ${a.at} --cluster-slave --cluster-master-id nobody`,
    `--cluster del-node ${a.at} nobody`,
    `--cluster del-node ${a.at} ${b.id}`,
    ...(trial.reference === 'valkey' ? [] : [`--cluster create ${plain.at} ${second.at} --cluster-replicas 1`]),
  ];
  for (const line of lines) await compare(trial, line);
  for (const line of ['nothing', 'check', 'check 7', 'create 7', `set-timeout ${a.at} 5`, `check ${a.at} --nothing`])
    await compare(trial, `--cluster ${line}`, { ownWords: true });
  await c.kill();
  await compare(trial, `--cluster check ${a.at}`);
}
