/**
 * The ways in which a start does not finish. Each takes a Deployment, and the names of stopped nodes: the `held` ones
 * never reach their files, the `slow` ones get halfway through a long AOF, and all others load their data.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { expect, expectMatch } from '../../support/checks.mjs';
import { until } from '../../support/until.mjs';
import { isAlive } from './deployment.mjs';

const SLOW_LOAD = 'key-load-delay 2000\nloading-process-events-interval-bytes 1024\n';

async function withDirectives(it, names, text, act) {
  const paths = names.map((name) => it.pathOf({ name }, 'redis.conf')).filter(existsSync);
  for (const path of paths) writeFileSync(path, text, { flag: 'a' });
  await act();
  for (const path of paths) writeFileSync(path, readFileSync(path, 'utf8').replace(text, ''));
}

/** Returns the node once it is far enough. */
function reached(it, member, isSlow) {
  return until(
    async () => {
      const [info] = await it.ask(member, [['INFO']]).catch(() => []);
      const field = (name) => Number(new RegExp(`^${name}:(\\d+)`, 'm').exec(info)?.[1]);
      const isFar = field('loading') === 0 || (isSlow && field('loading_loaded_perc') >= 50);
      if (isFar && isSlow) await it.ask(member, [['CONFIG', 'SET', 'key-load-delay', '1000000']]);
      return isFar && { ...member, pid: field('process_id') };
    },
    { intervalMs: 50 },
  );
}

const interrupted =
  (end) =>
  (it, { held = [], slow = [] }) =>
    withDirectives(it, slow, SLOW_LOAD, async () => {
      const started = it.stoppedServers.filter(({ name }) => !held.includes(name));
      const NODE_OPTIONS = `${process.env.NODE_OPTIONS ?? ''} --require "${import.meta.dirname}/held-node.cjs"`;
      const env = { ...process.env, NODE_OPTIONS, HELD_NODES: held.join() };
      const up = spawn(process.execPath, [it.program, 'up', '--dir', it.dir], { env });
      const closed = once(up, 'close');
      for (const stream of [up.stdout, up.stderr]) stream.on('data', (bytes) => it.log(`unfinished up: ${bytes}`));
      try {
        await until(() => held.every((name) => existsSync(it.pathOf({ name }, 'held'))), { intervalMs: 50 });
        for (const name of held) rmSync(it.pathOf({ name }, 'held'));
        const nodes = await Promise.all(started.map((member) => reached(it, member, slow.includes(member.name))));
        end(up, nodes);
        await closed;
        await until(() => !nodes.some(({ pid }) => isAlive(pid)), { intervalMs: 50 });
      } finally {
        up.kill('SIGKILL');
      }
    });

function killAll(up, nodes) {
  for (const signal of ['SIGSTOP', 'SIGKILL']) for (const { pid } of [...nodes, up]) process.kill(pid, signal);
}

const refused = (it, names, directive, message) =>
  withDirectives(it, names, `${directive}\n`, async () => {
    const { status, text } = await it.sextet('up', '--detach');
    expect(status === 1, `up exited with ${status} despite "${directive}":\n${text}`);
    expectMatch(text, message, 'the reason of the failure');
  });

export const STARTS = {
  'ctrl-c': interrupted((up) => up.kill('SIGINT')),
  sigterm: interrupted((up) => up.kill('SIGTERM')),
  'kill-up': interrupted((up) => up.kill('SIGKILL')),
  'kill-starting': interrupted(killAll),
  timeout: interrupted(() => {}),
  'bad-config': (it, { held }) => refused(it, held, 'maxmemory plenty', /maxmemory/),

  /** `up` would avoid a busy client port. */
  async 'busy-port'(it, { held }) {
    const owner = createServer().listen(0, '127.0.0.1');
    await once(owner, 'listening');
    await refused(it, held, `metrics-port ${owner.address().port}`, /in use/).finally(() => owner.close());
  },
};

/** One held node is enough to keep the start from finishing. */
export function randomProgress(it, pick) {
  const names = it.stoppedServers.map(({ name }) => name);
  const progress = { held: [pick(names)], slow: pick([names, names.filter(() => pick([true, false]))]) };
  it.log(JSON.stringify(progress));
  return progress;
}
